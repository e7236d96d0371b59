/** A workload: what clients do, and which guarantee is checked. */
import type { Anomaly, Checker } from "./checker.ts";
import type { Client } from "./client.ts";
import type { OpGenerator } from "./generator/generator.ts";
import type { History, Operation } from "./history/history.ts";
import type { Call, Json, Nanos, NodeId, Process, Signature } from "./history/op.ts";
import type { ScriptedCall } from "./plan.ts";
import type { Random } from "./runtime/random.ts";
import type { Runtime } from "./runtime/runtime.ts";
import type { ClientContext } from "./system.ts";

export interface WorkloadOptions {
  readonly nodes: readonly NodeId[];
  /** Number of client threads. */
  readonly concurrency: number;
  /** How long a client waits for a response before the outcome counts as unknown. */
  readonly timeout: Nanos;
  /** The longest round trip between the plan's regions, if it has any. */
  readonly roundTrip?: Nanos;
  /** For draws made once per run; the generator's own randomness comes from its context. */
  readonly random: Random;
  /** The plan's `workloadOptions`, for the workload to validate. */
  readonly options: { readonly [name: string]: Json };
}

/** `Api` is what a cluster gives for one node: for key-value stores with etcd's semantics, `KvApi` of workloads/etcd/api.ts. */
export interface Workload<S extends Signature, Api> {
  readonly name: string;
  /** Endless, or as long as it likes: the runner adds rate and time limits. */
  readonly generator: OpGenerator<S>;
  /**
   * Run once the load is over and its faults are healed, before recovery is probed with writes: for checks of what has
   * to happen without new traffic.
   */
  readonly quiet?: OpGenerator<S>;
  /** Run after the last fault is healed and the cluster has recovered: final reads. */
  readonly final?: OpGenerator<S>;
  readonly checkers: readonly Checker<S>[];
  /** A client for one process. `api` speaks to exactly one node, simulated or real. */
  open(api: Api, process: Process, runtime: Runtime): Client<S>;
  /**
   * Runs before the first operation, with an api to some node. It is tried again if it rejects, though what it asked
   * for may have been done: it must not do anything twice.
   */
  setup?(api: Api): Promise<void>;
}

/** What a registry holds. */
export interface WorkloadFactory<Api> extends ShrinkHints {
  readonly name: string;
  /** One sentence for `faultline list workloads`. */
  readonly summary: string;
  /**
   * Which of a system's `clients` it asks for: "register", "set", …; "etcd" if left out. Several workloads may share a
   * name: a system gets the first whose client it has.
   */
  readonly client?: string;
  /** Of a workload that opens its own client: makes what `open` and `setup` get, whatever `clients` the system has. */
  connect?(context: ClientContext): unknown;
  /** In a system of services, the one that its clients connect to; by default the system's `entry`. */
  readonly service?: string | undefined;
  /** An operation that leaves no trace: the readiness probe of a system that has none of its own. It closes `api`. */
  probe?(api: Api): Promise<unknown>;
  readonly swarm?: WorkloadSwarm;
  create(options: WorkloadOptions): Workload<Signature, Api>;
}

/** What a hunt may draw for a workload. */
export interface WorkloadSwarm {
  /**
   * Values by option, the default among them; one that is listed twice is drawn twice as often. A correct system must
   * pass with every combination that `create` accepts. If it throws UsageError, the hunt draws again.
   */
  readonly options?: { readonly [name: string]: readonly Json[] };
  /** Its share of the first trials, relative to other workloads: 1 by default, 0 to be run only when it is named. */
  readonly weight?: number;
  /** In place of `weight`, in hunts on real nodes. */
  readonly realWeight?: number;
}

/** What a workload knows of how its runs get smaller. Without it, whole operations are taken out, and no more. */
export interface ShrinkHints {
  /**
   * What a call's value can be with one thing less asked for. A correct system must pass with each, and no
   * value may come back by being made simpler again and again.
   */
  readonly simpler?: Simplifier;
  /**
   * Calls of other functions that may stand in for one, the plainest first: a read for a compare-and-set. None may come
   * back by standing in again and again.
   */
  readonly standIns?: (call: Pick<Call, "f" | "value">) => readonly Call[];
  /** Options with which it takes fewest operations until something happens, such as pages of one key. */
  readonly narrow?: WorkloadOptions["options"];
  /**
   * Fields of values, at any depth, that name a revision, and functions whose value is one: it counts one less when a
   * write before it is taken out.
   */
  readonly revisions?: readonly string[];
  /**
   * Given a history, the value with which each of its operations does the same whatever the seed, and whichever others
   * are left out: for those that name what the system had drawn at random.
   */
  readonly portable?: (history: History) => (operation: Operation) => Json;
  /** Other runs that tell apart the causes which fit a smallest one; reports say what came of each. */
  readonly experiments?: Experimenter;
}

/** `calls` show `anomaly` if they are made one after another, without any fault. */
export type Experimenter = (calls: Experiment["calls"], anomaly: Anomaly) => readonly Experiment[];

export interface Experiment {
  /** Continues "a run": "with one more put before the last range". */
  readonly change: string;
  /** What follows if it passes, and if it fails, continuing "so": "the version is not what is compared". */
  readonly means?: { readonly passing: string; readonly failing: string };
  /** They are made one after another. A correct system must pass. */
  readonly calls: readonly Omit<ScriptedCall, "at">[];
}

export interface Simpler<Value = Json> {
  readonly value: Value;
  /**
   * For reports, continuing "if the operation is made": "without a filter". Left out if a run may pass with this value
   * only because it no longer looks at what is wrong.
   */
  readonly change?: string | undefined;
}

export type Simplifier = (call: { readonly f: string; readonly value: Json }) => readonly Simpler[];

/** From one for each function whose values can be simpler. */
export function simplifier<S extends Signature>(
  functions: { readonly [F in keyof S]?: (value: S[F]["in"]) => readonly Simpler<S[F]["in"]>[] },
): Simplifier {
  return ({ f, value }) => (value === null ? [] : (functions[f]?.(value) ?? []));
}

/** Forgets what the functions of a workload take and give: the runner hands each only what its own generator made. */
export function untyped<S extends Signature, Api>(workload: Workload<S, Api>): Workload<Signature, Api> {
  return workload as unknown as Workload<Signature, Api>;
}
