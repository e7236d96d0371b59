/** Operators' actions as faults: compact, defragment, snapshot, restore. They should be harmless, but often hide bugs. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Abilities, Ability, Snapshots } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import { type Fields, fields } from "../../core/history/fault-spans.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { spanFault } from "../spans.ts";
import { oneOfTarget, restriction } from "../targets.ts";
import { candidatesOf } from "./requests.ts";

function adminFault<Needed extends Ability>(
  name: string,
  summary: string,
  needs: Needed,
  colour: string,
  act: (
    ability: NonNullable<Abilities[Needed]>,
    nodes: readonly NodeId[],
    random: Random,
    value: Fields,
  ) => Promise<Json>,
  report: (effect: Json) => Fields = () => ({}),
): Fault {
  // A compaction and a restore concern the whole cluster.
  const isAimed = needs === "maintenance" || needs === "snapshots";
  return spanFault({
    name,
    summary,
    needs: [needs],
    colour,
    stretch: 0.05,
    draw: (_random, options) => (isAimed ? restriction(options) : {}),
    async begin(cluster, value, random) {
      const nodes = (isAimed && (await candidatesOf(value, cluster, random))) || cluster.nodes;
      const isRunning = (node: NodeId): boolean =>
        (cluster.can.processes?.state(node) ?? "running") === "running";
      // A snapshot skips the nodes that are down, without an error.
      const hits = Number(needs !== "snapshots" || nodes.some(isRunning));
      const effect = await act(abilityOf(cluster, needs), nodes, random, value);
      return {
        evidence: { effect, instant: true, ...report(effect) },
        heal: async () => ({ evidence: {}, hits }),
      };
    },
  });
}

/** The evidence of a compaction that checkers read, made from the result of `Admin.compact`. */
export function compactionEvidence(effect: Json): Fields {
  const { revision } = fields(effect);
  return typeof revision === "number" ? { compactedTo: revision } : {};
}

export const compact: Fault = adminFault(
  "compact",
  "compacts the store at or shortly before its newest revision; as a service, mostly while a caller is cut off",
  "admin",
  "#7f8c8d",
  (admin, _nodes, random) => admin.compact(random.pick([0, 0, 1, 10])),
  compactionEvidence,
);

export const restore: Fault = {
  ...adminFault(
    "restore",
    "saves a snapshot, stops every node, and restores a new cluster from it; a service loses its newest writes",
    "backups",
    "#283747",
    (backups) => backups.restore(),
  ),
  // A lone node goes on acknowledging writes after its state was saved.
  leastNodes: 2,
};

export const adminFaults: readonly Fault[] = [
  compact,
  adminFault(
    "defragment",
    "defragments a node's store, which blocks its requests",
    "maintenance",
    "#515a5a",
    (maintenance, nodes, random, value) => maintenance.defragment(oneOfTarget(value, nodes, random)),
  ),
  restore,
  adminFault(
    "snapshot",
    "makes nodes take a snapshot and compact their logs",
    "snapshots",
    "#34495e",
    takeAll,
  ),
];

/** One node may refuse, as when it has nothing new, and the others still take theirs. */
async function takeAll(snapshots: Snapshots, nodes: readonly NodeId[]): Promise<Json> {
  const effects: { [node: string]: Json } = {};
  const refusals: unknown[] = [];
  for (const node of nodes)
    effects[node] = (await snapshots.take(node).catch((error: unknown) => void refusals.push(error))) ?? null;
  if (refusals.length > 0 && Object.values(effects).every((effect) => effect === null)) throw refusals[0];
  return effects;
}
