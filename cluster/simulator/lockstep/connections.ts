/** The connections of a server: moves their bytes, and wakes the process that serves each. */
import { SYS } from "./preload/protocol.ts";
import { MAIN, type Observer, type Threads } from "./threads.ts";
import { UnixLink } from "./unix-link.ts";

const [SHUT_RD, SHUT_RDWR] = [0, 2];
/** Fewer bytes cannot have filled the socket, however small the writes were. */
const MAYBE_FULL = 1_024;
/** Connections that a server may leave unaccepted. */
const BACKLOG = 100;

/** The client's side of a connection. */
export interface Client {
  /** Whether it takes more of the server's bytes. */
  hasRoom(): boolean;
  receive(bytes: Buffer): void;
  /** The server's socket has taken all that the client sent. */
  drained(): void;
  /** The server has closed the connection. */
  closed(): void;
}

export interface Connection {
  readonly link: UnixLink;
  readonly client: Client;
  /** The client's bytes that the socket has not taken yet. */
  readonly input: Buffer[];
  /** The process that serves it, and its descriptor there; undefined until it is accepted. */
  owner: { pid: number; readonly descriptor: number } | undefined;
  /** How the client has ended the connection, until the server has been notified. */
  end: "half" | "whole" | undefined;
  /** Whether the server may have written since the last read. */
  isReadable: boolean;
}

export class Connections implements Observer {
  readonly #path: string;
  readonly #forks: boolean;
  readonly #all = new Set<Connection>();
  readonly #backlog: Connection[] = [];
  /** Accepted, and about to be passed on to a fork. */
  #unforked: Connection | undefined;

  constructor(path: string, forks: boolean) {
    this.#path = path;
    this.#forks = forks;
  }

  /** Undefined if the server's backlog is full. */
  open(client: Client): Connection | undefined {
    if (this.#backlog.length >= BACKLOG) return undefined;
    const link = new UnixLink(this.#path);
    if (link.write(Buffer.alloc(0)) === "closed") return void link.close();
    const connection = { link, client, input: [], owner: undefined, end: undefined, isReadable: false };
    this.#all.add(connection);
    this.#backlog.push(connection);
    return connection;
  }

  accepted(pid: number, descriptor: number): void {
    const connection = this.#backlog.shift();
    if (connection !== undefined) connection.owner = { pid, descriptor };
    if (this.#forks) this.#unforked = connection;
  }

  forked(parent: number, child: number): void {
    const owner = this.#unforked?.owner;
    if (owner?.pid === parent) owner.pid = child;
    this.#unforked = undefined;
  }

  /** Lets the server run until it has taken what it wants of all input, and waits. */
  exchange(threads: Threads): void {
    if (this.#backlog.length > 0) threads.poll(MAIN);
    for (let isBusy = true; isBusy && threads.status === undefined;) {
      for (const connection of this.#all) this.#write(connection, threads);
      const ran = threads.settle();
      isBusy = false;
      for (const connection of this.#all) {
        const hasRun = ran.has(connection.owner?.pid ?? 0);
        connection.isReadable ||= hasRun;
        if (this.#read(connection, threads)) isBusy = true;
        if (hasRun && (connection.input.length > 0 || connection.end !== undefined)) isBusy = true;
      }
    }
  }

  close(): void {
    for (const { link } of this.#all) link.close();
    this.#all.clear();
  }

  #write(connection: Connection, threads: Threads): void {
    const { link, input, owner, client } = connection;
    if (owner === undefined) return;
    for (let bytes = input[0]; bytes !== undefined; bytes = input[0]) {
      const written = link.write(bytes);
      if (written === 0) break;
      threads.poll(owner.pid);
      if (written !== "closed" && written < bytes.length) input[0] = bytes.subarray(written);
      else if (input.shift() && input.length === 0) client.drained();
    }
    const { end } = connection;
    if (end === undefined || (end === "half" && input.length > 0)) return;
    // The server shuts its own end down: ours may stay open for a moment in a fork of another thread of Faultline.
    threads.poll(owner.pid, [SYS.shutdown, owner.descriptor, end === "half" ? SHUT_RD : SHUT_RDWR]);
    connection.end = undefined;
    if (end === "whole") this.#remove(connection);
  }

  /** Returns whether the server may have more to write. */
  #read(connection: Connection, threads: Threads): boolean {
    const { link, client, owner } = connection;
    if (!connection.isReadable || !client.hasRoom()) return false;
    connection.isReadable = false;
    let length = 0;
    for (let bytes = link.read(); bytes !== undefined; bytes = link.read()) {
      if (bytes === "closed") {
        // When the main process ends, the others die at their own pace. The node's end closes all connections.
        if (threads.status !== undefined) break;
        this.#remove(connection);
        client.closed();
        return false;
      }
      length += bytes.length;
      client.receive(bytes);
    }
    if (length >= MAYBE_FULL) threads.poll(owner?.pid ?? MAIN);
    return length >= MAYBE_FULL;
  }

  #remove(connection: Connection): void {
    this.#all.delete(connection);
    connection.link.close();
  }
}
