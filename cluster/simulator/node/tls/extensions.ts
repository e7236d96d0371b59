/** What a certificate says and `X509Certificate` does not show (RFC 5280, section 4). */
import type { X509Certificate } from "node:crypto";

/** An element of DER. */
export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** The identifiers of extensions, as the hexadecimal text of their DER. */
export const Extension = {
  keyUsage: "551d0f",
  alternativeNames: "551d11",
  basicConstraints: "551d13",
  nameConstraints: "551d1e",
  netscapeType: "6086480186f8420101",
} as const;

export interface Details {
  /** A certificate of version 1 has no extensions. */
  readonly isVersion1: boolean;
  /** The identifier of the algorithm with which its issuer signed it. */
  readonly algorithm: string;
  readonly subject: Element;
  readonly extensions: ReadonlyMap<
    string,
    { readonly isCritical: boolean; readonly value: Element | undefined }
  >;
}

const [VERSION, EXTENSIONS] = [0xa0, 0xa3];
const known = new WeakMap<X509Certificate, Details>();

/** The elements within a constructed one. */
export function partsOf(element: Pick<Element, "content"> | undefined): Element[] {
  const parts: Element[] = [];
  for (let rest = element?.content ?? Buffer.alloc(0); rest.length >= 2;) {
    const first = rest.readUInt8(1);
    const start = first < 0x80 ? 2 : 2 + (first & 0x7f);
    const length = first < 0x80 ? first : numberOf(rest.subarray(2, start));
    parts.push({ tag: rest.readUInt8(0), content: rest.subarray(start, start + length) });
    rest = rest.subarray(start + length);
  }
  return parts;
}

export function numberOf(bytes: Buffer): number {
  return bytes.reduce((sum, byte) => sum * 256 + byte, 0);
}

/** The identifier with which an algorithm, an attribute or an extension begins. */
export function identifierOf(element: Element | undefined): string {
  return partsOf(element)[0]?.content.toString("hex") ?? "";
}

export function detailsOf(certificate: X509Certificate): Details {
  const details = known.get(certificate) ?? read(certificate.raw);
  known.set(certificate, details);
  return details;
}

export function extensionOf(certificate: X509Certificate, identifier: string): Element | undefined {
  return detailsOf(certificate).extensions.get(identifier)?.value;
}

/** OpenSSL has parsed these bytes already. */
function read(content: Buffer): Details {
  const [signed, algorithm] = partsOf(partsOf({ content })[0]);
  const fields = partsOf(signed);
  const [, , , , subject] = fields.filter(({ tag }) => tag !== VERSION);
  const extensions = partsOf(partsOf(fields.find(({ tag }) => tag === EXTENSIONS))[0]).map((extension) => {
    const [, ...rest] = partsOf(extension);
    const isCritical = rest.length > 1 && rest[0]?.content[0] !== 0;
    return [identifierOf(extension), { isCritical, value: partsOf(rest.at(-1))[0] }] as const;
  });
  return {
    isVersion1: fields[0]?.tag !== VERSION,
    algorithm: identifierOf(algorithm),
    subject: subject as Element,
    extensions: new Map(extensions),
  };
}
