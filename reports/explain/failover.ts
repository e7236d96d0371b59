/**
 * A write that is lost in a failover, in any system: which node acknowledged it while cut off, and which took over
 * without it. Nodes are known from messages, since a client may follow a redirect, and leaders from logs and probes.
 */
import { type FaultSpan, FOUND_LEADING, tookEffect } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { at } from "../html/format.ts";
import { elected } from "./circumstances.ts";
import type { Contradiction } from "./contradiction.ts";
import type { Incident, Recording } from "./incident.ts";
import { type NodeEvent, RANK, type Row } from "./row.ts";
import { messagesAbout } from "./subject.ts";
import { LOSSES } from "./suspects.ts";

interface Failover {
  /** The fault that kept the write from the other nodes. */
  readonly fault: FaultSpan;
  /** The rows of the contradiction, with the failover among them. */
  readonly rows: readonly Row[];
}

/** How a write stayed on one side. */
interface Separation {
  readonly fault: FaultSpan;
  /** The replicas that it could not reach. */
  readonly others: readonly NodeId[];
  /** True if the fault was in force when the write was acknowledged. */
  readonly isDuring: boolean;
}

interface Successor {
  readonly node: NodeId;
  readonly text: string;
  readonly mark: NodeEvent;
}

/** `standard` is the class of the anomaly. Undefined unless the records show each part. */
export function failoverOf(
  incident: Incident<Recording>,
  { rows, edges }: Contradiction,
  standard = "",
): Failover | undefined {
  const { run, anomaly, window } = incident;
  const { culprit, origin } = window;
  const missed = edges.find(({ kind }) => kind === "missed")?.from;
  const against = missed && "operation" in missed ? missed.operation : undefined;
  const write = anomaly.facts?.element === undefined ? against : (origin ?? against);
  if (!LOSSES.includes(standard) || culprit === undefined || write?.type !== "ok") return undefined;
  const row = rows.find(({ marks }) => marks?.some((each) => "call" in each && each.operation === write));
  // A read that is contradicted did not put the value on its node.
  const isRead = write.f === culprit.f && write !== origin;
  const taker = isRead ? undefined : takerOf(incident, write);
  const separation = taker && separationOf(incident, write, taker);
  if (row === undefined || taker === undefined || !separation) return undefined;
  const successor = successorOf(incident, taker, separation, culprit);
  if (successor === undefined) return undefined;
  const how = separation.isDuring ? `while cut off from ${successor.node}` : "just before the fault";
  const mark = { node: taker, time: write.completeTime, kind: "other", label: "takes the write" } as const;
  const taken: Row = {
    ...row,
    text: `${row.text.endsWith(".") ? row.text.slice(0, -1) : row.text}, ${run.messages?.length ? `taken by ${taker} ` : ""}${how}.`,
    marks: [...(row.marks ?? []), ...(taker === write.node ? [] : [mark])],
    rank: RANK.essential,
  };
  const { text, mark: promotion } = successor;
  // It is told after the write, also if the old leader took that later.
  const order = Math.min(Math.max(promotion.time, row.time + 1), culprit.completeTime - 1);
  return {
    fault: separation.fault,
    rows: [
      ...rows.map((each) => (each === row ? taken : each)),
      { text, time: promotion.time, order, rank: RANK.essential, marks: [promotion] },
    ],
  };
}

/** The node whose reply completed an operation. Without messages, that which the history names. */
export function responderOf({ messages = [] }: Recording, operation: Operation): NodeId | undefined {
  if (messages.length === 0) return operation.node;
  const replies = messages.filter(
    ({ to, sent, arrived }) =>
      to === CLIENTS && sent >= operation.invokeTime && (arrived ?? Infinity) <= operation.completeTime,
  );
  const last = replies.filter(({ arrived }) => arrived === operation.completeTime);
  const [node, ...more] = new Set((last.length > 0 ? last : replies).map(({ from }) => from));
  return more.length === 0 ? node : undefined;
}

/** The responder, or the node of another service that has served its last request about the write. */
function takerOf(
  { run, scene, window: { subject } }: Incident<Recording>,
  write: Operation,
): NodeId | undefined {
  const responder = responderOf(run, write);
  if (responder === undefined || subject === undefined || !run.plan?.services) return responder;
  const peers = replicasOf(run, scene.nodes, responder);
  const during = (run.messages ?? []).filter(
    ({ sent, arrived }) => sent >= write.invokeTime && (arrived ?? Infinity) <= write.completeTime,
  );
  const served = messagesAbout(subject, during).findLast(
    ({ from, to, decoded: request }) =>
      from === responder &&
      to !== CLIENTS &&
      !peers.includes(to) &&
      during.some(
        ({ decoded }) =>
          decoded?.role === "response" && decoded.exchange === request?.exchange && !decoded.isError,
      ),
  );
  return served?.to ?? responder;
}

