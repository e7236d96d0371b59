/** The types of the argument of `defineWorkload`. */

import type { Holds } from "../../checkers/properties/property.ts";
import type { Outcomes } from "../../checkers/properties/retries.ts";
import type { Json } from "../../core/history/op.ts";
import type { Intended } from "../../core/plan/case.ts";
import type { HttpContext } from "../connection.ts";
import type { Effect } from "../effects/record.ts";
import type { HttpResponse } from "../http/protocol.ts";
import type { Arguments, Drawn } from "./arguments.ts";
import type { Kv } from "./kv/protocol.ts";

/** What an operation works with: `http` and `kv` for its node, the addresses of all `services`, and the result of `connect`. */
export interface OperationContext<Client = undefined, State = unknown, Session = unknown>
  extends HttpContext {
  /** Reads and writes the keys of a system that has etcd's API. */
  readonly kv: Kv;
  readonly client: Client;
  /** What `setup` returned in this run. */
  readonly state: State;
  /** What `login` returned for this user. */
  readonly session: Session;
  /** Which of the workload's `users` acts, counted from 0. */
  readonly user: number;
  /**
   * Reads what an `effects` service has recorded, in order. The service's name is needed only if the system has
   * several.
   */
  effects<Body = Json>(service?: string): Promise<Effect<Body>[]>;
}

/** What `setup` works with. */
export interface SetupContext<Client = undefined> extends OperationContext<Client> {
  /** Runs the workload's `login` for a user (0 by default) and with this `state`. `http` then has that session. */
  login(user?: number, state?: unknown): Promise<void>;
}

/**
 * Where an OpenAPI document (2.0, 3.0 or 3.1) is, and which of its operations run. They are named as in
 * "POST /orders/{id}/pay". Without `tags` and `paths`, all run.
 */
export interface OpenApiDefinition {
  /** A file of JSON or YAML, relative to the working directory. */
  readonly file?: string | URL;
  /** A path at which the service serves the document, instead of a `file`. */
  readonly route?: string;
  /** What precedes each path; by default the path of the document's first server. Its host is never used. */
  readonly base?: string;
  /** Picks the operations that have one of these tags. */
  readonly tags?: readonly string[];
  /** Picks operations by path, with or without a method: "/orders/**", "GET /users/*". */
  readonly paths?: readonly string[];
  /** Leaves out operations, by path or tag. */
  readonly exclude?: readonly string[];
  /** Replaces what is drawn for the parameters and the fields of bodies that have these names. */
  readonly values?: { readonly [name: string]: Arguments };
}

/** One check, or several by the names under which they are reported. Checks are pure and synchronous. */
export type Checks<Subject extends readonly unknown[]> =
  | ((...subject: Subject) => Holds | ReturnType<() => void>)
  | { readonly [name: string]: (...subject: Subject) => Holds | ReturnType<() => void> };

/** A result as the history holds it. */
type Recorded<Result> = undefined extends Result
  ? Exclude<Result, undefined | ReturnType<() => void>> | null
  : Result;

/** An operation that changes nothing. */
export interface ReadDefinition<Client, A, Result, State = unknown, Session = unknown> {
  /** How the arguments are drawn; without it they are null. */
  readonly args?: A;
  /** How often the operation is chosen, relative to the others; 1 by default. */
  readonly weight?: number;
  /**
   * Makes one attempt, and returns data, which may hold Dates, bigints, Maps, Sets and bytes. A failed assertion is a
   * violation. A `TypeError` or `ReferenceError` ends the run as a usage error.
   */
  readonly run: (
    context: OperationContext<Client, State, Session>,
    args: Drawn<A>,
  ) => Result | PromiseLike<Result>;
  /** A check that must hold for every successful response. */
  readonly invariant?: Checks<[result: Recorded<Result>, args: Drawn<A>]>;
}

/** An operation that may change the system's state. */
export interface WriteDefinition<Client, A, Result, State = unknown, Session = unknown>
  extends ReadDefinition<Client, A, Result, State, Session> {
  /**
   * How often the operation is sent again, after a pause, with the same arguments and to any node, while its outcome is unknown. The
   * history shows each attempt; checks count them as one operation. It needs a unique argument, such as `uniqueId`.
   */
  readonly retries?: number;
}

