/** Writes values in DER (X.690), as certificates and ECDSA signatures have them. */

/** A value of less than 64 KiB, after its tag and its length. */
export function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...size), content]);
}

export function sequence(...parts: readonly Buffer[]): Buffer {
  return der(0x30, ...parts);
}

export function integer(value: bigint): Buffer {
  const digits = value.toString(16);
  // A first bit that is set would make it negative.
  const padding = digits.length % 2 === 1 ? "0" : /^[0-7]/.test(digits) ? "" : "00";
  return der(0x02, Buffer.from(padding + digits, "hex"));
}

export function certificateInPem(certificate: Buffer): string {
  const lines = certificate.toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
}
