/** A workload: what clients do, and which guarantee is checked. */

import type { Anomaly, Checker } from "./checker.ts";
import type { Client } from "./client.ts";
import type { OpGenerator } from "./generator/generator.ts";
import type { History, Operation } from "./history/history.ts";
import type { Call, Json, Nanos, NodeId, Outcome, Process, Signature } from "./history/op.ts";
import type { Intended } from "./plan/case.ts";
import type { ServiceNodes } from "./plan/services.ts";
import type { ScriptedCall } from "./plan.ts";
import type { Random } from "./runtime/random.ts";
import type { Runtime } from "./runtime/runtime.ts";
import type { Omissions } from "./scope.ts";
import type { Functions } from "./script/functions.ts";
import type { ClientContext } from "./system.ts";

/** What a {@link WorkloadFactory} knows of the run. */
export interface WorkloadOptions {
  readonly nodes: readonly NodeId[];
  /** Number of client threads. */
  readonly concurrency: number;
  /** How long a client waits for a response before the outcome counts as unknown. */
  readonly timeout: Nanos;
  /** The longest round trip between the plan's regions, plus the part of its network's round trip beyond 100 ms. */
  readonly roundTrip?: Nanos;
  /** Whether others may use the system during the run, as on an attached cluster. The history lacks their writes. */
  readonly isShared?: boolean;
  /**
   * Whether a script makes all calls of the load.
   *
   * @hidden
   */
  readonly isScripted?: boolean;
  /**
   * Whether that script is one by roles.
   *
   * @hidden
   */
  readonly isScriptedByRoles?: boolean;
  /**
   * Whether the nodes are the replicas of one of the system's services, and not the nodes of a store.
   *
   * @hidden
   */
  readonly hasServices?: boolean;
  /**
   * The system's services. They are missing if a history is checked without its system.
   *
   * @hidden
   */
  readonly services?: readonly ServiceNodes[] | undefined;
  /**
   * How many revisions the plan's initial data takes in a store with etcd's API.
   *
   * @hidden
   */
  readonly initialRevisions?: number;
  /**
   * Whether the clients behave like those of an application: they leave a node that has failed, and go on with their
   * leases and watches at another node.
   *
   * @hidden
   */
  readonly clientsMove?: boolean;
  /** Randomness for draws that are made once per run. A generator takes its own from its context. */
  readonly random: Random;
  /** The plan's `workloadOptions`, for the workload to validate. */
  readonly options: { readonly [name: string]: Json };
}