/** What `read` and `write` return. */
export interface DefinedOperation<Args = unknown, Result = unknown> {
  readonly kind: "read" | "write";
  readonly definition: unknown;
  /** Carries types for the compiler, and is never set. */
  readonly types?: { readonly args: Args; readonly result: Result };
}

/** The functions with which a workload's `operations` are made. */
export interface OperationBuilders<Client, State = unknown, Session = unknown> {
  /** Defines an operation that changes nothing, so any error counts as `fail`. */
  read<const A extends Arguments = null, Result = unknown>(
    definition: ReadDefinition<Client, A, Result, State, Session>,
  ): DefinedOperation<Drawn<A>, Recorded<Result>>;
  /**
   * Defines an operation that may change something. After an error its outcome is unknown, unless the error is a
   * {@link DefiniteError}, or an {@link HttpError} or {@link KvError} which proves that the operation had no effect.
   */
  write<const A extends Arguments = null, Result = unknown>(
    definition: WriteDefinition<Client, A, Result, State, Session>,
  ): DefinedOperation<Drawn<A>, Recorded<Result>>;
}

export type DefinedOperations = { readonly [name: string]: DefinedOperation };

type ArgsOf<O extends DefinedOperation> = NonNullable<O["types"]>["args"];
type ResultOf<O extends DefinedOperation> = NonNullable<O["types"]>["result"];

/** The {@link Outcomes} of a run's operations, by the operations' names. */
export type OutcomesByName<Operations extends DefinedOperations> = {
  readonly [Name in keyof Operations]: Outcomes<ArgsOf<Operations[Name]>, ResultOf<Operations[Name]>>;
};

/**
 * A check of the state in which the system settles, after the last operation and with all faults healed.
 *
 * @example
 * defineWorkload({
 *   name: "count",
 *   operations: ({ write }) => ({ add: write({ run: ({ http }) => http.post("/add") }) }),
 *   final: {
 *     read: ({ http }) => http.get<number>("/count"),
 *     check: (count, { add }) => count >= add.acknowledged.length && count <= add.possible.length,
 *   },
 * });
 */
export interface FinalDefinition<
  Client,
  Operations extends DefinedOperations,
  State,
  SetupState = unknown,
  Session = unknown,
> {
  /**
   * Reads the state. It is called repeatedly, until the checks hold or the state has stopped changing, so leave
   * timestamps out of it.
   */
  readonly read: (context: OperationContext<Client, SetupState, Session>) => State | PromiseLike<State>;
  /** Gets the state and the outcomes of all operations. */
  readonly check: Checks<[state: State, operations: OutcomesByName<Operations>]>;
  /** How long a wrong state must stay unchanged to be a violation; 30,000 by default. */
  readonly withinMs?: number;
  /** How long the checks must go on holding, so that a late duplicate is seen; 1,000 by default. */
  readonly stableMs?: number;
}

/**
 * A sequential specification: what the operations would do one at a time. The history must be linearizable with respect
 * to it.
 *
 * @example
 * defineWorkload({
 *   name: "accounts",
 *   operations: ({ read, write }) => ({
 *     deposit: write({ args: { amount: [1, 5] }, run: ({ http }, args) => http.post("/deposit", args) }),
 *     balance: read({ run: ({ http }) => http.get<number>("/balance") }),
 *   }),
 *   model: {
 *     init: 0,
 *     step: {
 *       deposit: (balance, { amount }) => ({ state: balance + amount }),
 *       balance: (balance) => ({ result: balance }),
 *     },
 *   },
 * });
 */
