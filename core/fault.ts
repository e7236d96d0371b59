/**
 * A fault: a kind of damage, with its schedule, its heal and its colour in the plots.
 *
 * The nemesis is one process of the history. Its calls are `start-NAME` and `heal-NAME`; what lies between is a
 * span. A completion carries evidence that the fault took effect; a fault without any makes the run vacuous.
 */
import type { Ability, Cluster, Events } from "./cluster.ts";
import type { OpGenerator } from "./generator/generator.ts";
import type { FaultEffect } from "./history/declared.ts";
import type { Json, Nanos, NodeId, Op, Signature } from "./history/op.ts";
import type { ProbeRecord } from "./history/probe-records.ts";
import type { ServiceNodes } from "./plan/services.ts";
import type { Random } from "./runtime/random.ts";
import type { Runtime } from "./runtime/runtime.ts";

/** `in` says what to do in terms that do not depend on the run ("isolate the leader"), `out` what was done to whom. */
type FaultSignature = Signature;

/** An event of a node that the start of a fault waits for. It is given as `after` in the start's value. */
export interface Moment {
  /** As in the trace of a run: "become-leader", "snapshot-sent", …; or of a client: "call-begun", "call-acknowledged". */
  readonly event: string;
  /** The function of the client's call; any if left out. */
  readonly f?: string;
  /** The node that reports the event; any if left out. */
  readonly node?: NodeId;
}

export const CALL_BEGUN = "call-begun";
export const CALL_ACKNOWLEDGED = "call-acknowledged";

/** The calls of clients, as events at the node that each was sent to. Their `detail` names the function, `f`. */
export interface Calls extends Events {
  /** For each function, the latency of its last acknowledged call. */
  readonly latencies: ReadonlyMap<string, Nanos>;
  /**
   * The events of the history so far.
   *
   * @hidden
   */
  readonly history?: readonly Op[];
  /**
   * The probes so far, if the run has any.
   *
   * @hidden
   */
  readonly probes?: readonly ProbeRecord[] | undefined;
  /**
   * True from the end of a random load until the next one begins.
   *
   * @hidden
   */
  readonly isLoadOver?: boolean;
}

/** What a fault's schedule knows of the run. */
export interface FaultOptions {
  readonly nodes: readonly NodeId[];
  /** The system's services, each of which is a target; undefined for a system that names none. */
  readonly services?: readonly ServiceNodes[] | undefined;
  /** The regions that have nodes, if the plan has any: each is a target. */
  readonly regions?: readonly string[] | undefined;
  /** Mean time between the starts of two such faults. */
  readonly interval: Nanos;
  /** Mean time that such a fault stays active, less than `interval`. */
  readonly span: Nanos;
  /** The least time that such a fault stays active, if the plan sets one. */
  readonly leastSpan?: Nanos;
  /** The most time that such a fault stays active, if the plan sets one. */
  readonly mostSpan?: Nanos;
  /** When the load begins and ends, in the time of the history. The fault has to start in between. */
  readonly load?: {
    readonly from: Nanos;
    readonly until: Nanos;
    readonly round?: number;
    /** True if the load goes on for a while unless the fault has taken effect. */
    readonly hasOvertime?: boolean;
  };
  /** The fault's own random stream, so its draws do not depend on what else happens in the run. */
  readonly random: Random;
  /**
   * Restricts which nodes are hit: "one", "minority", "majority", "leaders", "all", … If it is undefined, the fault
   * draws a target.
   */
  readonly target?: string;
  /** True if the backend reports the system calls of nodes, so a fault can wait for one. */
  readonly hasSystemCalls?: boolean;
  /** True if the plan has the fault `power`, so that another fault may cut the power too. */
  readonly allowsPowerLoss?: boolean;
}

export type { FaultEffect };

/** The effect that the fault of this name declares, if it is among `faults`. */
export function effectOf(
  name: string,
  faults: readonly Pick<Fault, "name" | "effect">[],
): FaultEffect | undefined {
  return faults.find((fault) => fault.name === name)?.effect;
}

/** Whether a fault with this effect is aimed by the `shape` of a partition, and not by a `target`. */
export function takesShape(effect: FaultEffect | undefined): boolean {
  return effect === "cut" || effect === "flapping";
}

/** Whether the victims of a fault with this effect do nothing until it is healed. */
export function haltsNodes(effect: FaultEffect | undefined): boolean {
  return effect === "down" || effect === "paused";
}

/** Whether a fault with this effect stops or cuts off whole nodes, so that the other nodes can go on without them. */
export function takesNodesOut(effect: FaultEffect | undefined): boolean {
  return haltsNodes(effect) || effect === "cut";
}

export function isPowerLoss({ effect, needs }: Pick<Fault, "effect" | "needs">): boolean {
  return effect === "down" && needs.includes("power");
}

