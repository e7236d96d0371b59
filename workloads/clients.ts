/**
 * The clients that workloads ask a system for. A client is an object of plain methods that speaks to one node and never
 * retries. A method that throws or times out has an unknown outcome, unless it only reads or throws `DefiniteError`.
 */
import type { ClientContext } from "../core/system.ts";
import { type ClientObserver, connection, type HttpContext } from "./connection.ts";
import type { KvApi } from "./etcd/client/api.ts";
import { withinNamespace } from "./etcd/client/namespace.ts";
import { httpClient } from "./http/client.ts";

type Result<T> = T | PromiseLike<T>;

export interface BaseClient {
  /**
   * Prepares the system, for example by creating a table. It runs once before the first operation, and again if it
   * throws.
   */
  setup?(): unknown;
  /** Closes the client, which is not used again. An operation may still be in progress. */
  close?(): unknown;
}

/**
 * The id of a request, which is a string in the form of a UUID. Its type is wider, because a method that takes no id may
 * have an optional parameter of any other type in that position.
 */
// biome-ignore lint/suspicious/noExplicitAny: a narrower type would reject clients with another parameter here.
export type RequestId = any;

/**
 * A client whose writes may take a request id as their last argument. The workload then sends some requests
 * again with the same id, and the store must apply each request at most once.
 */
export interface RequestIdClient {
  /**
   * Says which writes take a request id: all of them, none, or those in the list. Without it, a method takes one if its
   * parameter has a name such as `id` or `requestId` and no fixed default.
   */
  readonly requestIds?: boolean | readonly string[];
}

/** A client that reads and writes integers by key. */
export interface RegisterClient extends BaseClient, RequestIdClient {
  /** True if the store has one register and ignores keys. That is assumed if `read` takes no argument. */
  readonly singleKey?: boolean;
  /** Returns the key's value, or null if it was never written or has been deleted. */
  read(key: string): Result<number | null>;
  /**
   * Returns the key's value as the text that was written, or null. A plan with `valueSize` or `initialData` needs this
   * method, and gives `write` and `cas` long texts in place of numbers.
   */
  readText?(key: string): Result<string | null>;
  write(key: string, value: number, id?: RequestId): unknown;
  /** Writes `value` if the key holds `expected` (null: nothing), atomically, and returns whether it did. */
  cas?(key: string, expected: number | null, value: number, id?: RequestId): Result<boolean>;
  /** Removes the key, so that a read returns null. It also succeeds if the key does not exist. */
  delete?(key: string, id?: RequestId): unknown;
}

/** A client of one set of integers, which starts empty. */
export interface SetClient extends BaseClient, RequestIdClient {
  add(element: number, id?: RequestId): unknown;
  /** Removes the element. It also succeeds if the element is not in the set. */
  delete?(element: number, id?: RequestId): unknown;
  /** All elements, in any order. */
  read(): Result<readonly number[] | ReadonlySet<number>>;
}

/** A client of one counter, which starts at 0. */
export interface CounterClient extends BaseClient, RequestIdClient {
  add(amount: number, id?: RequestId): unknown;
  read(): Result<number>;
}

/** A client that generates identifiers, which must all differ. */
export interface UniqueIdsClient extends BaseClient {
  generate(): Result<number | string>;
}

/** A client of one queue of integers, which starts empty. */
export interface QueueClient extends BaseClient, RequestIdClient {
  enqueue(element: number, id?: RequestId): unknown;
  /** Removes the oldest element; null if the queue is empty. */
  dequeue(): Result<number | null>;
  /** Returns all elements, oldest first, without removing any. Without this method, the queue is drained at the end. */
  browse?(): Result<readonly number[]>;
}

/**
 * A client of one queue of integers that delivers at least once. It holds at most one delivery, so it must not prefetch.
 * Closing it gives that delivery up.
 */
export interface AckQueueClient extends BaseClient {
  enqueue(element: number): unknown;
  /** Takes delivery of an element, which stays in the queue until its `ack`; null if there is none. */
  dequeue(): Result<number | null>;
  /** Acknowledges the element that this client's last `dequeue` returned. */
  ack(element: number): unknown;
}

/**
 * A client of logs of integers, such as streams or the partitions of a topic, which start empty and keep everything. By
 * default there is one log, and the client may ignore `key`.
 */
export interface LogClient extends Omit<BaseClient, "setup">, RequestIdClient {
  /** Creates the logs that do not exist. */
  setup?(keys: readonly string[]): unknown;
  /**
   * Appends a message, and returns its offset. Offsets grow from 0 or more, and may have gaps. A repeated request returns
   * the offset that the message already has.
   */
  send(message: number, key: string, id?: RequestId): Result<number>;
  /** Returns one or more of the next messages whose offsets are at least `from`, in order; none only at the log's end. */
  poll(from: number, key: string): Result<readonly (readonly [offset: number, message: number])[]>;
}

