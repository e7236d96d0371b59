/**
 * The only door to time, randomness, network, disk and concurrency.
 *
 * Code that is tested (raft, kv, node) and code that tests (workers, nemesis) take one of these and touch nothing
 * else, so that the simulator can put virtual time and broken hardware behind it. Everything is callback style:
 * a node runs to completion on each event and never awaits, hence a dead incarnation cannot wake up again.
 *
 * A node gets a new `NodeRuntime` for each incarnation. Once the incarnation has ended, none of its callbacks
 * fires any more and all calls through its handles do nothing.
 */

import type { Json, Nanos, NodeId } from "../history/op.ts";
import type { Assertions } from "./assertions.ts";
import type { Random } from "./random.ts";

/** One microsecond in {@link Nanos}. */
export const MICROSECOND: Nanos = 1_000;
/** One millisecond in {@link Nanos}. */
export const MILLISECOND: Nanos = 1_000_000;
/**
 * One second in {@link Nanos}.
 *
 * @example
 * runtime.timer(SECOND + 500 * MILLISECOND, () => runtime.exit("timed out"));
 */
export const SECOND: Nanos = 1_000_000_000;

/** A time or a duration for a message, such as "1.250 s". */
export function seconds(time: Nanos, digits = 3): string {
  return `${(time / SECOND).toFixed(digits)} s`;
}

/** The clocks of a node or of the clients. */
export interface Clock {
  /** Nanoseconds since an arbitrary start; never goes back; may drift against true time. */
  monotonic(): Nanos;
  /** Nanoseconds since 1970. This clock may jump in either direction, so use it only for logs and tokens. */
  wall(): Nanos;
}

export interface Timer {
  cancel(): void;
}

/** Time and randomness. Each incarnation of a node has its own runtime, and the runner shares one with its clients. */
export interface Runtime {
  readonly clock: Clock;
  readonly random: Random;
  /** Runs `body` once, `delay` nanoseconds of this clock from now. */
  timer(delay: Nanos, body: () => void): Timer;
  /** Runs `body` after the current event, before time advances. Deferred functions run in order. */
  defer(body: () => void): void;
  /**
   * Reports an internal event, such as "become-leader" or "snapshot-sent". Triggered faults, invariants, reports and
   * coverage use it.
   */
  trace(kind: string, detail?: { readonly [field: string]: Json }): void;
}

/**
 * How messages of one kind are encoded on a real network. The simulator usually passes them without encoding, and
 * sometimes through this codec.
 */
export interface Protocol<M> {
  readonly name: string;
  encode(message: M): Uint8Array;
  /** Throws on malformed bytes. */
  decode(bytes: Uint8Array): M;
}

/** An ordered, reliable stream of messages between two hosts, until it breaks. Messages are immutable once sent. */
export interface Connection<M> {
  /** The host at the other end. */
  readonly peer: string;
  send(message: M): void;
  /** The number of messages that `send` accepted and that have not left this host, as a measure of back-pressure. */
  readonly buffered: number;
  /** Closes the connection. The other end gets `closed`, and this end's handlers are no longer called. */
  close(): void;
}

/** The callbacks of one end of a {@link Connection}. */
export interface ConnectionHandlers<M> {
  /** Is called on the dialling side when the connection is established. */
  opened?(): void;
  message(message: M): void;
  /** Is called at most once, when the connection ends for any reason other than this end's `close`. */
  closed(reason: string): void;
}

/** The simulated network, as one host sees it. */
export interface Network {
  /** Accepts connections on `port` of this host until the incarnation ends. */
  listen<M>(
    port: string,
    protocol: Protocol<M>,
    accept: (connection: Connection<M>) => ConnectionHandlers<M>,
  ): void;
  /** `address` is "host:port". Messages sent before `opened` are buffered. Refusal is reported by `closed`. */
  dial<M>(address: string, protocol: Protocol<M>, handlers: ConnectionHandlers<M>): Connection<M>;
  /** Binds a port for unreliable messages, which may be lost, duplicated, delayed and reordered. */
  bind<M>(port: string, protocol: Protocol<M>, receive: (from: string, message: M) => void): DatagramPort<M>;
}

/** A bound port that sends unreliable messages. */
export interface DatagramPort<M> {
  /** `address` is "host:port". */
  send(address: string, message: M): void;
}

export type DiskErrorCode = "EIO" | "ENOSPC" | "ENOENT" | "EEXIST";

/**
 * The error of an operation of a {@link Disk}.
 *
 * @example
 * const isFull = (error: unknown) => error instanceof DiskError && error.code === "ENOSPC";
 */
export class DiskError extends Error {
  override readonly name = "DiskError";
  readonly code: DiskErrorCode;
  constructor(code: DiskErrorCode, what: string) {
    super(`${code}: ${what}`);
    this.code = code;
  }
}

/** `error` is undefined on success. */
export type Done = (error?: DiskError) => void;

/**
 * Files of one node. Paths are relative, with "/" between names. Reads are synchronous (they are done when a node
 * boots and from a page cache); changes complete by callback, in the order they were asked for per file.
 * What survives a power loss is decided by `sync` (contents) and `syncDirectory` (names), as in POSIX.
 */
export interface Disk {
  /** Names in a directory, sorted; empty if it does not exist. */
  list(directory: string): string[];
  /** Contents from byte `from` on, at most `length` bytes, by default all. Throws DiskError (ENOENT, EIO). */
  read(path: string, from?: number, length?: number): Uint8Array;
  exists(path: string): boolean;
  /** Creates missing parent directories; their entries are durable at once. */
  makeDirectory(path: string): void;
  /** Opens for writing; creates the file if it does not exist. Throws DiskError (EIO, ENOSPC). */
  open(path: string): DiskFile;
  rename(from: string, to: string, done: Done): void;
  remove(path: string, done: Done): void;
  /** Makes creations, renames and removals in this directory durable. */
  syncDirectory(path: string, done: Done): void;
}

/** A file of a {@link Disk} that is open for writing. */
export interface DiskFile {
  readonly path: string;
  /** Current size in bytes, buffered writes included. */
  readonly size: number;
  /**
   * Appends to the file, in the page cache. `bytes` must not change afterwards. If the write fails, `done` gets the
   * error. Without `done`, the next `sync` reports that error.
   */
  append(bytes: Uint8Array, done?: Done): void;
  /** Replaces existing bytes of the file, in the page cache. If the write fails, the next `sync` reports the error. */
  overwrite(position: number, bytes: Uint8Array): void;
  truncate(size: number, done?: Done): void;
  /**
   * Makes everything written and truncated before it durable. After an error, what it was to write may stay readable,
   * even for the next process, and yet never become durable unless it is written again.
   */
  sync(done: Done): void;
  close(): void;
}

/** Everything that one incarnation of a simulated node can use. */
export interface NodeRuntime extends Runtime, Assertions {
  readonly node: NodeId;
  readonly network: Network;
  readonly disk: Disk;
  /** Ends this incarnation, for example after a fatal disk error or the node's removal from the cluster. */
  exit(reason: string): void;
}
