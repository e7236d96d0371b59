/** The actions that a triggered fault takes when its event occurs. */

import { linksOf } from "../../core/cluster/abilities.ts";
import type { Cluster } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import type { Runtime } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { cutBetween, cutTowards } from "../network/partition.ts";
import { total } from "../spans.ts";

/** Injects a fault at the node where the event happened, waits for `hold`, and heals it. Resolves to the number of hits. */
export type FaultAction = (
  cluster: Pick<Cluster<unknown>, "nodes" | "can">,
  node: NodeId,
  hold: number,
  random: Random,
  runtime: Runtime,
) => Promise<number>;

function cutOff(pairs: typeof cutBetween): FaultAction {
  return async (cluster, node, hold, _random, runtime) => {
    const handle = await linksOf(cluster).inject(pairs([node], cluster.nodes), { cut: true });
    runtime.trace("fault-cut", { victim: node, hold, isMuted: pairs === cutTowards });
    await wait(runtime, hold);
    return total(await handle.heal());
  };
}

export const isolate = cutOff(cutBetween);
export const mute = cutOff(cutTowards);

/** Kills the node, half of the time by a power loss if the backend has that. */
export const crash: FaultAction = async (cluster, node, hold, random, runtime) => {
  // Waits until the end of this instant: the node's last messages are then sent, but its writes may not be on disk.
  await wait(runtime, 0);
  const processes = cluster.can.processes;
  if (processes === undefined || processes.state(node) !== "running") return 0;
  await ((random.chance(0.5) ? cluster.can.power?.off(node) : undefined) ?? processes.kill(node));
  await wait(runtime, hold);
  await processes.start(node);
  return 1;
};

export const freeze: FaultAction = async (cluster, node, hold, _random, runtime) => {
  const processes = cluster.can.processes;
  if (processes === undefined || processes.state(node) !== "running") return 0;
  await processes.pause(node);
  await wait(runtime, hold);
  await processes.resume(node);
  return 1;
};

/** Drops the history that a watch has yet to catch up with. A cluster without a leader refuses: that counts as no effect. */
export const compact: FaultAction = async ({ can }) =>
  (await can.admin?.compact(0).then(
    () => 1,
    () => 0,
  )) ?? 0;

/** While its clients read nothing, a node's watches fall behind; then they have to catch up, if they still can. */
export const starve: FaultAction = async (cluster, node, hold, _random, runtime) => {
  const handle = await cluster.can.clients?.stall(node);
  if (handle === undefined) return 0;
  runtime.trace("fault-stall", { victim: node, hold });
  await wait(runtime, hold);
  return total(await handle.heal());
};

/** A node that is down or busy refuses: that counts as no effect. */
export const defragment: FaultAction = async ({ can }, node) =>
  (await can.maintenance?.defragment(node).then(
    () => 1,
    () => 0,
  )) ?? 0;

/** `action` where links can be cut, else `otherwise`. */
export function withLinks(action: FaultAction, otherwise: FaultAction): FaultAction {
  return (cluster, ...rest) =>
    (cluster.can.links !== undefined && cluster.nodes.length > 1 ? action : otherwise)(cluster, ...rest);
}

/** `action` as on a backend that cannot cut the power. */
export function withPowerOn(action: FaultAction): FaultAction {
  return ({ nodes, can: { power: _, ...can } }, ...rest) => action({ nodes, can }, ...rest);
}
