/** What administration needs of a cluster of programs, real or simulated. */

import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import type { Regions } from "../../../core/plan/regions.ts";
import { nodesOf } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import { MILLISECOND, type Runtime } from "../../../core/runtime/runtime.ts";
import { optionsOf } from "../../../core/system.ts";
import type { DiskHealth } from "../../disk/health.ts";
import type { MemberSpec } from "../launch.ts";
import type { NodeContext, Peer, RealSystem } from "../program.ts";
import type { Service } from "../services.ts";
import type { LoggedEvents, Trace } from "./events.ts";

/** The evidence of a fault whose target is a node of the core. */
export const SPARED = "skipped: the node belongs to the quorum whose recovery is being tested";
export const FAILOVER_MS = 2_000;

export interface ManagedNode {
  readonly service: Service<RealSystem>;
  readonly member: {
    readonly state: "running" | "paused" | "dead";
    kill(): Promise<Json>;
    stop(): Promise<Json>;
  };
  /** How it starts next. */
  spec: MemberSpec;
  /** Whether its removal was requested, and so may happen or have happened. */
  leaving: boolean;
  /** Whether it was added after a removal that got no response. That removal may still take effect. */
  mayLeave?: boolean;
  /** Whether it was added as a learner, and is not known to have been promoted. */
  learning: boolean;
  /** When it was last added. */
  addedAt?: Nanos;
  /** Whether its next start is as a new member, with an empty disk. */
  vacant: boolean;
  readonly disk: DiskHealth;
}

/** Whether the store may remove the node at any moment, upon which the node may exit. */
export function mayBeRemoved({ leaving, mayLeave }: ManagedNode): boolean {
  return leaving || mayLeave === true;
}

export interface ManagedNodes {
  readonly names: readonly NodeId[];
  readonly plan: Plan;
  readonly system: RealSystem;
  readonly services: readonly Service<RealSystem>[];
  readonly options: unknown;
  readonly backend: NodeContext["backend"];
  readonly regions: Regions | undefined;
  readonly runtime: Runtime;
  readonly events: LoggedEvents;
  readonly traceAt: Trace;
  readonly failover: Nanos;
  /** The nodes that ended by themselves. */
  readonly ends: readonly { readonly node: NodeId }[];
  /** Nodes that no fault may touch: those that have to recover. */
  readonly core: ReadonlySet<NodeId>;
  /**
   * The nodes that a restore is replacing. One that a fault started now would acknowledge writes that are about to be
   * lost.
   */
  readonly replacing: Set<NodeId>;
  get(node: NodeId): ManagedNode;
  peers(nodes: readonly NodeId[]): Peer[];
  running(): NodeId[];
  /** Also resumes a paused node. */
  start(node: NodeId): Promise<Json>;
  /** Injects a fault into a node, unless it belongs to the core. */
  inject(node: NodeId, what: string, fault: (member: ManagedNode["member"]) => Promise<Json>): Promise<Json>;
  /** If the node ends before its next start, that is no crash. */
  excuse(node: NodeId): void;
  /** Gives a dead node an empty disk. */
  wipe(node: NodeId): Promise<unknown>;
  now(): Nanos;
  sleep(delay: Nanos): Promise<void>;
}

/** The nodes of one service. `system` and `plan` remain those of the whole cluster. */
export interface ManagedService extends ManagedNodes {
  readonly service: Service<RealSystem>;
}

export function nodesOfService(all: ManagedNodes, service: Service<RealSystem>): ManagedService {
  const { plan, system, options, backend, regions, runtime, events, traceAt, core, replacing } = all;
  const isOwn = (node: NodeId): boolean => service.nodes.includes(node);
  return {
    ...{ plan, system, options, backend, regions, runtime, events, traceAt, core, replacing, service },
    names: service.nodes,
    services: [service],
    failover: failoverOf([service]),
    get ends() {
      return all.ends;
    },
    get: (node) => all.get(node),
    // A program also reads the addresses of other services from its peers.
    peers: (nodes) => all.peers([...nodesOf(plan).filter((node) => !isOwn(node)), ...nodes]),
    running: () => all.running().filter(isOwn),
    start: (node) => all.start(node),
    inject: (node, what, fault) => all.inject(node, what, fault),
    excuse: (node) => all.excuse(node),
    wipe: (node) => all.wipe(node),
    now: () => all.now(),
    sleep: (delay) => all.sleep(delay),
  };
}

/** How long nodes may take to notice a dead leader. */
export function failoverOf(services: readonly Service<RealSystem>[]): Nanos {
  const each = services.map(
    ({ definition, plan }) => definition.failoverMs?.(optionsOf(definition, plan), plan) ?? FAILOVER_MS,
  );
  return Math.max(...each) * MILLISECOND;
}