/** The generators, client and checkers of one run. `Api` is the connection to one node, such as {@link KvApi}. */
export interface Workload<S extends Signature, Api> {
  readonly name: string;
  /** Declares its functions, so that a script with a wrong call is refused before the run. */
  readonly functions?: () => Functions<S>;
  /** Generates the load. It may be endless, since the runner adds the rate and the time limit. */
  readonly generator: OpGenerator<S>;
  /**
   * Runs as soon as the load has ended. It gives up what would block a readiness probe, such as an open transaction.
   *
   * @hidden
   */
  readonly release?: OpGenerator<S>;
  /**
   * Runs after the load has ended and its faults are healed, before recovery is probed with writes. It checks what has
   * to happen without new traffic.
   */
  readonly quiet?: OpGenerator<S>;
  /** Generates the final reads, after the last fault is healed and the cluster has recovered. */
  readonly final?: OpGenerator<S>;
  /**
   * Further final reads, which follow from the history. They run after `final`, in every round. It is called with
   * `pass` 0, 1, … until it returns undefined.
   */
  readBack?(history: History<S>, pass: number): OpGenerator<S> | undefined;
  /** Whether more load may follow `quiet` and `final`, as it does in a plan with `roundsPerBoot`. */
  readonly isResumable?: boolean;
  /**
   * Whether its clients only read a mock's record of the system, so that their requests measure no outage.
   *
   * @hidden
   */
  readonly onlyObserves?: boolean;
  /**
   * Whether a node may serve reads from an old state, as it does while there is no leader.
   *
   * @hidden
   */
  readonly allowsStaleReads?: boolean;
  /**
   * Whether the store is declared to let its replicas differ for a while, so that every node may accept writes.
   *
   * @hidden
   */
  readonly converges?: boolean;
  /**
   * Whether `readBack` compares the nodes until they agree. Each of its passes then reaches every node.
   *
   * @hidden
   */
  readonly comparesNodes?: boolean;
  /**
   * Whether a new client can continue the work of another, since clients hold no session, lock or watch.
   *
   * @hidden
   */
  readonly hasStatelessClients?: boolean;
  /**
   * Whether `final` makes the same read on each thread, so that a few threads on each node show as much as all threads.
   *
   * @hidden
   */
  readonly hasEqualFinalReads?: boolean;
  /**
   * How long `final` waits for a state that does not change. The limit on the length of the run grows with it.
   *
   * @hidden
   */
  readonly settlesWithin?: Nanos;
  /**
   * For a queue: if its programs have a timer or a lease that is longer than this, a missing effect is waited for until a
   * quarter of an hour has passed.
   *
   * @hidden
   */
  readonly redeliversAfter?: Nanos;
  /**
   * The operations that every node must serve after the final reads. A workload that sets this also gets the checker
   * `errors`, and its `final` runs again for the nodes that had no client thread. A run that measures outages sends the
   * first write and the first read of this list throughout its load.
   */
  readonly probes?: () => readonly Probe[];
  /**
   * Probes for the functions that `probes` lacks, because they need other calls around them or are optional. After faults,
   * each function that has succeeded in the run is probed.
   *
   * @hidden
   */
  readonly sessionProbes?: readonly SessionProbe[];
  /**
   * A read and a write with which a script tests its conditions, if the workload has no `probes`.
   *
   * @hidden
   */
  readonly singleCalls?: readonly Probe[];
  /**
   * What a run that measures outages sends, in place of `probes` and `singleCalls`.
   *
   * @hidden
   */
  readonly prober?: ProberCalls<Api>;
  /**
   * The functions that take as long as the workload or another client decides, as a watch or the wait for a lock does.
   * Latencies and throughputs count the calls of all other functions.
   */
  readonly waits?: readonly string[];
  /** By function, a limit that replaces the plan's `timeout` where that is shorter. */
  readonly timeouts?: { readonly [f: string]: Nanos };
  readonly checkers: readonly Checker<S>[];
  /** Opens a client for one process. `api` talks to exactly one node. */
  open(api: Api, process: Process, runtime: Runtime): Client<S>;
  /** Runs before the first operation, against any node. It is retried if it rejects, so it must be idempotent. */
  setup?(api: Api): Promise<void>;
  /** Runs before the cluster boots. Unlike `setup`, it may read files and load modules. */
  prepare?(): Promise<void>;
  /** Lists the operations of the load. The list is complete once `prepare` and `setup` have run. */
  operations?(): readonly ListedOperation[];
  /** How its cases are compared with serial runs. Without it, only its checkers decide. Complete after `setup`. */
  exploring?(): {
    /** The functions without an argument that read the settled state, besides the operations. */
    readonly reads: readonly string[];
    readonly intended: Intended;
  };
  /**
   * Whether its replicas and stores are compared at the end of a run; undefined leaves that to the system.
   *
   * @hidden
   */
  readonly comparesEndState?: boolean | undefined;
  /**
   * Whether it only reads although it should write, so that a pass under faults would say nothing.
   *
   * @hidden
   */
  readonly lacksWrites?: boolean | undefined;
  /**
   * Returns true if the operation `f` was generated, for example from an OpenAPI document. A run can be valid although
   * some generated operations never succeed, as long as at least half of them do.
   */
  isGenerated?(f: string): boolean;
  /** What the workload leaves out, for the scope of the verdict. It is called when the run has ended. */
  omissions?(): Omissions;
  /**
   * Sentences that go with the verdict, such as a guess about the client that it rests on.
   *
   * @hidden
   */
  remarks?(history: History<S>): readonly string[];
  /**
   * Whether its results have nearly used up their share of the heap, so that the load must end.
   *
   * @hidden
   */
  isFull?(): boolean;
}

/** Makes the reads of each pass, counted from 0. Undefined ends them. */
export type ReadBack<S extends Signature> = NonNullable<Workload<S, unknown>["readBack"]>;

