/** The cipher suites, the derivation of their keys, and the protection of records (RFC 8446, 5246 and 5288). */
import { type CipherGCMTypes, createCipheriv, createDecipheriv, createHash, createHmac } from "node:crypto";
import type { Side } from "../../../../../protocols/wire/parser.ts";
import { TLS_1_2, TLS_1_3 } from "../messages.ts";
import { RecordType, type TlsRecord } from "../records.ts";
import { uint16, vector } from "./encoding.ts";

export interface Suite {
  readonly code: number;
  /** OpenSSL's. */
  readonly name: string;
  readonly version: number;
  readonly cipher: string;
  readonly keyBytes: number;
  readonly hash: string;
}

const AES_128 = { cipher: "aes-128-gcm", keyBytes: 16, hash: "sha256" };
const AES_256 = { cipher: "aes-256-gcm", keyBytes: 32, hash: "sha384" };
const CHACHA = { cipher: "chacha20-poly1305", keyBytes: 32, hash: "sha256" };

export const SUITES: readonly Suite[] = [
  { code: 0x1302, name: "TLS_AES_256_GCM_SHA384", version: TLS_1_3, ...AES_256 },
  { code: 0x1303, name: "TLS_CHACHA20_POLY1305_SHA256", version: TLS_1_3, ...CHACHA },
  { code: 0x1301, name: "TLS_AES_128_GCM_SHA256", version: TLS_1_3, ...AES_128 },
  { code: 0xc02f, name: "ECDHE-RSA-AES128-GCM-SHA256", version: TLS_1_2, ...AES_128 },
  { code: 0xc02b, name: "ECDHE-ECDSA-AES128-GCM-SHA256", version: TLS_1_2, ...AES_128 },
  { code: 0xc030, name: "ECDHE-RSA-AES256-GCM-SHA384", version: TLS_1_2, ...AES_256 },
  { code: 0xc02c, name: "ECDHE-ECDSA-AES256-GCM-SHA384", version: TLS_1_2, ...AES_256 },
];

const NOTHING: Buffer = Buffer.alloc(0);
const TAG_BYTES = 16;
const NONCE_BYTES = 12;
/** In TLS 1.2, the rest of a nonce travels with its record. */
const SALT_BYTES = 4;
const MASTER_SECRET_BYTES = 48;
const FINISHED_BYTES = 12;

/** The keys of one direction. `open` throws if a record is not authentic. */
export interface Protection {
  seal(record: TlsRecord): TlsRecord;
  open(record: TlsRecord): TlsRecord;
  /** The body of the message Finished after this transcript. */
  finished(transcript: Buffer): Buffer;
  /** The keys after a KeyUpdate. */
  updated?(): Protection;
}

export type Keys = Readonly<Record<Side, Protection>>;

/** The keys of TLS 1.3 for the rest of the handshake, and for data. Each depends on the transcript until then. */
export function keys13(suite: Suite, shared: Buffer, stage: "handshake" | "data", transcript: Buffer): Keys {
  const empty = digest(suite, NOTHING);
  const zeros = Buffer.alloc(empty.length);
  const next = (secret: Buffer, input: Buffer): Buffer =>
    hmac(suite, expand(suite, secret, "derived", empty), input);
  const early = next(hmac(suite, zeros, zeros), shared);
  const [secret, label] = stage === "handshake" ? [early, "hs traffic"] : [next(early, zeros), "ap traffic"];
  const context = digest(suite, transcript);
  const of = (side: string): Protection =>
    protection13(suite, expand(suite, secret, `${side} ${label}`, context));
  return { client: of("c"), server: of("s") };
}

function protection13(suite: Suite, secret: Buffer): Protection {
  const key = expand(suite, secret, "key", NOTHING, suite.keyBytes);
  const iv = expand(suite, secret, "iv", NOTHING, NONCE_BYTES);
  const sequence = counter(NONCE_BYTES);
  const nonce = (): Uint8Array => sequence().map((byte, i) => byte ^ iv.readUInt8(i));
  return {
    seal({ type, payload }) {
      const inner = Buffer.concat([payload, Buffer.of(type)]);
      const header = headerOf(RecordType.data, inner.length + TAG_BYTES);
      return { type: RecordType.data, payload: encrypt(suite, key, nonce(), header, inner) };
    },
    open(record) {
      const { type, payload } = record;
      // A peer that refuses the handshake may not have its keys yet.
      if (type === RecordType.alert) return record;
      const inner = decrypt(suite, key, nonce(), headerOf(type, payload.length), payload);
      const end = inner.findLastIndex((byte) => byte !== 0);
      return { type: inner.readUInt8(end), payload: inner.subarray(0, end) };
    },
    finished: (transcript) => hmac(suite, expand(suite, secret, "finished"), digest(suite, transcript)),
    updated: () => protection13(suite, expand(suite, secret, "traffic upd")),
  };
}

