/** The abilities that a system's admin operations provide. */

import type { Abilities, Ability, Lag } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Plan } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { optionsOf } from "../../../core/system.ts";
import type { AdminOperations, Progress, RealSystem } from "../program.ts";
import { servicesOf } from "../services.ts";
import { Membership } from "./membership.ts";
import { namedMembers } from "./named-members.ts";
import { type ManagedNodes, type ManagedService, nodesOfService } from "./nodes.ts";
import { eventsOf, providedAbilities } from "./provided.ts";
import { NodeQuotas } from "./quotas.ts";
import { type Requests, snapshotEvidence } from "./requests.ts";
import { type BackupStore, restore, rollBack } from "./restore.ts";
import { upgradesOf } from "./upgrades.ts";

/** The time limit for a node to rewrite its store. */
const DEFRAGMENTATION_LIMIT: Nanos = 30 * SECOND;

/** The abilities that the system has wherever its programs run. */
export function abilitiesOf(system: RealSystem, plan: Plan): Ability[] {
  const ofServices = servicesOf(system, plan).flatMap(({ abilities = [] }) => abilities);
  return ["processes", "recovery", "activity", "requests", ...providedAbilities(system, plan), ...ofServices];
}

type AdminAbilities = Abilities & { readonly quotas?: NodeQuotas };

/** The administration of a cluster. Each service is administered as if it were the whole system. */
export interface Administration {
  /** What concerns all nodes: everything for a system that names no services, and otherwise only the events. */
  readonly can: AdminAbilities;
  canIn(service: string): AdminAbilities;
}

export function administrationOf(
  nodes: ManagedNodes,
  requests: Requests,
  store: BackupStore,
): Administration {
  const { system, services, events } = nodes;
  const each = services.map((service) => {
    const own = nodesOfService(nodes, service);
    return [service.name, adminAbilities(own, requests.within(own), store)] as const;
  });
  const byName = new Map(each);
  const canIn = (service: string): AdminAbilities => byName.get(service) ?? {};
  if (system.services === undefined) return { can: canIn(system.name), canIn };
  return { can: events.kinds.length > 0 ? { events } : {}, canIn };
}

function adminAbilities(nodes: ManagedService, requests: Requests, store: BackupStore): AdminAbilities {
  const { definition, plan, abilities: can = providedAbilities(definition, plan) } = nodes.service;
  // Only abilities whose operations are there are handed out.
  const admin = (definition.admin ?? {}) as Required<AdminOperations>;
  const members = new Membership(nodes, requests, admin.members);
  const changes = typeof admin.members === "object" ? members : namedMembers(nodes, requests, admin);
  const progress = (node: NodeId): Promise<Progress> =>
    requests.send(node, (context) => admin.progress(context));

  async function lag(node: NodeId): Promise<Lag> {
    const [theirs, own] = await Promise.all([progress(await requests.leader()), progress(node)]);
    const entries = Math.max(0, theirs.committed - own.committed);
    const kept = admin.keptEntries(optionsOf(definition, plan), plan);
    return { entries, dropped: Math.max(0, entries - kept) };
  }

  const restoring = { nodes, requests, members, store, backup: admin.backup, progress };
  const all: Abilities = {
    admin: {
      compact: (keep, isShared) => requests.sendToAny((context) => admin.compact(context, keep, isShared)),
    },
    backups: { restore: () => restore(restoring), rollBack: (age) => rollBack(restoring, age) },
    keys: { list: () => requests.sendToAny((context) => admin.keys(context)) },
    logs: { lag },
    maintenance: {
      defragment: (node) =>
        requests.send(node, (context) => admin.defragment(context), DEFRAGMENTATION_LIMIT),
    },
    members,
    memberChanges: changes,
    transfers: changes,
    events: {
      kinds: eventsOf(definition),
      subscribe: (kinds, listener) =>
        nodes.events.subscribe(kinds, (event) => nodes.names.includes(event.node) && listener(event)),
    },
    quotas: new NodeQuotas(nodes, requests, admin.quota),
    upgrades: upgradesOf(nodes, requests),
    snapshots: {
      // A node that is down takes no snapshot, but the others still do.
      async take(node) {
        if (!nodes.running().includes(node)) return null;
        return snapshotEvidence(requests.send(node, (context) => admin.snapshot(context)));
      },
    },
  };
  return Object.fromEntries(Object.entries(all).filter(([ability]) => can.includes(ability as Ability)));
}
