/**
 * A fault that aims at the leader hits a random node while no leader is known. That suits a random fault, but a scheduled
 * fault has then not happened as it was written.
 */

import type { Cluster } from "../cluster.ts";
import type { NodeId } from "../history/op.ts";
import { originOf } from "./views.ts";

const misses = new WeakMap<object, number>();

/** The leaders among `nodes`, for a fault that is about to hit them. */
export async function leadersToHit(cluster: Cluster<unknown>, nodes: readonly NodeId[]): Promise<NodeId[]> {
  const leaders = (await cluster.leaders()).filter((node) => nodes.includes(node));
  if (leaders.length === 0) misses.set(originOf(cluster), missedLeaders(cluster) + 1);
  return leaders;
}

/** How often a fault has found no leader to hit in this cluster. */
export function missedLeaders(cluster: Cluster<unknown>): number {
  return misses.get(originOf(cluster)) ?? 0;
}