/**
 * A client that writes integers to keys and watches them, or publishes them to channels and subscribes. A watch must get
 * every write to its key, once and in order, for as long as it lasts. It stays open while the client writes.
 *
 * @example
 * const client = ({ http }: HttpContext): WatchClient => ({
 *   write: (key, value) => http.put(`/kv/${key}`, { value }),
 *   async *watch(key, { lines }) {
 *     for await (const line of lines(`/watch/${key}`)) yield JSON.parse(line).value;
 *   },
 * });
 */
export interface WatchClient extends BaseClient {
  /**
   * True if `write` returns an integer that orders the writes to all keys, such as their index in the log. Only then do
   * writes to one key overlap.
   */
  readonly hasRevisions?: boolean;
  write(key: string, value: number): unknown;
  /** Yields the values that are written to the key. It ends or throws when its connection breaks, and never reconnects. */
  watch(key: string, options: WatchOptions): Result<AsyncIterable<WatchEvent>>;
}

/**
 * A value that a {@link WatchClient} has received; null is ignored. With a `cursor`, a later watch on any node must be
 * able to resume after this event, or else throw.
 */
export type WatchEvent = number | null | { readonly value: number | null; readonly cursor?: number | string };

/** What a {@link WatchClient} gets for one watch. */
export interface WatchOptions {
  /** The cursor of the event after which it resumes; undefined if it begins now. */
  readonly after: number | string | undefined;
  /** Is aborted when the watch has to end. */
  readonly signal: AbortSignal;
  /** Call it when the store has confirmed the watch. The watch must then deliver every later write, even before its first event. */
  confirm(): void;
  /** Sends a GET to the client's node, and yields each line of the response as it arrives, except for empty ones. */
  lines(path: string): AsyncIterable<string>;
}

/** A client of accounts between which money is transferred. */
export interface BankClient extends Omit<BaseClient, "setup">, RequestIdClient {
  /** Creates the accounts that do not exist, each with `balance`. */
  setup(accounts: readonly string[], balance: number): unknown;
  /** Moves `amount` atomically. It returns false, and changes nothing, if and only if `from` has less than that. */
  transfer(from: string, to: string, amount: number, id?: RequestId): unknown;
  /** Reads the balances of all accounts from one snapshot. */
  read(accounts: readonly string[]): Result<{ readonly [account: string]: number }>;
}

/**
 * One step of a transaction on lists. A read has null in the request, and the list in the result: null or [] if the key
 * has none.
 */
export type ListAppendOp =
  [f: "append", key: string, element: number] | [f: "r", key: string, list: readonly number[] | null];

/** A client of transactions that read lists and append to them. */
export interface ListAppendClient extends BaseClient {
  /** Runs the operations in order in one transaction, and returns them with the reads filled in. */
  txn(ops: ListAppendOp[]): Result<readonly Readonly<ListAppendOp>[]>;
}

/**
 * One step of a transaction on registers. A read has null in the request, and the value in the result: null if the key
 * has none.
 */
export type RwRegisterOp = [f: "w", key: string, value: number] | [f: "r", key: string, value: number | null];

/** A client of transactions that read and write registers. */
export interface RwRegisterClient extends BaseClient {
  /** Runs the operations in order in one transaction, and returns them with the reads filled in. */
  txn(ops: RwRegisterOp[]): Result<readonly Readonly<RwRegisterOp>[]>;
}

/**
 * A client of interactive transactions, one at a time, on rows whose keys and values are integers. A method throws
 * {@link DefiniteError} if the database has aborted the transaction for a conflict; the client is then ready for the
 * next `begin`.
 */
export interface TransactionClient extends BaseClient {
  begin(): unknown;
  /** Returns the row's value, or null if there is no such row. */
  read(key: number): Result<number | null>;
  /** Updates the row, or inserts it. */
  write(key: number, value: number): unknown;
  /** A predicate read: the rows whose keys are at least `from` and less than `to`, in any order. */
  scan(from: number, to: number): Result<readonly (readonly [key: number, value: number])[]>;
  commit(): unknown;
  rollback(): unknown;
}

/** A client of one lock. */
export interface LockClient extends BaseClient {
  /**
   * For a lock that can expire, as with a lease or a session: the shortest time for which it is held, counted from the
   * request.
   */
  readonly leaseMs?: number;
  /** Returns false if the lock is taken, and otherwise true or the fencing token. */
  acquire(): Result<boolean | number>;
  /**
   * Extends the lease to `leaseMs` from this request. It returns false if the client no longer holds the lock, and any
   * other result says that the client has held the lock all along.
   */
  renew?(): unknown;
  release(): unknown;
}

/**
 * A client that submits background jobs. A job's effect is a call to an {@link effects} service with the job's id in
 * its path or body.
 */
export interface JobsClient extends BaseClient {
  /** Returns when the system has accepted the job. */
  submit(id: string): unknown;
}