export function keys12(suite: Suite, shared: Buffer, clientRandom: Buffer, serverRandom: Buffer): Keys {
  const { keyBytes } = suite;
  const master = prf(suite, shared, "master secret", [clientRandom, serverRandom], MASTER_SECRET_BYTES);
  const block = prf(
    suite,
    master,
    "key expansion",
    [serverRandom, clientRandom],
    2 * (keyBytes + SALT_BYTES),
  );
  const of = (side: Side, i: number): Protection => {
    const key = block.subarray(i * keyBytes).subarray(0, keyBytes);
    const salt = block.subarray(2 * keyBytes + i * SALT_BYTES).subarray(0, SALT_BYTES);
    const sequence = counter(NONCE_BYTES - SALT_BYTES);
    return {
      seal({ type, payload }) {
        const number = sequence();
        const header = Buffer.concat([number, headerOf(type, payload.length)]);
        const sealed = encrypt(suite, key, Buffer.concat([salt, number]), header, payload);
        return { type, payload: Buffer.concat([number, sealed]) };
      },
      open({ type, payload }) {
        const sealed = payload.subarray(NONCE_BYTES - SALT_BYTES);
        const header = Buffer.concat([sequence(), headerOf(type, sealed.length - TAG_BYTES)]);
        return {
          type,
          payload: decrypt(suite, key, Buffer.concat([salt, payload], NONCE_BYTES), header, sealed),
        };
      },
      finished: (transcript) =>
        prf(suite, master, `${side} finished`, [digest(suite, transcript)], FINISHED_BYTES),
    };
  };
  return { client: of("client", 0), server: of("server", 1) };
}

export function headerOf(type: number, length: number): Buffer {
  return Buffer.concat([Buffer.of(type), uint16(TLS_1_2), uint16(length)]);
}

export function digest({ hash }: Suite, bytes: Buffer): Buffer {
  return createHash(hash).update(bytes).digest();
}

function hmac({ hash }: Suite, key: Buffer, ...parts: readonly Buffer[]): Buffer {
  return createHmac(hash, key).update(Buffer.concat(parts)).digest();
}

/** HKDF-Expand-Label, for no more bytes than a digest has. */
function expand(
  suite: Suite,
  secret: Buffer,
  label: string,
  context = NOTHING,
  length = secret.length,
): Buffer {
  const info = [uint16(length), vector(1, Buffer.from(`tls13 ${label}`)), vector(1, context)];
  return hmac(suite, secret, ...info, Buffer.of(1)).subarray(0, length);
}

/** The pseudorandom function of TLS 1.2. */
function prf(suite: Suite, secret: Buffer, label: string, parts: readonly Buffer[], length: number): Buffer {
  const seed: Buffer = Buffer.concat([Buffer.from(label), ...parts]);
  let [output, link] = [NOTHING, seed];
  while (output.length < length) {
    link = hmac(suite, secret, link);
    output = Buffer.concat([output, hmac(suite, secret, link, seed)]);
  }
  return output.subarray(0, length);
}

/** Returns 0, 1, 2, … in `width` bytes. */
function counter(width: number): () => Buffer {
  let count = 0;
  return () => {
    const bytes = Buffer.alloc(width);
    bytes.writeUInt32BE(count++, width - 4);
    return bytes;
  };
}

function encrypt(suite: Suite, key: Buffer, nonce: Uint8Array, header: Buffer, plain: Buffer): Buffer {
  const cipher = createCipheriv(suite.cipher as CipherGCMTypes, key, nonce).setAAD(header);
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function decrypt(suite: Suite, key: Buffer, nonce: Uint8Array, header: Buffer, sealed: Buffer): Buffer {
  const cipher = createDecipheriv(suite.cipher as CipherGCMTypes, key, nonce).setAAD(header);
  cipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  return Buffer.concat([cipher.update(sealed.subarray(0, -TAG_BYTES)), cipher.final()]);
}
