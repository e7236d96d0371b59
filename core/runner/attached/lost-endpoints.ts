/**
 * Faultline does not see the processes of an attached cluster. If an endpoint cannot be reached, its process may be down,
 * but a tunnel may as well have ended, the node may have a new address, or its supervisor may be backing off. A lack of
 * service in that time is no violation, and no pass either.
 */
import { type Anomaly, familyOf, type Verdict } from "../../checker.ts";
import type { ClusterEvent } from "../../cluster.ts";
import { faultSpans, fields, strings } from "../../history/fault-spans.ts";
import type { History } from "../../history/history.ts";
import { type Nanos, NEMESIS, type NodeId } from "../../history/op.ts";
import { SECOND, seconds } from "../../runtime/runtime.ts";
import { serviceOf } from "../../timeline/majority.ts";
import { isTimely, without } from "../starvation.ts";

/** An event of the trace, with `since`, `symptom` and `advice`. It is repeated if the symptom changes. */
export const ENDPOINT_LOST = "endpoint-lost";
/** An event of the trace, with `since`. */
export const ENDPOINT_BACK = "endpoint-back";
/** A loss is noticed at most so long after the failure of a request. */
const NOTICE: Nanos = 2 * SECOND;

interface Loss {
  readonly node: NodeId;
  readonly from: Nanos;
  /** Infinity if the endpoint never came back. */
  until: Nanos;
  detail: ClusterEvent["detail"];
}

/** The verdicts without the anomalies that a lost endpoint may explain. Liveness does not pass while one stays lost. */
export function withoutLostEndpoints(
  verdicts: readonly Verdict[],
  history: History,
  trace: readonly ClusterEvent[],
): readonly Verdict[] {
  const losses = lossesIn(trace);
  if (losses.length === 0) return verdicts;
  const faults = faultSpans(history);
  const healed = history.nemesis.findLast(({ f, type }) => f === "heal-all" && type === "ok");
  const removed = strings(fields(healed?.value ?? null).removed);
  const isHeldDown = (node: NodeId): boolean =>
    faults.some(({ isOpen, nodes }) => isOpen && (nodes.length === 0 || nodes.includes(node)));
  const lasting = losses.filter(
    ({ node, until }) => until === Infinity && !removed.includes(node) && !isHeldDown(node),
  );

  const causesOf = (anomaly: Anomaly): readonly Loss[] => {
    const { guarantee, facts } = anomaly;
    const end = endOf(anomaly, history);
    // A limit on outages also covers the time that a killed node takes to come back.
    if (familyOf(guarantee) !== "liveness")
      return isTimely(guarantee) ? lasting.filter(({ from }) => from <= end + NOTICE) : [];
    // The loss of a node explains nothing if a later fault has caused it, or if the others owe a failover from that node.
    const isOfHeal = history.events[anomaly.witness.at(-1) ?? -1]?.process === NEMESIS;
    const victims = faults.flatMap(({ from, until, nodes }) =>
      !isOfHeal && from < end && end <= until ? nodes : [],
    );
    const next = faults.find(({ from }) => from >= end)?.from ?? Infinity;
    const limit = Number(facts?.limitNs ?? 0);
    const causes = losses.filter(({ node, from, until }) => {
      const isAtEnd = until >= end - Math.min(NOTICE, limit / 4) && from < Math.min(end + NOTICE, next);
      const isMostly = Math.min(until, end) - Math.max(from, end - limit) > limit / 2;
      return (isAtEnd || isMostly) && !removed.includes(node) && !victims.includes(node);
    });
    return failsAlone(anomaly, history, causes) ? [] : causes;
  };
  const excused = without(
    verdicts,
    (anomaly) => causesOf(anomaly).length > 0,
    (anomaly) => described(causesOf(anomaly), history),
  );
  return excused.map((verdict) =>
    verdict.checker === "liveness" && verdict.validity !== "invalid" && lasting.length > 0
      ? { ...verdict, validity: "unknown", reason: described(lasting, history) }
      : verdict,
  );
}

function lossesIn(trace: readonly ClusterEvent[]): Loss[] {
  const losses: Loss[] = [];
  for (const { node, kind, detail } of trace) {
    if (kind !== ENDPOINT_LOST && kind !== ENDPOINT_BACK) continue;
    const open = losses.findLast((loss) => loss.node === node && loss.until === Infinity);
    if (open === undefined && kind === ENDPOINT_LOST)
      losses.push({ node, from: Number(detail.since), until: Infinity, detail });
    else if (open !== undefined && kind === ENDPOINT_LOST) open.detail = detail;
    else if (open !== undefined) open.until = Number(detail.since);
  }
  return losses;
}

/** The end of the time that an anomaly is about. A rate of success is about the whole run. */
function endOf({ witness, time, facts }: Anomaly, history: History): Nanos {
  if (typeof facts?.fromNs === "number") return facts.fromNs + Number(facts.elapsedNs ?? facts.waitedNs ?? 0);
  if (facts?.succeeded !== undefined || witness.length === 0) return time ?? history.end;
  return Math.max(time ?? 0, ...witness.map((index) => history.events[index]?.time ?? history.end));
}

/**
 * Whether a node that can be reached has not recovered from a heal, although a peer has. If no peer has recovered, the
 * node may only lack the lost nodes, as its quorum or its primary.
 */
function failsAlone({ witness, facts }: Anomaly, history: History, losses: readonly Loss[]): boolean {
  const { core = [], nodes = core } = fields(history.events[witness.at(-1) ?? -1]?.value ?? null);
  const unserving = strings(facts?.nodes ?? null);
  const isReached = (node: NodeId): boolean => !losses.some((loss) => loss.node === node);
  const serving = strings(nodes).filter((node) => isReached(node) && !unserving.includes(node));
  return unserving.some(
    (node) => isReached(node) && serving.some((peer) => serviceOf(peer) === serviceOf(node)),
  );
}

/** Describes the first loss, and names the other nodes. */
function described(losses: readonly Loss[], history: History): string {
  const { node, from, until, detail } = losses[0] as Loss;
  const others = [...new Set(losses.map((loss) => loss.node))].slice(1);
  const length = until === Infinity ? "to the end of the run" : `to ${seconds(until, 1)}`;
  const also = others.length > 0 ? `, and ${others.join(", ")} could not be reached either` : "";
  const served = history.client.flatMap(({ type, askedNode, invokeTime }) =>
    type === "ok" && from < invokeTime && invokeTime < until ? (askedNode ?? []) : [],
  );
  const serving = [...new Set(served)].filter((each) => !losses.some((loss) => loss.node === each)).sort();
  const meanwhile = serving.length > 0 ? ` Meanwhile ${serving.join(", ")} served.` : "";
  return `${node} could not be reached from ${seconds(from, 1)} ${length} (${detail.symptom})${also}.${meanwhile} Faultline does not see the process of an attached node, so it cannot tell whether the system is at fault. ${detail.advice}`;
}
