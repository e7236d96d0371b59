/** The wire of simulated TLS: records with TLS's own header, around plain text. Those of the handshake hold JSON. */

export const RecordType = { changeCipherSpec: 20, alert: 21, handshake: 22, data: 23 } as const;

export interface TlsRecord {
  readonly type: number;
  readonly payload: Buffer;
}

const HEADER = 5;
const MAJOR_VERSION = 3;
/** Bytes of data in a record. A message of the handshake may fill the whole length field. */
export const MAX_DATA = 16_384;

export function recordsOf(type: number, payload: Buffer): Buffer {
  const size = type === RecordType.data ? MAX_DATA : payload.length;
  const parts: Buffer[] = [];
  for (let at = 0; at < payload.length; at += size) {
    const part = payload.subarray(at, at + size);
    parts.push(Buffer.of(type, MAJOR_VERSION, 3, part.length >> 8, part.length), part);
  }
  return Buffer.concat(parts);
}

export class RecordReader {
  #bytes: Buffer = Buffer.alloc(0);

  push(bytes: Buffer): void {
    this.#bytes = this.#bytes.length === 0 ? bytes : Buffer.concat([this.#bytes, bytes]);
  }

  /** The next whole record. If the peer speaks another protocol, its first bytes as text. */
  next(): TlsRecord | string | undefined {
    const bytes = this.#bytes;
    if (bytes.length < HEADER) return undefined;
    if (bytes[1] !== MAJOR_VERSION) return bytes.toString("latin1", 0, HEADER);
    const end = HEADER + bytes.readUInt16BE(3);
    if (bytes.length < end) return undefined;
    this.#bytes = bytes.subarray(end);
    return { type: bytes.readUInt8(0), payload: bytes.subarray(HEADER, end) };
  }
}