/** What the author of a script needs to know of an operation. */
export interface ListedOperation {
  readonly f: string;
  readonly isRead: boolean;
  /** How often a client sends it again while its outcome is unknown. */
  readonly retries?: number;
  /** The operations whose results it takes, once for each call that must succeed before it. They form no cycle. */
  readonly needs: readonly string[];
  /**
   * Draws an argument, which refers to the first calls of `needs` in the run. If there is a `choose`, it picks from each
   * list of values, so that exploring can try them all. `usual` is the value that is most likely to be accepted.
   */
  draw(
    serial: number,
    random: Random,
    choose?: <Value extends Json>(list: string, values: readonly Value[], usual?: Value) => Value,
  ): Json;
}

export type Choose = NonNullable<Parameters<ListedOperation["draw"]>[2]>;

/** An operation with which the runner tests that a node has recovered. */
export interface Probe {
  readonly f: string;
  /** Whether the operation changes nothing. */
  readonly isRead: boolean;
  /** Whether the history keeps its results, for checks of single responses. */
  readonly isChecked?: boolean;
  /** How long it may go on failing, if that is longer than the backend's bound on a recovery. */
  readonly within?: Nanos;
  /**
   * For a write before the final reads: a key that the load does not use.
   *
   * @hidden
   */
  readonly spareKey?: string;
  /**
   * Whether it would replace what the final reads look for.
   *
   * @hidden
   */
  readonly overwrites?: boolean;
  /**
   * Whether it is a write that no state gives a reason to refuse. Lasting failures are then an outage, whatever their error.
   *
   * @hidden
   */
  readonly isUnconditional?: boolean;
  /** Draws the argument, which is otherwise null. `serial` is above the number of operations so far. */
  draw?(serial: number, random: Random): { readonly value: Json; readonly key?: string };
}

/**
 * The calls of the prober.
 *
 * @hidden
 */
export interface ProberCalls<Api> {
  readonly probes: readonly Probe[];
  /** Opens a client of the prober's own. Its calls change nothing that a checker sees, so they stay out of the history. */
  open?(api: Api): Client<Signature>;
}

/**
 * Tests that a function works again, with several calls of one client.
 *
 * @hidden
 */
export interface SessionProbe extends Pick<Probe, "f" | "isRead"> {
  /**
   * Resolves to the outcome of `f`, or to undefined if the calls before it gave no opportunity. `serial` returns a new
   * number each time, as for a {@link Probe}.
   */
  play(send: (call: Call) => Promise<Outcome>, serial: () => number): Promise<Outcome | undefined>;
  /** Whether a success of `f` in the history shows that its node served; by default every success does. */
  showsService?(operation: Operation): boolean;
}

/** A workload as a system or a config lists it. It creates a {@link Workload} for each run. */
export interface WorkloadFactory<Api> extends ShrinkHints {
  readonly name: string;
  /** One sentence for `faultline list workloads`. */
  readonly summary: string;
  /**
   * The kind of the system's `clients` that it needs, such as "register"; "etcd" by default. If several workloads share
   * a name, a system gets the first whose client it has.
   */
  readonly client?: string;
  /**
   * Makes the `api` for `open` and `setup`, for a workload that needs none of the system's `clients`. If the system has
   * etcd's API, `openEtcd` opens a client of that API.
   */
  connect?(context: ClientContext, openEtcd?: (context: ClientContext) => unknown): unknown;
  /** In a system of services, the one that its clients connect to; by default the system's `entry`. */
  readonly service?: string | undefined;
  /**
   * Runs an operation without effects and closes `api`. It is the readiness probe of a system that has none of its own.
   */
  probe?(api: Api): Promise<unknown>;
  /**
   * Whether its clients of etcd's API hold leases or watches, which they can take to another member.
   *
   * @hidden
   */
  readonly hasSessions?: boolean;
  readonly swarm?: WorkloadSwarm;
  create(options: WorkloadOptions): Workload<Signature, Api>;
}

