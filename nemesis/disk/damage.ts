/**
 * Damaged files and lost disks in any system with a disk. Nothing is known of its files, and no node can be replaced by a
 * new member. A system need not survive these faults.
 */

import { abilityOf, disksOf } from "../../core/cluster/abilities.ts";
import type { Cluster, DiskFault } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import { type Fields, fields } from "../../core/history/fault-spans.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { type Damage, type SpanFault, spanFault } from "../spans.ts";
import { drawTarget, resolveTarget } from "../targets.ts";

/** The nodes of each cluster whose files are still damaged. */
const unrepaired = new WeakMap<Cluster<unknown>, Set<NodeId>>();

function formOf({ name, summary, colour }: Fault): Omit<SpanFault, "draw" | "begin"> {
  return { name, summary, colour, needs: ["disks", "processes"], destructive: true, stretch: 0.3 };
}

/**
 * Restarts nodes with one damaged file each. A node may refuse to start on it, which is the safe thing to do. The file
 * is then repaired, as an operator would.
 */
export function damaging(fault: Fault, unit: "bits" | "bytes", amounts: readonly number[]): Fault {
  return spanFault({
    ...formOf(fault),
    draw: (random, options) => ({
      [unit]: random.pick(amounts),
      target: drawTarget(random, options, ["one", "leaders", "minority"]),
    }),
    async begin(cluster, value, random, runtime) {
      const nodes = await resolveTarget(String(value.target), cluster, random);
      const damage = { kind: "damage", file: String(value.file ?? ""), [unit]: Number(value[unit]) } as const;
      const effects = await restartWith(cluster, nodes, damage);
      const hit = Object.keys(effects).filter((node) => Number(fields(effects[node] ?? null).hits) > 0);
      const refused = await repairRefusing(cluster, hit, runtime);
      const serving = hit.filter((node) => !refused.includes(node));
      unrepaired.set(cluster, new Set([...(unrepaired.get(cluster) ?? []), ...serving]));
      return done({ ...asGiven(value), nodes: hit, effects, repaired: refused }, hit.length);
    },
    // A node may meet the damage long after its start.
    async settle(cluster, runtime) {
      await repairRefusing(cluster, [...(unrepaired.get(cluster) ?? [])], runtime);
    },
  });
}

export function losing(fault: Fault): Fault {
  return spanFault({
    ...formOf(fault),
    draw: (random, options) => ({ target: drawTarget(random, options, ["one", "leaders"]) }),
    async begin(cluster, value, random) {
      const nodes = await resolveTarget(String(value.target), cluster, random);
      const effects = await restartWith(cluster, nodes, { kind: "loss" });
      return done({ ...asGiven(value), nodes: Object.keys(effects), effects }, Object.keys(effects).length);
    },
  });
}

/** The damage stays, so there is nothing to heal. */
function done(evidence: Fields, hits: number): Damage {
  return { evidence, hits: () => hits, heal: async () => ({ evidence: {}, hits }) };
}

/** Kills those of `victims` that run, injects the fault, and starts them. Resolves to the effect on each. */
async function restartWith(
  cluster: Cluster<unknown>,
  victims: readonly NodeId[],
  fault: DiskFault,
): Promise<{ [node: string]: Json }> {
  const processes = abilityOf(cluster, "processes");
  const nodes = victims.filter((node) => processes.state(node) === "running");
  const effects: { [node: string]: Json } = {};
  for (const node of nodes) await processes.kill(node);
  for (const node of nodes) effects[node] = await disksOf(cluster).inject(node, fault);
  for (const node of nodes) await processes.start(node);
  return effects;
}

/** Repairs and starts those of `nodes` that exit instead of serving, and resolves to them. */
async function repairRefusing(
  cluster: Cluster<unknown>,
  nodes: readonly NodeId[],
  runtime: Runtime,
): Promise<NodeId[]> {
  const repair = async (node: NodeId): Promise<NodeId[]> => {
    if (!(await refuses(cluster, node, runtime))) return [];
    await disksOf(cluster).inject(node, { kind: "repair" });
    await abilityOf(cluster, "processes").start(node);
    return [node];
  };
  return (await Promise.all(nodes.map(repair))).flat();
}

/** How long a member may take to read its disk. */
const READING = 30 * SECOND;

/** Whether a node that was started exits instead of serving. */
export async function refuses(cluster: Cluster<unknown>, node: NodeId, runtime: Runtime): Promise<boolean> {
  const processes = abilityOf(cluster, "processes");
  const deadline = runtime.clock.monotonic() + READING;
  let serves = false;
  void cluster.ready([node]).then(() => {
    serves = true;
  });
  while (!serves && processes.state(node) !== "dead" && runtime.clock.monotonic() < deadline)
    await wait(runtime, SECOND / 10);
  return processes.state(node) === "dead";
}
