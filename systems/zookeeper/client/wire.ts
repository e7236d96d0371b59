/** One TCP connection to one server. It never reconnects, and whatever goes wrong only rejects its requests. */
import net from "node:net";
import tls from "node:tls";
import { DefiniteError } from "../../../core/client.ts";
import type { Endpoint } from "../../../core/cluster/endpoint.ts";
import { KeeperError } from "./errors.ts";
import { int, Reader, sized, text } from "./jute.ts";

/** Ids that the protocol reserves. */
const NOTIFICATION = -1;
const PING = -2;
const AUTH = -4;
const PING_OPCODE = 11;
const AUTH_OPCODE = 100;

export type Address = Pick<Endpoint, "address" | "port"> & Partial<Pick<Endpoint, "tls">>;

export function dial({ address: host, port, tls: secure }: Address): net.Socket {
  return (secure ? tls.connect({ host, port, ...secure }) : net.connect({ host, port })).setNoDelay();
}

interface Pending {
  /** Undefined for the handshake, whose response has no header. */
  readonly xid: number | undefined;
  readonly timer: NodeJS.Timeout;
  resolve(body: Reader): void;
  reject(error: unknown): void;
}

export class Wire {
  /** Called in the order of the wire: after every earlier response was read, and before any later one. */
  onNotification: (path: string) => void = () => {};
  /** The highest zxid in the responses so far. */
  lastZxid: bigint = 0n;
  readonly #socket: net.Socket;
  readonly #timeoutMs: number;
  readonly #pending: Pending[] = [];
  #received: Buffer = Buffer.alloc(0);
  #xid = 0;
  #pings: NodeJS.Timeout | undefined;

  constructor(server: Address, timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#socket = dial(server)
      .on("data", (bytes: Buffer) => this.#receive(bytes))
      .on("error", (error) => this.drop(error))
      .on("close", () => this.drop(new Error("the server closed the connection")));
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  handshake<T>(fields: readonly Buffer[], read: (body: Reader) => T): Promise<T> {
    return this.#send(undefined, fields, read);
  }

  /** `read` is called as the response arrives. Rejects with KeeperError if that is an error. */
  request<T>(opcode: number, fields: readonly Buffer[], read: (body: Reader) => T): Promise<T> {
    const xid = ++this.#xid;
    return this.#send(xid, [int(xid), int(opcode), ...fields], read);
  }

  /** `digest` is "user:password". */
  logIn(digest: string): Promise<void> {
    return this.#send(AUTH, [int(AUTH), int(AUTH_OPCODE), int(0), text("digest"), text(digest)], () => {});
  }

  keepAlive(everyMs: number): void {
    if (!this.isOpen) return;
    this.#pings = setInterval(() => this.#socket.write(sized(int(PING), int(PING_OPCODE))), everyMs).unref();
  }

  /** Ends the connection at once. The outcomes of requests under way are unknown. */
  drop(reason: unknown = new Error("the client closed the connection")): void {
    clearInterval(this.#pings);
    this.#socket.destroy();
    for (const { timer, reject } of this.#pending.splice(0)) {
      clearTimeout(timer);
      reject(reason);
    }
  }

  #send<T>(xid: number | undefined, fields: readonly Buffer[], read: (body: Reader) => T): Promise<T> {
    if (!this.isOpen) return Promise.reject(new DefiniteError("not connected"));
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.drop(new Error("timed out")), this.#timeoutMs);
      this.#pending.push({ xid, timer, reject, resolve: (body) => resolve(read(body)) });
      this.#socket.write(sized(...fields));
    });
  }

  #receive(bytes: Buffer): void {
    this.#received = Buffer.concat([this.#received, bytes]);
    try {
      while (this.#received.length >= 4) {
        const end = 4 + this.#received.readUInt32BE();
        if (this.#received.length < end) return;
        const frame = new Reader(this.#received.subarray(4, end));
        this.#received = this.#received.subarray(end);
        this.#dispatch(frame);
      }
    } catch (error) {
      this.drop(error);
    }
  }

  #dispatch(frame: Reader): void {
    const [oldest] = this.#pending;
    let code = 0;
    if (oldest === undefined || oldest.xid !== undefined) {
      const xid = frame.int();
      const zxid = frame.long();
      code = frame.int();
      if (xid === PING) return;
      if (xid === NOTIFICATION) {
        // The kind of change, and the state of the session.
        frame.take(8);
        this.onNotification(frame.text());
        return;
      }
      if (oldest?.xid !== xid) throw new Error(`response ${xid} is out of order`);
      if (zxid > this.lastZxid) this.lastZxid = zxid;
    }
    if (code === 0) oldest.resolve(frame);
    else oldest.reject(new KeeperError(code));
    clearTimeout(oldest.timer);
    this.#pending.shift();
  }
}