/** What a hunt may draw for a workload. */
export interface WorkloadSwarm {
  /**
   * The values to draw for each option, including the default. A value that is listed twice is drawn twice as often. A
   * correct system must pass with every combination that `create` accepts. If `create` throws UsageError, the hunt
   * draws again.
   */
  readonly options?: { readonly [name: string]: readonly Json[] };
  /**
   * Sets of options, of which each dense run of a store takes at most one. They must suit every client.
   *
   * @hidden
   */
  readonly mixes?: readonly { readonly [name: string]: Json }[];
  /**
   * The workload's share of the first trials, relative to others; 1 by default. With 0 it runs only when it is named.
   */
  readonly weight?: number;
  /** Replaces `weight` in hunts on real nodes. */
  readonly realWeight?: number;
  /**
   * The fewest nodes on which the workload can reach a verdict. A hunt draws a smaller cluster only if it has no choice.
   *
   * @hidden
   */
  readonly leastNodes?: number;
}

/** Tells the shrinker how a workload's operations get simpler. Without hints, it only removes whole operations. */
export interface ShrinkHints {
  /**
   * Returns simpler values for a call; see {@link simplifier}. A correct system must pass with each, and repeated
   * simplification must never return to an earlier value.
   */
  readonly simpler?: Simplifier;
  /**
   * Returns calls of other functions that may replace a call, the simplest first, such as a read for a compare-and-set.
   * Repeated replacement must never return to an earlier call.
   */
  readonly standIns?: (call: Pick<Call, "f" | "value">) => readonly Call[];
  /** Options with which the fewest operations reach interesting states, such as pages of one key. */
  readonly narrow?: WorkloadOptions["options"];
  /**
   * The names of fields, at any depth, and of functions whose value is a revision. The shrinker decrements it when it
   * removes an earlier write.
   */
  readonly revisions?: readonly string[];
  /**
   * For operations that name something which the system drew at random: given a history, this returns for each
   * operation a value that does the same with any seed, and whichever other operations are removed.
   */
  readonly portable?: (history: History) => (operation: Operation) => Json;
  /** Proposes runs that distinguish the possible causes of a shrunk run. Reports show their results. */
  readonly experiments?: Experimenter;
}

/** Proposes experiments, given `calls` that show `anomaly` when they run one after another without any fault. */
export type Experimenter = (calls: Experiment["calls"], anomaly: Anomaly) => readonly Experiment[];

/** A variation of a shrunk run, whose result narrows down the cause. */
export interface Experiment {
  /** What differs, as words that follow "a run": "with one more put before the last range". */
  readonly change: string;
  /** What a pass and a failure each imply, as words that follow "so": "the version is not what is compared". */
  readonly means?: { readonly passing: string; readonly failing: string };
  /** The calls, which run one after another. A correct system must pass them. */
  readonly calls: readonly Omit<ScriptedCall, "at">[];
}

/** A simpler value for a call. */
export interface Simpler<Value = Json> {
  readonly value: Value;
  /**
   * What was simplified, as words that follow "if the operation is made" in a report: "without a filter". Omit it if a
   * run may pass with this value only because it no longer observes the bug.
   */
  readonly change?: string | undefined;
}

export type Simplifier = (call: { readonly f: string; readonly value: Json }) => readonly Simpler[];

/**
 * Makes the `simpler` of {@link ShrinkHints} from one function for each kind of operation.
 *
 * @example
 * type Counter = { add: { in: number; out: null } };
 * const simpler = simplifier<Counter>({ add: (amount) => (amount > 1 ? [{ value: 1 }] : []) });
 */
export function simplifier<S extends Signature>(
  functions: { readonly [F in keyof S]?: (value: S[F]["in"]) => readonly Simpler<S[F]["in"]>[] },
): Simplifier {
  return ({ f, value }) => (value === null ? [] : (functions[f]?.(value) ?? []));
}

/**
 * Erases a workload's {@link Signature}, as `create` of a {@link WorkloadFactory} requires. That is safe, because a
 * workload only gets the calls of its own generator.
 *
 * @example
 * declare const counter: Workload<{ add: { in: number; out: null } }, unknown>;
 * const factory: WorkloadFactory<unknown> = { name: "adds", summary: "Adds.", create: () => untyped(counter) };
 */
export function untyped<S extends Signature, Api>(workload: Workload<S, Api>): Workload<Signature, Api> {
  return workload as unknown as Workload<Signature, Api>;
}

/** The register that the runner writes, to test whether a store serves. No load reaches it. */
export const SPARE_KEY = "r999999999";
