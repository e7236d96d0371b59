/** When the faults left a system no majority of nodes that ran and reached each other. */
import { clusterNodesOf } from "../history/cluster-nodes.ts";
import type { FaultSpan } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { History } from "../history/history.ts";
import type { NodeId } from "../history/op.ts";
import { CLIENTS } from "../plan/regions.ts";
import { takesDown } from "./in-force.ts";
import { type Period, union } from "./periods.ts";

/**
 * In a system of services, some node that clients connect to has to reach a majority of each service. A node without
 * peers is its own majority. `sparesLoneNodes` leaves out what the faults did to such nodes, and lets the clients use the
 * peers that they never asked, so that only the loss of a true majority remains.
 */
export function periodsWithoutMajority(
  history: History,
  faults: readonly FaultSpan[],
  sparesLoneNodes = false,
): Period[] {
  const harmful = faults.filter((fault) => takesDown(fault) || fault.cut.length > 0);
  const entry = sparesLoneNodes ? askedWithPeers(history) : history.columns.nodes;
  const nodes = new Set([
    ...clusterNodesOf(history),
    ...harmful.flatMap((fault) => [...fault.nodes, ...fault.cut.flat()]),
  ]);
  nodes.delete(CLIENTS);
  const services = [...groupBy(nodes, serviceOf).values()];
  const spared = new Set(sparesLoneNodes ? services.filter(({ length }) => length === 1).flat() : []);
  const hasMajority = (active: readonly FaultSpan[]): boolean => {
    const down = new Set(active.filter(takesDown).flatMap((fault) => fault.nodes));
    const cut = new Set(active.flatMap((fault) => fault.cut.flatMap(([a, b]) => [`${a} ${b}`, `${b} ${a}`])));
    const reaches = (a: NodeId, b: NodeId): boolean =>
      spared.has(b) || (!down.has(b) && !cut.has(`${a} ${b}`));
    const canLead = (node: NodeId, peers: readonly NodeId[]): boolean =>
      2 * peers.filter((peer) => reaches(node, peer)).length > peers.length;
    // The replicas that clients connect to need no majority of their own, if other services keep the state.
    const canServe = (node: NodeId): boolean =>
      reaches(CLIENTS, node) &&
      services.every(
        (peers) =>
          (services.length > 1 && peers.includes(node)) ||
          peers.some((peer) => reaches(node, peer) && canLead(peer, peers)),
      );
    return (entry.length > 0 ? entry : [...nodes]).some(canServe);
  };
  const changes = harmful
    .flatMap((fault) => [fault.from, fault.until].map((time) => ({ time, fault })))
    .sort((a, b) => a.time - b.time);
  const active = new Set<FaultSpan>();
  return union(
    changes.flatMap(({ time, fault }, i) => {
      if (!active.delete(fault)) active.add(fault);
      return hasMajority([...active]) ? [] : { from: time, until: changes[i + 1]?.time ?? time };
    }),
  );
}

/** All nodes of the services that clients have asked. */
function askedWithPeers(history: History): NodeId[] {
  const services = new Set(history.columns.nodes.map(serviceOf));
  return clusterNodesOf(history).filter((node) => services.has(serviceOf(node)));
}

/** The nodes that these faults name, or cut off from half of all nodes. */
export function victimsOf(faults: readonly FaultSpan[], nodes: readonly NodeId[]): NodeId[] {
  const cutFrom = (node: NodeId): number =>
    nodes.filter((peer) => faults.some(({ cut }) => cut.some(([a, b]) => a === node && b === peer))).length;
  return nodes.filter(
    (node) => faults.some((fault) => fault.nodes.includes(node)) || 2 * cutFrom(node) >= nodes.length,
  );
}

/** What the names of a node and its peers have in common, as n1 and n2 or db-1 and db-2 do. */
export function serviceOf(node: NodeId): string {
  return node.replace(/\d+$/, "");
}
