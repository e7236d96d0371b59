/** The extensions of a real handshake, which both of its sides write and read (RFC 8446, section 4.2). */
import { type Reader, uint16, vector } from "./encoding.ts";
import { SCHEMES, shareOf } from "./public-keys.ts";

export const Extension = {
  serverName: 0,
  groups: 10,
  pointFormats: 11,
  signatureSchemes: 13,
  protocols: 16,
  versions: 43,
  keyShare: 51,
  renegotiationInfo: 0xff01,
} as const;

/** The signature schemes that a guest accepts. */
export const SCHEME_LIST: Buffer = vector(2, ...SCHEMES.map(({ code }) => uint16(code)));

/** Those that are false are left out. */
export function extensions(given: { readonly [name in keyof typeof Extension]?: Buffer | false }): Buffer {
  const parts = Object.entries(given).flatMap(([name, body]) =>
    body ? [uint16(Extension[name as keyof typeof Extension]), vector(2, body)] : [],
  );
  return vector(2, ...parts);
}

/** The names of application protocols; false if there are none. */
export function protocolList(names: readonly string[]): Buffer | false {
  return names.length > 0 && vector(2, ...names.map((name) => vector(1, Buffer.from(name, "latin1"))));
}

export function protocolsIn(given: ReadonlyMap<number, Reader>): string[] {
  const names = given.get(Extension.protocols)?.list(2, (list) => list.vector(1)) ?? [];
  return names.map((name) => name.toString("latin1"));
}

/** A group with the guest's public key in it. */
export function shareEntry(group: number): Buffer {
  return Buffer.concat([uint16(group), vector(2, shareOf(group).publicKey)]);
}
