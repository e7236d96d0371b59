/** What users see of etcd's API: the methods of `kv`, and its error. */

/**
 * The client that operations get as `kv`, if the system has etcd's API. It sends each request once, to the operation's
 * node. Keys and values are text. On an attached cluster, all keys are within the run's namespace.
 *
 * A method rejects with a {@link KvError}. A write that ends with this error counts as `fail` only if none of its calls
 * can have changed the store, and if it uses no other client, such as `http`. Otherwise its outcome is `info`.
 *
 * @example
 * const claim = async (kv: Kv, owner: string) => {
 *   const lease = await kv.grant(10);
 *   const { succeeded } = await kv.txn({
 *     if: [{ key: "lock", version: 0 }],
 *     then: [{ put: "lock", value: owner, lease }],
 *   });
 *   return succeeded;
 * };
 */
export interface Kv {
  /** Reads a key. It resolves to undefined if the key does not exist. */
  get(key: string, options?: KvReadOptions): Promise<KvEntry | undefined>;
  /** Reads the keys with a prefix, in the order of their bytes. */
  get(keys: { readonly prefix: string }, options?: KvReadOptions): Promise<KvEntry[]>;
  /** Writes a key, and resolves to the revision of the write. With a `lease`, the key is deleted when that lease ends. */
  put(key: string, value: string, options?: { readonly lease?: string | undefined }): Promise<number>;
  /** Resolves to the number of keys that it has deleted. */
  delete(keys: KvKeys): Promise<number>;
  /**
   * Compares and sets: reads the key, and writes what `change` makes of its value, unless the key has changed since the
   * read. It resolves to whether it wrote, and does not try again. The key keeps its lease.
   */
  update(key: string, change: (value: string | undefined) => string): Promise<boolean>;
  /** Atomically takes the steps of `then` if all conditions of `if` hold, and otherwise those of `else`. */
  txn(transaction: KvTransaction): Promise<KvTransactionResult>;
  /** Creates a lease that lasts this many seconds, and resolves to its id. */
  grant(seconds: number): Promise<string>;
  /** Renews a lease, and resolves to false if the lease has ended. */
  keepAlive(lease: string): Promise<boolean>;
  /** Resolves to the seconds that a lease has left, or to undefined if the lease has ended. */
  timeToLive(lease: string): Promise<number | undefined>;
  /** Ends a lease, and deletes its keys. It rejects with the code `NOT_FOUND` if the lease has ended before. */
  revoke(lease: string): Promise<void>;
  /**
   * Opens a watch, which reports the changes from now on, or from the revision `from` on. It resolves when the node has
   * confirmed the watch. The watch ends with its operation.
   */
  watch(keys: KvKeys, options?: { readonly from?: number | undefined }): Promise<KvWatch>;
}

/** One key, or all keys with a prefix. */
export type KvKeys = string | { readonly prefix: string };

/** The options of `kv.get`. */
export interface KvReadOptions {
  /** Reads the state at this revision, instead of the newest state. */
  readonly revision?: number | undefined;
  /** Lets the node respond from its own copy, which may be stale. */
  readonly serializable?: boolean | undefined;
}

/** A key with its value. */
export interface KvEntry {
  readonly key: string;
  readonly value: string;
  /** The number of writes to the key since its creation. */
  readonly version: number;
  readonly createRevision: number;
  /** The revision of the last change to the key. */
  readonly modRevision: number;
  /** The id of the key's lease, if it has one. */
  readonly lease?: string;
}

/** A value that a field must equal, or another comparison with that value. */
export type KvComparison<Value> =
  Value | { readonly not: Value } | { readonly above: Value } | { readonly below: Value };

/** A condition on a key. The version and the revisions of a missing key are 0, and no condition on its value holds. */
export type KvCondition =
  | { readonly key: string; readonly value: KvComparison<string> }
  | { readonly key: string; readonly version: KvComparison<number> }
  | { readonly key: string; readonly modRevision: KvComparison<number> }
  | { readonly key: string; readonly createRevision: KvComparison<number> };

/** A step of a transaction. */
export type KvStep =
  | { readonly put: string; readonly value: string; readonly lease?: string | undefined }
  | { readonly delete: KvKeys }
  | { readonly get: KvKeys };

/** The argument of `kv.txn`. */
export interface KvTransaction {
  readonly if?: readonly KvCondition[];
  readonly then?: readonly KvStep[];
  readonly else?: readonly KvStep[];
}

/** What `kv.txn` resolves to. */
export interface KvTransactionResult {
  /** Whether all conditions held. */
  readonly succeeded: boolean;
  /** The store's revision after the transaction. */
  readonly revision: number;
  /** What its steps `get` have found, in the order of the steps. */
  readonly entries: KvEntry[];
}

/** A change to a key. Its revision is `modRevision`. After a delete, the value is empty and the version is 0. */
export interface KvEvent extends KvEntry {
  readonly type: "put" | "delete";
}

/**
 * The events of a watch, for `for await`. Waiting for an event rejects if the watch has broken, or if the operation runs
 * out of time.
 *
 * @example
 * const echo = async (kv: Kv) => {
 *   const watch = await kv.watch({ prefix: "jobs/" });
 *   const revision = await kv.put("jobs/1", "new");
 *   for await (const event of watch) if (event.modRevision >= revision) return event.key;
 * };
 */
export interface KvWatch extends AsyncIterable<KvEvent> {
  /** Waits for the next event. */
  next(): Promise<KvEvent>;
}

/**
 * The error of a call of {@link Kv}. If it is not caught, it decides the outcome of its operation.
 *
 * @example
 * const isCompacted = (error: unknown) => error instanceof KvError && error.code === "OUT_OF_RANGE";
 */
export class KvError extends Error {
  override readonly name = "KvError";
  /** The name of the gRPC status, such as "UNAVAILABLE". */
  readonly code: string;
  /** True if the call did not and will not change the store. */
  readonly definite: boolean;

  constructor(method: string, code: string, message: string, definite: boolean) {
    super(`kv.${method}: ${code}: ${message}`);
    this.code = code;
    this.definite = definite;
  }
}
