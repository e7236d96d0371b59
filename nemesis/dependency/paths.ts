/** Which traffic between nodes a fault concerns. */

import type { WireCall } from "../../core/cluster/traffic/traffic.ts";
import type { Cluster } from "../../core/cluster.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { resolveEnds } from "../network/ends.ts";

interface Paths {
  /** The servers. */
  readonly nodes: readonly NodeId[];
  includes(path: Pick<WireCall, "from" | "to">): boolean;
}

export async function resolvePaths(cluster: Cluster<unknown>, value: Fields, random: Random): Promise<Paths> {
  const { victims, pairs } = await resolveEnds(cluster, value, random, "server");
  // The replicas of a database are not each other's dependencies.
  const between = pairs.filter(
    (pair) => !cluster.services?.some(({ nodes }) => pair.every((end) => nodes.includes(end))),
  );
  return { nodes: victims, includes: ({ from, to }) => between.some(([a, b]) => a === from && b === to) };
}