/**
 * A client that writes rows, for each of which the system sends a message: a call to an {@link effects} service with
 * the row's id in its path or body.
 */
export interface OutboxClient extends BaseClient {
  /** Returns when the row is committed. */
  write(id: string): unknown;
  /** The ids of all committed rows, in any order. */
  read(): Result<readonly string[]>;
}

/** Opens a client. If it throws, the operation fails definitely, and the next one calls it again. */
type ClientFactory<Client, Options = unknown, Context = ClientContext<Options>> = {
  // A method, so that a system with options is a system with unknown ones.
  open(context: Context): Result<Client>;
}["open"];

/** The functions that open a system's clients, by kind. A user-defined workload may ask for any other kind. */
export interface Clients<Options = unknown, Context = ClientContext<Options>> {
  readonly register?: ClientFactory<RegisterClient, Options, Context>;
  readonly set?: ClientFactory<SetClient, Options, Context>;
  readonly counter?: ClientFactory<CounterClient, Options, Context>;
  readonly "unique-ids"?: ClientFactory<UniqueIdsClient, Options, Context>;
  readonly queue?: ClientFactory<QueueClient, Options, Context>;
  readonly bank?: ClientFactory<BankClient, Options, Context>;
  readonly "list-append"?: ClientFactory<ListAppendClient, Options, Context>;
  readonly "rw-register"?: ClientFactory<RwRegisterClient, Options, Context>;
  readonly transaction?: ClientFactory<TransactionClient, Options, Context>;
  readonly lock?: ClientFactory<LockClient, Options, Context>;
  /**
   * Opens a {@link JobsClient}. It may return any other object for a project's own workload that asks for this kind,
   * and so may `outbox`, `log`, `ack-queue` and `watch`.
   */
  readonly jobs?: ClientFactory<JobsClient | object, Options, Context>;
  readonly outbox?: ClientFactory<OutboxClient | object, Options, Context>;
  readonly log?: ClientFactory<LogClient | object, Options, Context>;
  readonly "ack-queue"?: ClientFactory<AckQueueClient | object, Options, Context>;
  readonly watch?: ClientFactory<WatchClient | object, Options, Context>;
  etcd?(context: Context): KvApi;
  readonly [kind: string]: ClientFactory<unknown, Options, Context> | undefined;
}

/** The kind of client that a plan names if its workload opens the client itself. */
export const OWN_CLIENT = "own";

/** The methods that a client of each built-in kind must have. */
export const requiredMethods: { readonly [kind: string]: readonly string[] } = {
  register: ["read", "write"],
  set: ["add", "read"],
  counter: ["add", "read"],
  "unique-ids": ["generate"],
  queue: ["enqueue", "dequeue"],
  "ack-queue": ["enqueue", "dequeue", "ack"],
  log: ["send", "poll"],
  watch: ["write", "watch"],
  bank: ["setup", "transfer", "read"],
  "list-append": ["txn"],
  "rw-register": ["txn"],
  transaction: ["begin", "read", "write", "scan", "commit", "rollback"],
  lock: ["acquire", "release"],
  jobs: ["submit"],
  outbox: ["write", "read"],
};

/** The methods that a client of a built-in kind may have too, beside `setup` and `close`. */
const optionalMethods: { readonly [kind: string]: readonly string[] } = {
  register: ["cas", "delete", "readText"],
  set: ["delete"],
  queue: ["browse"],
  lock: ["renew"],
};

/** All methods that the built-in workloads call on a client of this kind. A run names any other as unused. */
export function knownMethods(kind: string): string[] {
  if (!Object.hasOwn(requiredMethods, kind)) return [];
  return [...new Set([...(requiredMethods[kind] ?? []), ...(optionalMethods[kind] ?? []), "setup", "close"])];
}

/**
 * How to make what a workload gets for a client of this kind; undefined if the system has none. That is a `SystemConnection`
 * for the kinds above, and for any other, or if it is `bare`, whatever the system's function returns. Use one connector for one run.
 */
export function connector(
  clients: Clients,
  kind: string,
  bare = false,
  observer?: ClientObserver,
): ((context: ClientContext) => unknown) | undefined {
  if (kind === "none") return () => undefined;
  const factory = Object.hasOwn(clients, kind) ? clients[kind] : undefined;
  const methods = Object.hasOwn(requiredMethods, kind) ? requiredMethods[kind] : undefined;
  if (factory === undefined) return undefined;
  if (methods === undefined || bare) {
    const leases = new Set<string>();
    return (context) => {
      const client = factory({ ...context, http: httpClient(context) } as HttpContext);
      const namespace = kind === "etcd" ? context.endpoint?.namespace : undefined;
      return namespace === undefined ? client : withinNamespace(client as KvApi, namespace, leases);
    };
  }
  const source = { kind, methods, factory, setUp: false, observer };
  return (context) => connection(source, context);
}
