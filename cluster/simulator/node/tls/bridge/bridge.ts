/**
 * Translates between a guest's simulated TLS and the real TLS of a Linux program. It sits in that program's socket, so
 * the wire carries plain text, which reports decode and faults rewrite. OpenSSL cannot do this job, because its random
 * numbers have no seed. The guest verifies the program's certificates; nobody verifies the handshake's signatures.
 */
import type { KeyObject } from "node:crypto";
import type { Side } from "../../../../../protocols/wire/parser.ts";
import { certificateInPem } from "../../../../services/tls/der.ts";
import type { Translator } from "../../../network/stream.ts";
import { certificateOf } from "../context.ts";
import { TLS_1_3 } from "../messages.ts";
import { MAX_DATA, RecordReader, RecordType, recordsOf, type TlsRecord } from "../records.ts";
import { digest, headerOf, type Protection, type Suite } from "./ciphers.ts";
import { ALERTS, MessageType, Reader, vector } from "./encoding.ts";
import { signatureOf } from "./public-keys.ts";

const MESSAGE_HEADER = 4;
const AlertLevel = { warning: 1, fatal: 2 } as const;
/** Java sends this alert before each close_notify. */
const USER_CANCELED = 90;

/** What the guest is to refuse, as in "uses …, which is not simulated". */
export class Unsupported extends Error {}

export abstract class Bridge implements Translator {
  /** Set once the server has chosen it. */
  protected suite!: Suite;
  protected sealing: Protection | undefined;
  protected opening: Protection | undefined;
  /** In TLS 1.2, it becomes `opening` at the program's ChangeCipherSpec. */
  protected pending: Protection | undefined;
  /** The signature schemes that the program accepts. */
  protected schemes: readonly number[] = [];
  protected transcript: Buffer = Buffer.alloc(0);
  readonly #keyOf: () => KeyObject | undefined;
  readonly #fromGuest = new RecordReader();
  readonly #fromProgram = new RecordReader();
  readonly #toGuest: Buffer[] = [];
  readonly #toProgram: Buffer[] = [];
  /** The beginning of a message of the program's handshake. */
  #partial: Buffer = Buffer.alloc(0);
  #isBroken = false;

  /** `keyOf` returns the private key of the guest's certificate. */
  constructor(keyOf: () => KeyObject | undefined) {
    this.#keyOf = keyOf;
  }

  protected abstract guestSent(message: object): void;

  /** The transcript has the message already. */
  protected abstract programSent(type: number, body: Reader): void;

  arrived(bytes: Buffer): void {
    this.#translate(this.#fromGuest, bytes, this.#toProgram, (record) => this.#guestRecord(record));
  }

  written(bytes: Buffer): void {
    this.#translate(this.#fromProgram, bytes, this.#toGuest, (record) => this.#programRecord(record));
  }

