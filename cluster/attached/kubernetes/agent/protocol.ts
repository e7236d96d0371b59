/** What the tester and the agent agree on. */
import type { Json, Nanos } from "../../../../core/history/op.ts";

/** The annotation of a pod in which an agent may have faults in force. It outlasts an agent that is killed. */
export const IN_REACH = "faultline.test/may-have-faults";

/** One life of a pod. The agent touches only processes whose cgroup has its `uid`. */
export interface PodId {
  readonly name: string;
  readonly uid: string;
}

export interface RunningPod extends PodId {
  /** The id of the store's container. */
  readonly container: string;
}

/** What one partition drops in one pod. */
export interface Rule {
  readonly id: number;
  /** Nothing arrives from these addresses. */
  readonly from: readonly string[];
  /** No TCP leaves for these addresses. The reply to a Service's address has another sender, so its receiver cannot tell. */
  readonly to: readonly string[];
  /**
   * True while the rules of the other pods lack this pod's address. Any address, such as a Service's, may lead to them, so
   * the pod opens no connection and sends no datagram meanwhile, except to itself and for DNS.
   */
  readonly isUnknownToPeers: boolean;
}

/** How many packets each rule has dropped, by `id`. */
export type Drops = { readonly [id: number]: number };

export interface Filtered {
  /** The counts of the rules before. */
  readonly drops: Drops;
  /** True if the pod was unknown to its peers, and may have used its network before it had rules. */
  readonly isLate: boolean;
}

export type ClockMethod = "jump" | "drift" | "reset" | "offset";

export interface AgentCalls {
  /**
   * Checks that the agent can act on these pods, heals what a killed agent has left in them, and annotates them. Returns
   * whether it can move clocks.
   */
  open(namespace: string, finalizer: string, pods: readonly RunningPod[]): Promise<boolean>;
  /** The pod of this name has been replaced. */
  follow(pod: PodId): void;
  /** Deletes the pod, and keeps its replacement away until `release`. It kills the given container, which has to be paused. */
  takeDown(pod: PodId, container: string | null): Promise<Json>;
  release(name: string): Promise<void>;
  pause(pod: PodId, container: string): Promise<Json>;
  resume(name: string): Promise<Json>;
  /** Replaces the pod's rules, or sets them as soon as it has a network. */
  filter(pod: PodId, rules: readonly Rule[]): Promise<Filtered>;
  clock(method: ClockMethod, pod: PodId, value: Nanos): Promise<Json>;
  /** Heals everything for good, and then removes its annotations. Returns what it could not heal. */
  close(): Promise<readonly string[]>;
}

/** The strategic merge patch that removes a finalizer. */
export function withoutFinalizer(finalizer: string): object {
  return { metadata: { "$deleteFromPrimitiveList/finalizers": [finalizer] } };
}
