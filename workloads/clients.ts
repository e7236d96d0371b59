/**
 * The clients that workloads ask a system for. A client is an object of plain methods that speaks to one node and never
 * retries. A method that throws or times out has an unknown outcome, unless it only reads or throws `DefiniteError`.
 */
import type { ClientContext } from "../core/system.ts";
import { connection, type HttpContext } from "./connection.ts";
import type { KvApi } from "./etcd/api.ts";
import { withinNamespace } from "./etcd/namespace.ts";
import { httpClient } from "./http/client.ts";

type Result<T> = T | PromiseLike<T>;

export interface BaseClient {
  /** Runs once before the first operation, and again if it throws: a table, say. */
  setup?(): unknown;
  /** The client is not used again. An operation may still be under way. */
  close?(): unknown;
}

/** Integers under keys. */
export interface RegisterClient extends BaseClient {
  /** The store has one register and ignores keys. Assumed if `read` takes no argument. */
  readonly singleKey?: boolean;
  /** Null if the key was never written. */
  read(key: string): Result<number | null>;
  write(key: string, value: number): unknown;
  /** Writes `value` if the key holds `expected` (null: nothing), atomically, and returns whether it did. */
  cas?(key: string, expected: number | null, value: number): Result<boolean>;
}

/** One set of integers, empty at first. */
export interface SetClient extends BaseClient {
  add(element: number): unknown;
  /** All elements, in any order. */
  read(): Result<readonly number[] | ReadonlySet<number>>;
}

/** One counter, 0 at first. */
export interface CounterClient extends BaseClient {
  add(amount: number): unknown;
  read(): Result<number>;
}

export interface UniqueIdsClient extends BaseClient {
  generate(): Result<number | string>;
}

/** One queue of integers, empty at first. */
export interface QueueClient extends BaseClient {
  enqueue(element: number): unknown;
  /** Removes the oldest element; null if the queue is empty. */
  dequeue(): Result<number | null>;
  /** All elements, oldest first, without removing any. Without it, the queue is drained at the end. */
  browse?(): Result<readonly number[]>;
}

export interface BankClient extends Omit<BaseClient, "setup"> {
  /** Creates the accounts that do not exist, each with `balance`. */
  setup(accounts: readonly string[], balance: number): unknown;
  /** Atomically. Returns false, and changes nothing, if `from` has less than `amount`. */
  transfer(from: string, to: string, amount: number): unknown;
  /** The balances of all accounts, from one snapshot. */
  read(accounts: readonly string[]): Result<{ readonly [account: string]: number }>;
}

/** A read has null in the request, and in the result the list: null or [] if the key has none. */
export type ListAppendOp =
  | [f: "append", key: string, element: number]
  | [f: "r", key: string, list: readonly number[] | null];

export interface ListAppendClient extends BaseClient {
  /** Runs the operations in order in one transaction, and returns them with the reads filled in. */
  txn(ops: ListAppendOp[]): Result<readonly Readonly<ListAppendOp>[]>;
}

/** A read has null in the request, and in the result the value: null if the key has none. */
export type RwRegisterOp = [f: "w", key: string, value: number] | [f: "r", key: string, value: number | null];

export interface RwRegisterClient extends BaseClient {
  /** Runs the operations in order in one transaction, and returns them with the reads filled in. */
  txn(ops: RwRegisterOp[]): Result<readonly Readonly<RwRegisterOp>[]>;
}

/**
 * Interactive transactions, one at a time, on rows whose keys and values are integers. A method throws `DefiniteError`
 * if the database has aborted the transaction for a conflict; the client is then ready for the next `begin`.
 */
export interface TransactionClient extends BaseClient {
  begin(): unknown;
  /** Null if there is no such row. */
  read(key: number): Result<number | null>;
  /** Updates the row, or inserts it. */
  write(key: number, value: number): unknown;
  /** A predicate read: the rows whose keys are at least `from` and less than `to`, in any order. */
  scan(from: number, to: number): Result<readonly (readonly [key: number, value: number])[]>;
  commit(): unknown;
  rollback(): unknown;
}

/** One lock. */
export interface LockClient extends BaseClient {
  /** If the lock can expire, as with a lease or a session: the least time for which it is held once it was asked for. */
  readonly leaseMs?: number;
  /** False if the lock is taken; else true, or the fencing token. */
  acquire(): Result<boolean | number>;
  release(): unknown;
}

/** Background jobs. A job's effect is a call to an `effects` service with the job's id in its path or body. */
export interface JobsClient extends BaseClient {
  /** Returns when the system has accepted the job. */
  submit(id: string): unknown;
}

/** Rows, for each of which a message is sent: a call to an `effects` service with the row's id in its path or body. */
export interface OutboxClient extends BaseClient {
  /** Returns when the row is committed. */
  write(id: string): unknown;
  /** The ids of all committed rows, in any order. */
  read(): Result<readonly string[]>;
}

/** Opens a client. If it throws, the operation fails definitely, and the next one calls it again. */
export type ClientFactory<Client, Options = unknown, Context = ClientContext<Options>> = {
  // A method, so that a system with options is a system with unknown ones.
  open(context: Context): Result<Client>;
}["open"];

/** By kind; a workload of a user's own may ask for any other. */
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
  /** Any other object serves a project's own workload that asks for a client of this name, as with `outbox`. */
  readonly jobs?: ClientFactory<JobsClient | object, Options, Context>;
  readonly outbox?: ClientFactory<OutboxClient | object, Options, Context>;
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
  bank: ["setup", "transfer", "read"],
  "list-append": ["txn"],
  "rw-register": ["txn"],
  transaction: ["begin", "read", "write", "scan", "commit", "rollback"],
  lock: ["acquire", "release"],
  jobs: ["submit"],
  outbox: ["write", "read"],
};

/**
 * How to make what a workload gets for a client of this kind; undefined if the system has none. That is a `SystemConnection`
 * for the kinds above, and for any other, or if it is `bare`, whatever the system's function returns. Use one connector for one run.
 */
export function connector(
  clients: Clients,
  kind: string,
  bare = false,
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
  const source = { kind, methods, factory, setUp: false };
  return (context) => connection(source, context);
}
