/** Finds which node was leader when, in a system that has leaders. */
import type { ClusterEvent } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { MessageRecord } from "../../core/result.ts";
import { type Outage, outagesOf, type Traced } from "../../core/timeline/node-outages.ts";
import { termOf } from "../../protocols/wire/gist.ts";

/** One node leading one term. `term` is 0 in a system without terms. */
export interface Leadership {
  readonly node: NodeId;
  readonly term: number;
  readonly from: Nanos;
  readonly until: Nanos;
  /** False if `from` is only when it was first seen: by a probe, or when the run began. */
  readonly isElected?: boolean;
  /** Set if no node said so: it follows from who served clients, or sent heartbeats. */
  readonly isInferred?: boolean;
  /** Set if only its operations show that it still led after its successor's election. */
  readonly isEndInferred?: boolean;
  readonly end: "gave up" | "ended" | "taken down" | "fell silent" | "end of run";
}

/** Two nodes that led at the same time; `older` has the smaller term. */
export interface Overlap {
  readonly older: Leadership;
  readonly newer: Leadership;
  readonly from: Nanos;
  readonly until: Nanos;
}

/** What a node has become, by an event of its trace; undefined if the event is no change of role. */
export type RoleOf = (event: ClusterEvent) => { readonly leads: boolean; readonly term: number } | undefined;

/** Real backends record the roles that a system's `logs.role` reads. */
const logged: RoleOf = ({ kind, detail }) =>
  kind === "role" ? { leads: detail.leads === true, term: Number(detail.term) } : undefined;

/** The leaderships in the order of their start. One ends with the node's next role, or with its process. */
export function leadersOf(run: Traced, end: Nanos, roleOf: RoleOf = () => undefined): Leadership[] {
  const { trace } = run;
  const leaderships: Leadership[] = [];
  const open = new Map<NodeId, number>();
  const outages = outagesOf(run).filter(({ kind }) => kind === "down");
  const goesOn = ({ node, from }: Leadership, time: Nanos): boolean =>
    !outages.some((outage) => outage.node === node && outage.until > from && outage.from < time);
  const loaded = trace.find(({ kind }) => kind === "phase-load")?.time ?? -1;
  for (const event of trace) {
    const role = roleOf(event) ?? logged(event);
    if (role === undefined) continue;
    const { node, time, kind } = event;
    const position = open.get(node);
    const current = position === undefined ? undefined : leaderships[position];
    // A log may show one leadership in many lines.
    if (role.leads && current?.term === role.term && goesOn(current, time)) continue;
    if (position !== undefined)
      leaderships[position] = { ...(leaderships[position] as Leadership), until: time, end: "gave up" };
    open.delete(node);
    if (!role.leads) continue;
    open.set(node, leaderships.length);
    const isInferred = kind === "role" && event.detail.isInferred === true;
    const isFirstSeen =
      kind === "role" &&
      event.detail.isElected !== true &&
      (time <= loaded || (isInferred && leaderships.length === 0));
    leaderships.push({
      node,
      term: role.term,
      from: time,
      until: Math.max(time, end),
      end: "end of run",
      ...(isFirstSeen && { isElected: false }),
      ...(isInferred && { isInferred }),
    });
  }
  const hasTerms = trace.some(({ kind, detail }) => kind === "seen-leading" && Number(detail.term) > 0);
  const isProbed = leaderships.every(({ isInferred }) => isInferred && hasTerms);
  return (isProbed ? probed(trace) : leaderships).map((leadership) => endedByOutage(leadership, outages));
}

/**
 * When a leader followed another, or was elected again. Probes find the same leader many times, and an inferred leader
 * that serves again after its restart may be a fixed primary.
 */
export function electionsAmong(leaders: readonly Leadership[]): Nanos[] {
  const elected = leaders.filter(({ node, term, isElected, isInferred }, i) => {
    const last = leaders[i - 1];
    if (last === undefined) return isElected !== false;
    if (node !== last.node) return true;
    return term > 0 && last.term > 0 ? term !== last.term : isElected !== false && !isInferred;
  });
  return elected.map(({ from }) => from);
}

/** A leadership up to the first of these outages of its node. */
export function endedByOutage(leadership: Leadership, outages: readonly Outage[]): Leadership {
  // A line of a log may be read only after its node has gone down.
  const down = outages.find(
    ({ node, from, until }) => node === leadership.node && until > leadership.from && from < leadership.until,
  );
  if (down === undefined) return leadership;
  const isOwn = down.cause === "crashed" || down.cause === "exited";
  return { ...leadership, until: Math.max(leadership.from, down.from), end: isOwn ? "ended" : "taken down" };
}

/**
 * Messages show that a leader has stepped down only when it next speaks. It did so when a later term reached it, after its
 * last message in its own.
 */
export function endedByLaterTerm(leadership: Leadership, messages: readonly MessageRecord[]): Leadership {
  const { node, term, from, until } = leadership;
  const acted = messages.findLast(
    (each) => each.from === node && each.sent <= until && each.sent >= from && termOf(each) === term,
  )?.sent;
  let end = until;
  for (const message of messages) {
    const { to, arrived } = message;
    if (
      to === node &&
      arrived !== null &&
      arrived >= (acted ?? Infinity) &&
      arrived < end &&
      Number(termOf(message)) > term
    )
      end = arrived;
  }
  return end < until ? { ...leadership, until: end, end: "gave up" } : leadership;
}

/** For its bar: "leader, term 3". */
export function leaderLabel({ term, isInferred }: Leadership): string {
  return term > 0 ? `leader, term ${term}` : isInferred ? "leader (inferred)" : "leader";
}

/**
 * Without roles in the logs: from the first to the last probe that found a node leading a term, and each logged
 * promotion. Without terms, nothing is known between them.
 */
function probed(trace: readonly ClusterEvent[]): Leadership[] {
  const leaderships = new Map<string, Leadership>();
  for (const { kind, node, time, detail } of trace) {
    const isElected = kind === "logged" && detail.event === "become-leader";
    if (kind !== "seen-leading" && !isElected) continue;
    const term = Number(detail.term ?? 0);
    const name = `${node} ${term > 0 ? term : -time}`;
    leaderships.set(name, {
      node,
      term,
      from: leaderships.get(name)?.from ?? time,
      until: time,
      isElected: leaderships.get(name)?.isElected ?? isElected,
      end: "fell silent",
    });
  }
  return [...leaderships.values()];
}

export function overlapsOf(all: readonly Leadership[]): Overlap[] {
  const pairs: Overlap[] = [];
  for (let i = 0; i < all.length; i++) {
    for (let j = i + 1; j < all.length; j++) {
      const [a, b] = [all[i] as Leadership, all[j] as Leadership];
      if (a.node === b.node) continue;
      const from = Math.max(a.from, b.from);
      const until = Math.min(a.until, b.until);
      if (from >= until) continue;
      const [older, newer] = a.term <= b.term ? [a, b] : [b, a];
      pairs.push({ older, newer, from, until });
    }
  }
  return pairs;
}
