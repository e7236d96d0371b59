/**
 * Who led a store that has no terms, from moments: a node logs its election, or a probe finds it leading. Neither says
 * when a leadership ended, so that follows from the next one, and from the operations that the node still served.
 */
import type { ClusterEvent } from "../../core/cluster.ts";
import { type FaultSpan, FOUND_LEADING } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Outage, Traced } from "../../core/timeline/node-outages.ts";
import { endedByOutage, type Leadership } from "./leadership.ts";

type Sign = "elected" | "found" | "stepped down";

/** Empty if the trace has no such moment, or has roles or terms, which say more. */
export function successionOf(
  { trace, history }: Traced & { readonly history: History },
  spans: readonly FaultSpan[],
  outages: readonly Outage[],
  end: Nanos,
): Leadership[] {
  const hasRole = ({ kind, detail }: ClusterEvent): boolean =>
    kind === "role" || (kind === "seen-leading" && Number(detail.term) > 0);
  if (trace.some(hasRole)) return [];
  const signs = trace.flatMap((event) => {
    const sign = signOf(event);
    return sign === undefined ? [] : { ...event, sign };
  });
  const down = outages.filter(({ kind }) => kind === "down");
  const all: Leadership[] = [];
  for (const { node, time, sign } of signs) {
    const isRival = (other: NodeId): boolean =>
      signs.some((each) => each.time === time && each.node === other && each.sign === "found");
    const position = all.findLastIndex((each) => each.node === node);
    const own = all[position];
    const goesOn =
      own !== undefined &&
      own.end !== "gave up" &&
      all.slice(position + 1).every((later) => isRival(later.node)) &&
      !down.some((outage) => outage.node === node && outage.from < time && outage.until > own.from);
    if (goesOn && sign !== "elected")
      all[position] = { ...own, until: time, ...(sign !== "found" && { end: "gave up" }) };
    else if (sign !== "stepped down")
      all.push({ node, term: 0, from: time, until: time, isElected: sign === "elected", end: "fell silent" });
  }
  const lasting = all.map((leadership, i): Leadership => {
    const next = all[i + 1];
    // A probe finds a successor only some time after its election.
    if (leadership.end === "gave up" || next?.isElected === false) return leadership;
    if (next === undefined)
      return { ...leadership, until: Math.max(leadership.until, end), end: "end of run" };
    return { ...leadership, until: Math.max(leadership.until, next.from) };
  });
  const followersRefuse = history.client.every(
    ({ type, node, completeTime }) =>
      type !== "ok" || all.some((each) => each.node === node && each.from <= completeTime),
  );
  return lasting.map((leadership, i) => {
    const next = all[i + 1];
    const stepDown = signs.find(
      ({ node, time, sign }) => node === leadership.node && time > leadership.from && sign !== "found",
    );
    const served =
      followersRefuse && next ? lastServed(history, spans, leadership.node, next, stepDown?.time) : 0;
    return endedByOutage(
      served > leadership.until ? { ...leadership, until: served, isEndInferred: true } : leadership,
      down,
    );
  });
}

function signOf({ kind, detail }: ClusterEvent): Sign | undefined {
  if (kind === FOUND_LEADING || kind === "seen-leading") return "found";
  if (kind !== "logged") return undefined;
  return detail.event === "become-leader"
    ? "elected"
    : detail.event === "step-down"
      ? "stepped down"
      : undefined;
}

/** The end of the last operation that a node served after `next` began, while it could not hear from that leader. */
function lastServed(
  { client }: History,
  spans: readonly FaultSpan[],
  old: NodeId,
  next: Leadership,
  limit: Nanos = Infinity,
): Nanos {
  const span = spans.find(
    ({ from, until, cut }) =>
      from <= next.from && until >= next.from && cut.some(([a, b]) => a === next.node && b === old),
  );
  const until = Math.min(limit, span?.until ?? 0);
  const last = client.findLast(
    ({ type, node, invokeTime, completeTime }) =>
      type === "ok" && node === old && invokeTime > next.from && completeTime <= until,
  );
  return last?.completeTime ?? 0;
}
