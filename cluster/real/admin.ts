/** What can be done to a cluster through the admin operations of its system. */
import type { Abilities, Ability, Lag } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { AdminOperations, Progress, RealSystem } from "./definition.ts";
import { Membership } from "./membership.ts";
import type { Nodes } from "./nodes.ts";
import type { Probes } from "./probes.ts";
import { restore } from "./restore.ts";

/** Until a node has written its store anew. */
const DEFRAGMENTATION_LIMIT: Nanos = 30 * SECOND;

/** The operations that each ability needs. */
const NEEDS: readonly (readonly [Ability, readonly (keyof AdminOperations)[]])[] = [
  ["admin", ["compact"]],
  ["backups", ["backup", "members", "progress"]],
  ["logs", ["keptEntries", "progress"]],
  ["maintenance", ["defragment"]],
  ["members", ["members"]],
];

/** What can be done to the system on every real backend. */
export function abilitiesOf({ admin = {} }: RealSystem): Ability[] {
  const met = NEEDS.filter(([, operations]) => operations.every((name) => admin[name] !== undefined));
  return ["processes", "recovery", ...met.map(([ability]) => ability)];
}

export function adminAbilities(nodes: Nodes, probes: Probes): Abilities {
  const can = abilitiesOf(nodes.system);
  // Only abilities whose operations are there are handed out.
  const admin = (nodes.system.admin ?? {}) as Required<AdminOperations>;
  const members = new Membership(nodes, probes, admin.members);
  const progress = (node: NodeId): Promise<Progress> =>
    probes.send(node, (context) => admin.progress(context));

  async function lag(node: NodeId): Promise<Lag> {
    const [theirs, own] = await Promise.all([progress(await probes.leader()), progress(node)]);
    const entries = Math.max(0, theirs.committed - own.committed);
    return { entries, dropped: Math.max(0, entries - admin.keptEntries(nodes.options, nodes.plan)) };
  }

  const all: Abilities = {
    admin: { compact: (keep) => probes.sendToAny((context) => admin.compact(context, keep)) },
    backups: { restore: () => restore({ nodes, probes, members, backup: admin.backup, progress }) },
    logs: { lag },
    maintenance: {
      defragment: (node) => probes.send(node, (context) => admin.defragment(context), DEFRAGMENTATION_LIMIT),
    },
    members,
  };
  return Object.fromEntries(Object.entries(all).filter(([ability]) => can.includes(ability as Ability)));
}