  takeInput(): Buffer {
    return Buffer.concat(this.#toProgram.splice(0));
  }

  takeOutput(): Buffer {
    return Buffer.concat(this.#toGuest.splice(0));
  }

  protected get isTls13(): boolean {
    return this.suite.version === TLS_1_3;
  }

  protected sendToGuest(message: object, type: number = RecordType.handshake): void {
    this.#toGuest.push(recordsOf(type, Buffer.from(JSON.stringify(message))));
  }

  /** Sends the program a message of the handshake. */
  protected send(type: number, ...parts: readonly Buffer[]): void {
    const message = Buffer.concat([Buffer.of(type), vector(3, ...parts)]);
    this.transcript = Buffer.concat([this.transcript, message]);
    this.#seal(RecordType.handshake, message);
  }

  protected changeCipher(keys: Protection): void {
    this.#seal(RecordType.changeCipherSpec, Buffer.of(1));
    this.sealing = keys;
  }

  protected sendChain(chain: readonly string[]): void {
    const [context, extensions] = this.isTls13 ? [[vector(1)], [vector(2)]] : [[], []];
    const entries = chain.flatMap((pem) => [vector(3, certificateOf(pem).raw), ...extensions]);
    this.send(MessageType.certificate, ...context, vector(3, ...entries));
  }

  protected readChain(body: Reader): string[] {
    if (this.isTls13) body.vector(1);
    return body.list(3, (list) => {
      const certificate = list.vector(3);
      if (this.isTls13) list.extensions();
      return certificateInPem(certificate);
    });
  }

  protected sendVerify(side: Side): void {
    const context = Buffer.from(`${" ".repeat(64)}TLS 1.3, ${side} CertificateVerify\0`);
    const parts = this.isTls13 ? [context, digest(this.suite, this.transcript)] : [this.transcript];
    this.send(MessageType.certificateVerify, this.sign(...parts));
  }

  protected sendFinished(): void {
    this.send(MessageType.finished, (this.sealing as Protection).finished(this.transcript));
  }

  protected sign(...parts: readonly Buffer[]): Buffer {
    const key = this.#keyOf();
    if (key === undefined) throw new Unsupported("a key that is not given as PEM");
    const signature = signatureOf(key, this.schemes, Buffer.concat(parts));
    if (signature === undefined) throw new Unsupported(`this kind of ${key.asymmetricKeyType} signature`);
    return signature;
  }

  #translate(reader: RecordReader, bytes: Buffer, onward: Buffer[], take: (record: TlsRecord) => void): void {
    if (this.#isBroken) return;
    reader.push(bytes);
    try {
      let record = reader.next();
      for (; typeof record === "object"; record = reader.next()) take(record);
      if (record === undefined) return;
      // It is no TLS, which the other end reports in its own words.
      onward.push(Buffer.from(record, "latin1"));
    } catch (error) {
      const message =
        error instanceof Unsupported
          ? { unsupported: error.message }
          : { alert: "decryption failed or bad record mac" };
      this.sendToGuest(message, RecordType.alert);
    }
    this.#isBroken = true;
  }

  #guestRecord({ type, payload }: TlsRecord): void {
    if (type === RecordType.data) return void this.#seal(type, payload);
    const message = JSON.parse(payload.toString()) as { readonly alert?: string };
    if (type === RecordType.handshake) return void this.guestSent(message);
    const code = Number(Object.entries(ALERTS).find(([, words]) => words === message.alert)?.[0]);
    this.#seal(type, Buffer.of(code === 0 ? AlertLevel.warning : AlertLevel.fatal, code));
  }

  #programRecord(record: TlsRecord): void {
    if (record.type === RecordType.changeCipherSpec) {
      this.opening = this.pending ?? this.opening;
      return;
    }
    const { type, payload } = this.opening?.open(record) ?? record;
    if (type === RecordType.data) this.#toGuest.push(recordsOf(type, payload));
    else if (type === RecordType.handshake) this.#handshake(payload);
    else {
      const code = payload.readUInt8(1);
      if (code === 0 || (payload[0] === AlertLevel.fatal && code !== USER_CANCELED))
        this.sendToGuest({ alert: ALERTS[code] ?? `alert ${code}` }, type);
    }
  }

  #handshake(bytes: Buffer): void {
    this.#partial = Buffer.concat([this.#partial, bytes]);
    while (this.#partial.length >= MESSAGE_HEADER) {
      const length = MESSAGE_HEADER + this.#partial.readUIntBE(1, 3);
      if (this.#partial.length < length) return;
      const message = this.#partial.subarray(0, length);
      const type = message.readUInt8(0);
      this.#partial = this.#partial.subarray(length);
      if (type === MessageType.keyUpdate) this.#updateKeys(message[MESSAGE_HEADER] === 1);
      // No session is resumed.
      else if (type !== MessageType.newSessionTicket) {
        this.transcript = Buffer.concat([this.transcript, message]);
        this.programSent(type, new Reader(message.subarray(MESSAGE_HEADER)));
      }
    }
  }

  #updateKeys(isMutual: boolean): void {
    this.opening = this.opening?.updated?.();
    if (!isMutual) return;
    this.send(MessageType.keyUpdate, Buffer.of(0));
    this.sealing = this.sealing?.updated?.();
  }

  #seal(type: number, bytes: Buffer): void {
    for (let at = 0; at < bytes.length; at += MAX_DATA) {
      const plain = { type, payload: bytes.subarray(at, at + MAX_DATA) };
      const sealed = this.sealing?.seal(plain) ?? plain;
      this.#toProgram.push(headerOf(sealed.type, sealed.payload.length), sealed.payload);
    }
  }
}