/** A kind of fault. {@link spanFault} makes most of them. */
export interface Fault {
  readonly name: string;
  /** One sentence for `faultline list faults`. */
  readonly summary: string;
  readonly needs: readonly Ability[];
  /** The fewest nodes with which the fault can take effect. */
  readonly leastNodes: number;
  /**
   * True if the fault destroys data that a disk had reported as durable, so a correct system may lose acknowledged
   * writes.
   */
  readonly destructive?: boolean;
  /**
   * True for a built-in fault that is injected only where it is named, and that gives way to a user's fault of its name.
   *
   * @hidden
   */
  readonly isOptIn?: boolean;
  /**
   * True if only the fault's own heal says whether an injection took effect, so the recovery begins with that heal.
   *
   * @hidden
   */
  readonly isConfirmedAtHeal?: boolean;
  /**
   * True if that heal may need probes in order to see the effect, so a run with this fault sends them.
   *
   * @hidden
   */
  readonly isConfirmedByProbes?: boolean;
  /**
   * What the fault does, and nothing else. A majority must go on serving only beside faults that are `"down"`, `"paused"`
   * or `"cut"`. Callers get time to end their backoff after a long fault, unless it is `"degraded"`. So a fault that
   * declares nothing is taken for one that may stop the whole system.
   */
  readonly effect?: FaultEffect | undefined;
  /**
   * True if the fault lets its victims shut down. It then counts as in force from its start, because a node may turn
   * clients away long before its process ends.
   */
  readonly isGraceful?: boolean | undefined;
  /**
   * True if the fault may compact the store although it does not need the ability `admin`.
   *
   * @hidden
   */
  readonly compacts?: boolean;
  /**
   * The name of another fault that causes the event which this fault waits for. For example, `transfer` causes an
   * election, which a healthy cluster would not hold. A hunt that chooses this fault adds the other fault too, if that
   * fault is available.
   */
  readonly provokedBy?: string | undefined;
  /** The events that the fault waits for. A system has to report one of them. */
  readonly awaits?: readonly string[] | undefined;
  /** The CSS colour of its spans in reports. */
  readonly colour: string;
  /** Returns an endless generator of the fault's starts and heals. */
  schedule(options: FaultOptions): OpGenerator<FaultSignature>;
  open(cluster: Cluster<unknown>, runtime: Runtime, calls?: Calls): Injector;
}

/** A start of a fault has failed, and left nothing in force. It does not count as an injection. */
export class NotInjectedError extends Error {}

/** The background work of a fault has failed. Every heal of it fails with this error, so none is tried again. */
export class BrokenFaultError extends Error {}

/**
 * The injections of a fault with several stages that have not reached their last stage. A part of a rolling restart or
 * of an upgrade says nothing of the whole, so these injections do not count.
 *
 * @hidden
 */
export interface Unfinished {
  /** How many of the fault's hits are theirs. */
  readonly hits: number;
  /** How far the last of them came, such as "1 of 3 nodes restarted". */
  readonly progress: string;
  /** True if one start runs all the stages, and its heal cuts them off. */
  readonly isOneSpan?: boolean;
}

/** Injects one kind of fault into one cluster. */
export interface Injector {
  /** Performs `start-NAME`, or another function of the fault; resolves to evidence. */
  invoke(f: string, value: Json): Promise<Json>;
  /** Undoes everything still active; safe to call at any time, any number of times. */
  heal(): Promise<Json>;
  /** Runs once all faults are healed. Recovery is checked when it has resolved. */
  settle?(): Promise<void> | undefined;
  /** The fault's hits: how often it has taken effect so far. 0 after a run makes the run vacuous. */
  hits(): number;
  /**
   * Returns how many starts waited for an event that never occurred. They count neither as effective nor as
   * ineffective.
   */
  idle(): number;
  /**
   * Whether the active injection is known to have had no effect so far.
   *
   * @hidden
   */
  isIneffective?(): boolean;
  /**
   * Resolves once the effect of the latest injection is known. The recovery waits for that, since it cuts nodes off.
   *
   * @hidden
   */
  observed?(): Promise<unknown> | undefined;
  /**
   * Why the fault had no effect, if that showed only after its starts had completed.
   *
   * @hidden
   */
  lateError?(): string | undefined;
  /**
   * Undefined unless an injection has stages left, or had some left when it was healed.
   *
   * @hidden
   */
  unfinished?(): Unfinished | undefined;
}

/** The unfinished injections of several injectors or spans together. */
export function allUnfinished(parts: readonly (Unfinished | undefined)[]): Unfinished | undefined {
  const known = parts.filter((part) => part !== undefined);
  const last = known.at(-1);
  return last && { ...last, hits: known.reduce((sum, { hits }) => sum + hits, 0) };
}
