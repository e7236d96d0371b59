/** The nodes of the cluster that a history comes from. The events of a short run may name only some of them. */
import { fields, strings } from "./fault-spans.ts";
import { History } from "./history.ts";
import type { NodeId } from "./op.ts";

/** The same history, which also knows all nodes of its run. */
export function withClusterNodes(history: History, clusterNodes: readonly NodeId[] | undefined): History {
  const { columns, nemesis, rows } = history;
  return clusterNodes === undefined
    ? history
    : new History({ columns: { ...columns, clusterNodes }, nemesis }, rows);
}

/** A history that comes without its run has only the nodes that its clients and its last heal name. */
export function clusterNodesOf({ columns, nemesis }: History): NodeId[] {
  const healed = nemesis.flatMap(({ f, value }) => (f === "heal-all" ? strings(fields(value).nodes) : []));
  return [...new Set([...columns.nodes, ...(healed.length > 0 ? healed : (columns.clusterNodes ?? []))])];
}
