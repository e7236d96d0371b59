/**
 * Calls in both directions over one pair of streams, in order. A frame is two lengths, JSON, and the bytes of a last
 * argument that is a Buffer. Each end sends a frame every second, and gives up an end that stays silent.
 */
import { once } from "node:events";
import { Duplex, type Readable, type Writable } from "node:stream";
import { UsageError } from "../../core/usage-error.ts";
import { Framer } from "../../protocols/wire/framer.ts";

/** Seconds of silence. They are counted by a timer, so an end that was itself held up does not blame the other. */
export const PATIENCE = 15;
const HEADER = 8;
const LONGEST_FRAME = 1 << 28;

type Handler = (...values: never[]) => unknown;
type Arguments<F> = F extends (...values: infer Values) => unknown ? Values : never;
type Result<F> = F extends (...values: never[]) => infer Value ? Awaited<Value> : never;

/** A call has a `name`, and an `id` if it wants a reply. A reply has only the `id`, and a heartbeat neither. */
interface Message {
  readonly id?: number;
  readonly name?: string;
  readonly values?: readonly unknown[];
  readonly hasBytes?: boolean;
  readonly result?: unknown;
  readonly error?: string;
  readonly isUsage?: boolean;
}

/** `Far` has the functions that the other end serves. */
export class Channel<Far> {
  patience = PATIENCE;
  /** Resolves with the reason when the other end is gone. */
  readonly lost: Promise<string>;
  readonly #output: Writable;
  readonly #handlers = new Map<string, Handler>();
  readonly #pending = new Map<number, (reply: Message) => void>();
  readonly #timer: NodeJS.Timeout;
  readonly #framer = new Framer(HEADER, (bytes, at) => {
    const json = bytes.readUInt32BE(at);
    const length = json + bytes.readUInt32BE(at + 4);
    if (HEADER + length > LONGEST_FRAME) throw new Error("other output is mixed into the connection");
    return { length, json };
  });
  #announce = (_reason: string): void => {};
  #reason: string | undefined;
  #silence = 0;
  #next = 0;

  constructor(input: Readable, output: Writable) {
    this.#output = output;
    this.lost = new Promise((resolve) => {
      this.#announce = resolve;
    });
    const closed = (): void => this.close("the connection has closed");
    output.on("error", closed);
    input.on("error", closed).on("end", closed).on("close", closed);
    input.on("data", (chunk: Buffer) => this.#read(chunk)).resume();
    this.#timer = setInterval(() => {
      if (++this.#silence > this.patience) this.close(`it was silent for ${this.patience} s`);
      this.#send({});
    }, 1_000);
  }

  get isOpen(): boolean {
    return this.#reason === undefined;
  }

  serve<Near extends { readonly [name in keyof Near]: Handler }>(handlers: Near): void {
    for (const [name, handler] of Object.entries<Handler>(handlers)) this.#handlers.set(name, handler);
  }

  /** Rejects with the other end's error, or when that end is gone. */
  call<Name extends keyof Far & string>(
    name: Name,
    ...values: Arguments<Far[Name]>
  ): Promise<Result<Far[Name]>> {
    return new Promise((resolve, reject) => {
      if (this.#reason !== undefined) return reject(new Error(this.#reason));
      const id = this.#next++;
      this.#pending.set(id, ({ result, error, isUsage }) => {
        if (error === undefined) resolve(result as Result<Far[Name]>);
        else reject(isUsage ? new UsageError(error) : new Error(error));
      });
      this.#invoke({ id, name }, values);
    });
  }

  /** A call without a reply. If it fails, the other end closes the channel. */
  notify<Name extends keyof Far & string>(name: Name, ...values: Arguments<Far[Name]>): void {
    this.#invoke({ name }, values);
  }

  /** The same bytes as the other end's `stream()`. There is one, and it has no flow control of its own. */
  stream(): Duplex {
    const stream = new Duplex({
      read: () => {},
      write: (bytes: Buffer, _encoding, done) => {
        this.#invoke({ name: "stream" }, [bytes]);
        done();
      },
    });
    this.serve({ stream: (bytes: Buffer) => stream.push(bytes) });
    void this.lost.then(() => stream.destroy());
    return stream;
  }

  /** Resolves when more may be sent. */
  async drained(): Promise<void> {
    if (this.#output.writableNeedDrain) await Promise.race([once(this.#output, "drain"), this.lost]);
  }

  close(reason: string): void {
    if (this.#reason !== undefined) return;
    this.#reason = reason;
    clearInterval(this.#timer);
    this.#announce(reason);
    for (const settle of this.#pending.values()) settle({ error: reason });
    this.#pending.clear();
  }

  #invoke(message: Message, values: readonly unknown[]): void {
    const last = values.at(-1);
    if (Buffer.isBuffer(last)) this.#send({ ...message, values: values.slice(0, -1), hasBytes: true }, last);
    else this.#send({ ...message, values });
  }

  #send(message: Message, bytes: Buffer = Buffer.alloc(0)): void {
    if (!this.isOpen) return;
    const [header, json] = [Buffer.alloc(HEADER), Buffer.from(JSON.stringify(message))];
    header.writeUInt32BE(json.length, 0);
    header.writeUInt32BE(bytes.length, 4);
    this.#output.write(Buffer.concat([header, json, bytes]));
  }

  #read(chunk: Buffer): void {
    this.#silence = 0;
    if (!this.isOpen) return;
    this.#framer.push(chunk);
    try {
      for (let frame = this.#framer.next(); frame && this.isOpen; frame = this.#framer.next()) {
        const { head, payload } = frame;
        this.#take(JSON.parse(payload.toString("utf8", 0, head.json)), payload.subarray(head.json));
      }
    } catch (error) {
      this.close((error as Error).message);
    }
  }

  #take(message: Message, bytes: Buffer): void {
    const { id, name, values = [], hasBytes } = message;
    if (name === undefined) {
      if (id === undefined) return;
      this.#pending.get(id)?.(message);
      this.#pending.delete(id);
      return;
    }
    const handle = (): unknown => {
      const handler = this.#handlers.get(name);
      if (handler === undefined) throw new Error(`unexpected call of ${name}`);
      return handler(...((hasBytes ? [...values, bytes] : values) as never[]));
    };
    if (id === undefined) handle();
    else
      (async () => handle())().then(
        (result) => this.#send({ id, result }),
        (error: Error) => this.#send({ id, error: error.message, isUsage: error instanceof UsageError }),
      );
  }
}