export interface ModelDefinition<Operations extends DefinedOperations, State> {
  /** The state at the start: data, which may hold Maps and Sets. */
  readonly init: State;
  /** The argument that names an object. Each object then has a state of its own, and is checked on its own. */
  readonly key?: string;
  /**
   * A function for every write, and for each read that is to be checked. It returns the next `state` if that changes,
   * and the expected `result` if that is to be compared. If several outcomes are right, it returns a list of them, and
   * an empty list means that the operation is impossible. Its third parameter is the operation's real result, which is
   * undefined if the outcome is unknown, and null if the operation returned nothing.
   */
  readonly step: {
    readonly [Name in keyof Operations]?: (
      state: NoInfer<State>,
      args: ArgsOf<Operations[Name]>,
      result?: ResultOf<Operations[Name]>,
    ) =>
      | { readonly state?: NoInfer<State>; readonly result?: ResultOf<Operations[Name]> }
      | readonly { readonly state?: NoInfer<State>; readonly result?: ResultOf<Operations[Name]> }[];
  };
}

/** The argument of {@link defineWorkload}. */
export interface WorkloadDefinition<
  Client = undefined,
  Operations extends DefinedOperations = DefinedOperations,
  FinalState = unknown,
  ModelState = unknown,
  State = unknown,
  Session = unknown,
> {
  /** The name for `--workload`, of letters, digits and dashes. */
  readonly name: string;
  /** One sentence for `faultline list workloads`. */
  readonly summary?: string;
  /** The service whose nodes `http` talks to; by default the system's `entry`. */
  readonly service?: string;
  /**
   * Opens a client other than `http`, which operations get as `client`. It is closed, by its `close()` or `end()`,
   * after an unknown outcome and at the end. Turn off its retries.
   */
  readonly connect?: (context: HttpContext) => Client | PromiseLike<Client>;
  /**
   * Runs before the first operation of each run, and again if it fails. It meets no fault, and each request may take a
   * minute. Operations get its result as `state`.
   */
  readonly setup?: (context: SetupContext<Client>) => State | PromiseLike<State>;
  /**
   * Logs a user in, after `setup` and whenever the session is lost. `http` then sends the cookies, and what this
   * returns: `{ headers }`, or as a bearer token a string or a field `token`, `accessToken`, `access_token` or `jwt`.
   */
  readonly login?: (context: OperationContext<undefined, State, undefined>) => Session | PromiseLike<Session>;
  /**
   * Whether a response says that the session is lost. By default these do: 401, a redirect to a login page, and
   * GraphQL's `UNAUTHENTICATED`.
   */
  readonly loggedOut?: (response: HttpResponse) => boolean;
  /** How many users there are; 1 by default. With more, each operation has the argument `user`. */
  readonly users?: number;
  /**
   * The largest body of a response of `http`, and the largest result of an operation; 16 MiB by default. A larger one
   * ends the run as a usage error.
   */
  readonly maxReplyBytes?: number;
  /** Adds the operations of an OpenAPI document. A string is its file. */
  readonly openapi?: string | URL | OpenApiDefinition;
  /** The operations by name, each made with `read` or `write`. It is called anew for each run. */
  readonly operations?: (builders: OperationBuilders<Client, State, Session>) => Operations;
  /** A check of the state after the last operation. */
  readonly final?: FinalDefinition<Client, NoInfer<Operations>, FinalState, State, Session>;
  /** The differences that `faultline explore` accepts. `varying` and `staleMs` also hold where replicas are compared. */
  readonly intended?: Intended;
  /**
   * If true, a run with faults ends with two comparisons. The responses of the replicas that went through the faults
   * are compared with those of a newly started replica. The keys of each store are compared with the keys after a run
   * without faults. Both comparisons need the simulator or the backend `processes`. The default is true if the workload
   * declares no property, and a service can list its keys with `admin.keys`, as `etcd()` can.
   *
   * If false, the results of `final.read` are not compared between the nodes of a store either.
   */
  readonly compareEndState?: boolean;
  /**
   * If true, a run with faults cannot pass until the workload has an operation that writes: its verdict is "unknown"
   * instead of "valid". `faultline init` sets this field if it finds no write in your application. The field has no
   * effect with `openapi`.
   */
  readonly needsWrites?: boolean;
  /** A sequential specification of the operations. */
  readonly model?: ModelDefinition<NoInfer<Operations>, ModelState>;
}
