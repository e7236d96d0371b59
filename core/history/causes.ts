/**
 * Which faults may have caused what a client saw. A checker asks this before it excuses anything by a fault.
 *
 * The answer errs towards a fault, since a missed cause is a false alarm. Its times are the widest that the history
 * allows, and a fault that names no victims may have hit any node.
 */
import type { FaultEffect } from "./declared.ts";
import { faultCall } from "./fault-call.ts";
import { coreIsolationOf, type FaultSpan, faultSpans, spanOf } from "./fault-spans.ts";
import type { History } from "./history.ts";
import { minorityStagesIn } from "./minority.ts";
import type { Nanos, NodeId } from "./op.ts";

export interface Question {
  readonly from: Nanos;
  readonly until: Nanos;
  /** Asks only for faults that hit this node, or a link of it. */
  readonly node?: NodeId | undefined;
  /** Asks only for faults that hit one of these two nodes, or the link between them in either direction. */
  readonly link?: readonly [NodeId, NodeId] | undefined;
  /** Asks only for faults with one of these effects, and for faults that declare no effect. */
  readonly effects?: readonly FaultEffect[] | undefined;
}

/** Returns the faults that may have been in force at some time from `from` to `until`, in the order of their starts. */
export type Causes = (question: Question) => FaultSpan[];

/** Besides the faults, the answers include the cuts by which Faultline itself tests a quorum or a minority. */
export function causesIn(history: Pick<History, "nemesis" | "end">): Causes {
  const heals = healsIn(history);
  const widened = (span: FaultSpan): FaultSpan =>
    untilHealed({ ...span, until: heals.get(`${span.fault} ${span.until}`) ?? span.until }, history);
  const spans = [...faultSpans(history).map(widened), ...ownCuts(history)];
  spans.sort((a, b) => a.from - b.from);
  let latest = Number.NEGATIVE_INFINITY;
  /** For each span, when it and all earlier spans have ended. */
  const ends = spans.map(({ until }) => {
    latest = Math.max(latest, until);
    return latest;
  });
  return (question) => {
    let [first, beyond] = [0, spans.length];
    while (first < beyond) {
      const middle = (first + beyond) >>> 1;
      if ((ends[middle] as Nanos) < question.from) first = middle + 1;
      else beyond = middle;
    }
    const found: FaultSpan[] = [];
    for (let span = spans[first]; span !== undefined && span.from <= question.until; span = spans[++first])
      if (span.until >= question.from && answers(span, question)) found.push(span);
    return found;
  };
}

function answers({ effect, nodes, cut }: FaultSpan, { node, link, effects }: Question): boolean {
  if (effect !== undefined && effects?.includes(effect) === false) return false;
  if (nodes.length + cut.length === 0) return true;
  if (node !== undefined && !nodes.includes(node) && !cut.some((pair) => pair.includes(node))) return false;
  if (link === undefined) return true;
  return cut.length > 0
    ? cut.some((pair) => link.every((end) => pair.includes(end)))
    : link.some((end) => nodes.includes(end));
}

/**
 * When each heal completed, by its fault and the time of its invocation. The span of a cut ends at that invocation, but
 * a heal may keep the links cut for long, as while it waits for a follower to fall behind.
 */
function healsIn({ nemesis }: Pick<History, "nemesis">): Map<string, Nanos> {
  const heals = new Map<string, Nanos>();
  for (const [i, { f, type, time }] of nemesis.entries()) {
    const { verb, fault } = faultCall(f);
    if (verb === "heal" && type !== "invoke") heals.set(`${fault} ${nemesis[i - 1]?.time}`, time);
  }
  return heals;
}

/** A start that has failed may have had a part of its effect, which lasts until a heal. */
function untilHealed(span: FaultSpan, { nemesis, end }: Pick<History, "nemesis" | "end">): FaultSpan {
  if (span.refused === undefined) return span;
  const heal = nemesis.find(({ index, type, f }) => {
    if (index < span.index || type !== "ok") return false;
    const { verb, fault } = faultCall(f);
    return verb === "heal" && (fault === span.fault || fault === "all");
  });
  return { ...span, until: heal?.time ?? end };
}

function ownCuts(history: Pick<History, "nemesis" | "end">): FaultSpan[] {
  const cut = (fault: string, from: Nanos, until: Nanos, nodes: readonly NodeId[]): FaultSpan => ({
    ...spanOf(fault, { time: from, index: -1, value: null }, until),
    effect: "cut",
    nodes,
  });
  const isolation = coreIsolationOf(history);
  const stages = minorityStagesIn(history).map(({ begin, end, away }) => {
    const asked = history.nemesis.findLast(({ index }) => index < begin.index) ?? begin;
    return cut("minority", asked.time, end.time, away);
  });
  return isolation ? [cut("core", isolation.from, isolation.until, []), ...stages] : stages;
}