/** The nodes of the same service, and `node` itself. */
function replicasOf({ plan }: Recording, nodes: readonly NodeId[], node: NodeId): readonly NodeId[] {
  const serviceOf = (name: NodeId): string => name.slice(0, name.lastIndexOf("-"));
  return plan?.services ? nodes.filter((other) => serviceOf(other) === serviceOf(node)) : nodes;
}

function separationOf(
  { run, scene, window }: Incident<Recording>,
  write: Operation,
  taker: NodeId,
): Separation | undefined {
  const replicas = replicasOf(run, scene.nodes, taker);
  const faults = scene.spans.filter(
    (span) => tookEffect(span) && span.until >= write.completeTime && span.from <= window.until,
  );
  const toReplicas = run.messages?.filter(({ from, to }) => from === taker && replicas.includes(to)) ?? [];
  // Replicas that never talk keep their data elsewhere.
  if (run.messages?.length && toReplicas.length === 0) return undefined;
  const delivered = toReplicas.find(({ sent, arrived }) => sent >= write.invokeTime && arrived !== null);
  for (const fault of faults) {
    const others = unreachable(fault, replicas, taker);
    if (others.length === 0) continue;
    if (fault.cut.length > 0 && fault.from <= write.invokeTime) return { fault, others, isDuring: true };
    // The write came first, so it counts only if nothing got out between the two.
    if (run.messages?.length && (delivered?.arrived ?? Infinity) >= fault.until)
      return { fault, others, isDuring: fault.cut.length > 0 && fault.from <= write.completeTime };
  }
  return undefined;
}

/** The replicas to which no path leads from `node` while the fault is in force. */
function unreachable({ cut, nodes }: FaultSpan, replicas: readonly NodeId[], node: NodeId): NodeId[] {
  if (cut.length === 0) return nodes.includes(node) ? replicas.filter((other) => !nodes.includes(other)) : [];
  const reached = new Set([node]);
  for (const from of reached)
    for (const to of replicas) if (!cut.some(([a, b]) => a === from && b === to)) reached.add(to);
  return replicas.filter((other) => !reached.has(other));
}

/** Who took over, by the best evidence: a log, a probe, an inference, or else where the read was redirected. */
function successorOf(
  { run, scene }: Incident<Recording>,
  taker: NodeId,
  { fault, others }: Separation,
  read: Operation,
): Successor | undefined {
  const reader = responderOf(run, read);
  const isMeanwhile = (time: Nanos): boolean => time >= fault.from && time <= fault.until;
  // The terms of a model say more, as rival leaders.
  const isOverTcp = run.messages?.some(({ connection }) => connection !== undefined);
  const promotions = scene.leaderships.filter(
    ({ node, from, term, isElected }) =>
      isElected !== false && (term === 0 || isOverTcp) && others.includes(node) && isMeanwhile(from),
  );
  // Of several, such as those of other shards, only the reader is known to matter.
  const isOne = new Set(promotions.map(({ node }) => node)).size === 1;
  const promotion = promotions.find(({ node }) => isOne || node === reader);
  if (promotion !== undefined && !promotion.isInferred) {
    const { node, from } = promotion;
    return {
      node,
      text: `Failover: ${node} is promoted at ${at(from)}, without that write.`,
      mark: elected(promotion),
    };
  }
  const probes = run.trace.filter(({ kind }) => kind === FOUND_LEADING);
  const ledBefore = (node: NodeId): boolean =>
    probes.some((probe) => probe.node === node && probe.time <= fault.doneBy);
  const found = probes.filter(
    ({ node, time }) => time > fault.doneBy && others.includes(node) && !ledBefore(node),
  );
  const [next] = found;
  if (next !== undefined && ledBefore(taker) && found.every(({ node }) => node === next.node)) {
    const { node, time } = next;
    // Only the probe's time is known, and not that of the promotion.
    const mark = { node, time, kind: "other", label: "found leading" } as const;
    const both = probes.some((probe) => probe.node === taker && probe.time === time) ? "Both are" : "It is";
    const text = `Failover: ${node} takes over from ${taker}, without that write. ${both} found leading at ${at(time)}.`;
    return { node, text, mark };
  }
  if (promotion !== undefined) {
    const { node, from } = promotion;
    const text = `Failover (inferred): ${node} takes over at ${at(from)}, without that write.`;
    return { node, text, mark: elected(promotion) };
  }
  const isTold = scene.leaderships.some(
    ({ from, isInferred }) => !isInferred && !probes.some(({ time }) => time === from),
  );
  const isRedirected = isOverTcp && reader !== read.node && !isTold;
  if (reader === undefined || !isRedirected || !others.includes(reader)) return undefined;
  const mark = { node: reader, time: read.completeTime, kind: "other", label: "answers" } as const;
  return { node: reader, text: `${reader} answers the read, without that write.`, mark };
}
