/**
 * When a fault certainly kept a node from responding to its clients. An error in that time is no response of the node,
 * whatever its text says, and even if the client has declared it as definite. A history does not show when a node has
 * exited by itself, so the runner applies this rule to such nodes as it records (core/runner/faults/exited-nodes.ts).
 */
import { haltsNodes } from "../fault.ts";
import { type FaultSpan, fields, injectedIn } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { History, Operation } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { CLIENTS } from "../plan/regions.ts";
import { DECLARED } from "../result/error-kinds.ts";
import { type Period, partitionPoint } from "./periods.ts";
import { isUnasked } from "./requests.ts";
import { isPlain, type Symptom, symptomOf } from "./symptoms.ts";
import type { Miss, Track } from "./tracks.ts";

type Sent = Pick<Miss, "node" | "sent" | "ended">;

/** The tracks in which each request that failed while its node was absent counts as one without a response. */
export function withAbsences(tracks: Track[], history: History, faults: readonly FaultSpan[]): Track[] {
  const isDoubtful = ({ symptom, error }: Miss): boolean => looksLikeResponse(symptom, error);
  if (!tracks.some(({ misses }) => misses.some(isDoubtful))) return tracks;
  const isAbsent = absenceIn(history, faults);
  return tracks.map((track) => ({
    ...track,
    misses: track.misses.map((miss) =>
      isDoubtful(miss) && isAbsent(miss) ? { ...miss, symptom: "silent" } : miss,
    ),
  }));
}

/** The same for some `operations` of a history: each such error says that there was no connection. */
export function withAbsentErrors(operations: readonly Operation[], history: History): readonly Operation[] {
  if (!operations.some(failsLikeResponse)) return operations;
  const isAbsent = absenceIn(history, injectedIn(history));
  return operations.map((operation) => {
    const { askedNode: node = "", invokeTime: sent, completeTime: ended, error = "" } = operation;
    return failsLikeResponse(operation) && isAbsent({ node, sent, ended })
      ? ({ ...operation, error: asUnanswered(error) } as Operation)
      : operation;
  });
}

/** Whether the outcome is an error that would pass for a refusal by a running server. */
export function failsLikeResponse({ type, error }: Pick<Operation, "type" | "error">): boolean {
  return type !== "ok" && error !== undefined && looksLikeResponse(symptomOf(type, error), error);
}

/** The text of such an error if its node was absent. */
export function asUnanswered(error: string): string {
  return `no connection: ${error.replace(DECLARED, "")}`;
}

function looksLikeResponse(symptom: Symptom | undefined, error: string): boolean {
  return symptom !== undefined && !isPlain(symptom) && !isUnasked(error);
}

/** Tells whether the node of a request was absent from the request's beginning to its end. */
function absenceIn(history: History, faults: readonly FaultSpan[]): (request: Sent) => boolean {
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
  return ({ node, sent, ended }) =>
    (byNode.get(node) ?? []).some(({ from, until }) => from < sent && ended < until);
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
