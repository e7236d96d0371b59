/**
 * The vocabulary of a history: the requests of clients, and their outcomes.
 *
 * An *operation* is an invocation and, perhaps, a completion. Both are events of one totally ordered list, the
 * history; the order is the index in that list and never a clock.
 */

/** What can be written to a journal and read back unchanged. 64-bit identifiers travel as decimal strings. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [field: string]: Json };

/**
 * A time or a duration in nanoseconds, as an integer; it is exact for 104 days. Times in a history count from the start
 * of the run.
 */
export type Nanos = number;

/** A slot that runs at most one operation at a time. Clients are 0, 1, 2, …, and the nemesis is -1. */
export type Thread = number;

/**
 * A logical client, which runs operations on a thread. After an operation ends as `info`, the thread continues as a new
 * process, because that operation may still take effect.
 */
export type Process = number;

/** The name of a node of the cluster under test, such as "n1" or "api-2". */
export type NodeId = string;

/** Stands for all clients, as one end of a link. */
export const CLIENTS = "clients";

/**
 * The thread and the process of the nemesis, which is never retired.
 *
 * @hidden
 */
export const NEMESIS = -1;

/**
 * The function of the nemesis that does nothing: a script lasts until its last call.
 *
 * @hidden
 */
export const IDLE = "idle";

/**
 * The argument and the result of each function of a workload. Declare it with `type`, since an interface has no index
 * signature.
 */
export type Signature = { readonly [f: string]: { readonly in: Json; readonly out: Json } };

export type FunctionName<S extends Signature> = keyof S & string;

/** A request to run one function. `key` names the independent object it acts on, if the workload has several. */
export type Call<S extends Signature = Signature> = {
  readonly [F in FunctionName<S>]: {
    readonly f: F;
    readonly value: S[F]["in"];
    readonly key?: string;
    /**
     * Set if a step of a script states the call, unlike the writes with which a script waits. It is not recorded.
     *
     * @hidden
     */
    readonly isStep?: true;
  };
}[FunctionName<S>];

/**
 * How an operation ended. With `ok` it took effect. With `fail` it did not and never will. With `info` it may take
 * effect at any later time, or never.
 */
export type Outcome<Out extends Json = Json> =
  { readonly type: "ok"; readonly value: Out } | { readonly type: "fail" | "info"; readonly error: string };

interface EventFields {
  /** Position in the history: 0, 1, 2, … */
  readonly index: number;
  readonly time: Nanos;
  readonly process: Process;
  readonly key?: string;
  /** In an invocation, the node that was asked. In a completion, the node that served, as its client reported. */
  readonly node?: NodeId;
}

/** The event with which an operation starts. */
export type Invocation<S extends Signature = Signature> = EventFields & { readonly type: "invoke" } & Call<S>;

/** The event with which an operation ends. */
export type Completion<S extends Signature = Signature> = EventFields &
  (
    | {
        readonly [F in FunctionName<S>]: { readonly type: "ok"; readonly f: F; readonly value: S[F]["out"] };
      }[FunctionName<S>]
    | {
        readonly [F in FunctionName<S>]: {
          readonly type: "fail" | "info";
          readonly f: F;
          readonly value: S[F]["in"];
          readonly error: string;
        };
      }[FunctionName<S>]
  );

/** One event of a history. */
export type Op<S extends Signature = Signature> = Invocation<S> | Completion<S>;
