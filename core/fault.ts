/**
 * A fault: a kind of damage, with its schedule, its heal and its colour in the plots.
 *
 * The nemesis is one process of the history. Its calls are `start-NAME` and `heal-NAME`; what lies between is a
 * span. A completion carries evidence that the fault took effect; a fault without any makes the run vacuous.
 */
import type { Ability, Cluster, Events } from "./cluster.ts";
import type { OpGenerator } from "./generator/generator.ts";
import type { Json, Nanos, NodeId, Signature } from "./history/op.ts";
import type { Random } from "./runtime/random.ts";
import type { Runtime } from "./runtime/runtime.ts";
import type { ServiceNodes } from "./services.ts";

/** `in` says what to do in terms that do not depend on the run ("isolate the leader"), `out` what was done to whom. */
export type FaultSignature = Signature;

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
}

export interface FaultOptions {
  readonly nodes: readonly NodeId[];
  /** Each is a target. Left out for a system that names no services. */
  readonly services?: readonly ServiceNodes[] | undefined;
  /** The regions that have nodes, if the plan has any: each is a target. */
  readonly regions?: readonly string[] | undefined;
  /** Mean time between the starts of two such faults. */
  readonly interval: Nanos;
  /** Mean time that such a fault stays in force, less than `interval`. */
  readonly span: Nanos;
  /** When the load begins and ends, in the time of the history. The fault has to start in between. */
  readonly load?: { readonly from: Nanos; readonly until: Nanos };
  /** This fault's own stream: what it draws does not depend on what else happens in the run. */
  readonly random: Random;
  /** Restricts the victims: "one", "minority", "majority", "leaders", "all", … ; undefined draws. */
  readonly target?: string;
  /** The backend reports the system calls of nodes, so a fault can wait for one. */
  readonly hasSystemCalls?: boolean;
}

export interface Fault {
  readonly name: string;
  /** One sentence for `faultline list faults`. */
  readonly summary: string;
  readonly needs: readonly Ability[];
  /** It cannot take effect in a smaller cluster. */
  readonly leastNodes: number;
  /** It destroys data that a disk had reported as durable, so a correct system may lose acknowledged writes. */
  readonly destructive?: boolean;
  /** If it waits for an event that a healthy cluster does not have: a fault that causes it. */
  readonly provokedBy?: string | undefined;
  /** The events of nodes that it waits for: a system has to report one of them. */
  readonly awaits?: readonly string[] | undefined;
  /** CSS colour of its spans. */
  readonly colour: string;
  /** Starts and heals, for as long as it is asked. */
  schedule(options: FaultOptions): OpGenerator<FaultSignature>;
  open(cluster: Cluster<unknown>, runtime: Runtime, calls?: Calls): Injector;
}

/** A start of a fault has failed, and left nothing in force. It does not count as an injection. */
export class NotInjectedError extends Error {}

export interface Injector {
  /** Performs `start-NAME`, or another function of the fault; resolves to evidence. */
  invoke(f: string, value: Json): Promise<Json>;
  /** Undoes everything still in force; safe to call at any time, any number of times. */
  heal(): Promise<Json>;
  /** The fault's hits: how often it has taken effect so far. 0 after a run makes the run vacuous. */
  bites(): number;
  /** How many of its starts waited for a moment that never came: they prove nothing, and are no sign that it is blunt. */
  idle(): number;
}
