/** The messages of a real handshake as bytes (RFC 8446, sections 3 and 4; RFC 5246, section 7.4). */

export const MessageType = {
  clientHello: 1,
  serverHello: 2,
  newSessionTicket: 4,
  encryptedExtensions: 8,
  certificate: 11,
  serverKeyExchange: 12,
  certificateRequest: 13,
  serverHelloDone: 14,
  certificateVerify: 15,
  clientKeyExchange: 16,
  finished: 20,
  keyUpdate: 24,
} as const;

/** In the key exchange of TLS 1.2, this says that the number of a group follows. */
export const NAMED_CURVE = 3;
export const RANDOM_BYTES = 32;

/** OpenSSL's words for the alerts, which Node makes its error codes from. */
export const ALERTS: { readonly [code: number]: string } = {
  0: "close notify",
  10: "sslv3 alert unexpected message",
  20: "sslv3 alert bad record mac",
  40: "sslv3 alert handshake failure",
  42: "sslv3 alert bad certificate",
  43: "sslv3 alert unsupported certificate",
  44: "sslv3 alert certificate revoked",
  45: "sslv3 alert certificate expired",
  46: "sslv3 alert certificate unknown",
  47: "sslv3 alert illegal parameter",
  48: "tlsv1 alert unknown ca",
  49: "tlsv1 alert access denied",
  50: "tlsv1 alert decode error",
  51: "tlsv1 alert decrypt error",
  70: "tlsv1 alert protocol version",
  80: "tlsv1 alert internal error",
  112: "tlsv1 unrecognized name",
  116: "tlsv13 alert certificate required",
  120: "tlsv1 alert no application protocol",
};

export function uint16(value: number): Buffer {
  return Buffer.of(value >> 8, value);
}

/** The parts after their length, which takes `width` bytes. */
export function vector(width: number, ...parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(width), ...parts]);
  bytes.writeUIntBE(bytes.length - width, 0, width);
  return bytes;
}

/** Its methods throw RangeError beyond the end. */
export class Reader {
  #rest: Buffer;

  constructor(bytes: Buffer) {
    this.#rest = bytes;
  }

  bytes(length: number): Buffer {
    if (length > this.#rest.length) throw new RangeError("the message is too short");
    const bytes = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return bytes;
  }

  uint(width: number): number {
    return this.bytes(width).readUIntBE(0, width);
  }

  vector(width: number): Buffer {
    return this.bytes(this.uint(width));
  }

  list<Item>(width: number, read: (list: Reader) => Item): Item[] {
    const list = new Reader(this.vector(width));
    const items: Item[] = [];
    while (list.#rest.length > 0) items.push(read(list));
    return items;
  }

  /** A list of versions, suites, groups or signature schemes. */
  codes(width = 2): number[] {
    return this.list(width, (list) => list.uint(2));
  }

  extensions(): Map<number, Reader> {
    if (this.#rest.length === 0) return new Map();
    return new Map(this.list(2, (list) => [list.uint(2), new Reader(list.vector(2))] as const));
  }
}
