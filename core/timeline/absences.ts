/**
 * When a fault certainly kept a node from responding to its clients. An error in that time is no response of the node,
 * whatever its text says, and even if the client has declared it as definite.
 */
import { haltsNodes } from "../fault.ts";
import { type FaultSpan, fields } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { CLIENTS } from "../plan/regions.ts";
import { type Period, partitionPoint } from "./periods.ts";
import { isUnasked } from "./requests.ts";
import { isPlain } from "./symptoms.ts";
import type { Miss, Track } from "./tracks.ts";

/** The tracks in which each request that failed while its node was absent counts as one without a response. */
export function withAbsences(tracks: Track[], history: History, faults: readonly FaultSpan[]): Track[] {
  const isDoubtful = ({ symptom, error }: Miss): boolean => !isPlain(symptom) && !isUnasked(error);
  if (!tracks.some(({ misses }) => misses.some(isDoubtful))) return tracks;
  const calls = history.nemesis.filter(({ type }) => type === "invoke");
  const absences = faults.flatMap((fault) => {
    // A node may respond as soon as its heal is invoked.
    const heal = calls[partitionPoint(calls.length, (i) => (calls[i]?.time as Nanos) <= fault.until) - 1];
    const period = { from: fault.doneBy, until: fault.isOpen ? fault.until : (heal?.time ?? 0) };
    return absentIn(fault)
      .filter((node) => !hasSucceeded(node, period, history))
      .map((node) => ({ node, ...period }));
  });
  const byNode = groupBy(absences, ({ node }) => node);
  const isUnanswered = (miss: Miss): boolean =>
    isDoubtful(miss) &&
    (byNode.get(miss.node) ?? []).some(({ from, until }) => from < miss.sent && miss.ended < until);
  return tracks.map((track) => ({
    ...track,
    misses: track.misses.map((miss) => (isUnanswered(miss) ? { ...miss, symptom: "silent" } : miss)),
  }));
}

/** The nodes that do not run, that are cut off from the clients, or whose connections were refused. */
function absentIn({ fault, effect, nodes, cut, did }: FaultSpan): readonly NodeId[] {
  if (effect === "cut") return cut.flatMap(([a, b]) => (a === CLIENTS ? b : b === CLIENTS ? a : []));
  // The stock fault `outage` declares no effect.
  const refusesClients = fault === "outage" && (fields(did).from ?? CLIENTS) === CLIENTS;
  return haltsNodes(effect) || refusesClients ? nodes : [];
}

/** A success shows that the client also asks other nodes than its own, or that a supervisor has restarted the node. */
function hasSucceeded(node: NodeId, { from, until }: Period, { columns, rows }: History): boolean {
  const { nodes, invokeNode, invokeTime, completeTime, type } = columns;
  const first = partitionPoint(rows.length, (i) => (invokeTime[rows[i] as number] as Nanos) <= from);
  for (let i = first; i < rows.length; i++) {
    const row = rows[i] as number;
    if ((invokeTime[row] as Nanos) >= until) break;
    const isOwn = nodes[invokeNode[row] as number] === node;
    if (isOwn && type[row] === 0 && (completeTime[row] as Nanos) < until) return true;
  }
  return false;
}
