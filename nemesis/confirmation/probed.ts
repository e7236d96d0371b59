/** What the probes show of the victims of one injection. */
import { takesNodesOut } from "../../core/fault.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { ProbeRecord } from "../../core/history/probe-records.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { nanosOf } from "../../core/timeline/gaps.ts";

/** A healthy node may fail a probe now and then, but not so often in a row. */
const LEAST_MISSES = 3;
/** A younger probe may still be on its way. */
const LEAST_AGE: Nanos = 250 * MILLISECOND;

export interface Course {
  /** When the start of the injection was invoked, and when it completed. */
  readonly from: Nanos;
  readonly doneBy: Nanos;
  /** The time until which the probes can speak for it. */
  readonly until: Nanos;
}

/**
 * The first of the `victims` that served one kind of probe just before the injection, and none of that kind in the second
 * half of the injection. Only the time counts in which none of the `others` can be the reason.
 */
export function stalledAmong(
  victims: readonly NodeId[],
  probes: readonly ProbeRecord[],
  course: Course,
  others: readonly FaultSpan[],
): NodeId | undefined {
  const lastSent = nanosOf(probes.at(-1)?.sent ?? 0);
  const own = probes.filter(({ node }) => victims.includes(node));
  const hasStalled = (row: readonly ProbeRecord[]): boolean => {
    const served = row.findLast(({ ok }) => ok);
    // The injection may have caught the very last probe before it.
    const [justBefore] = row.filter(({ sent }) => nanosOf(sent) < course.from).slice(-2);
    if (served === undefined || justBefore === undefined || served.end < justBefore.sent) return false;
    const until = Math.min(course.until, lastSent, explainedFrom(nanosOf(served.sent), others));
    const misses = row
      .slice(row.indexOf(served) + 1)
      .filter(({ sent }) => course.doneBy <= nanosOf(sent) && nanosOf(sent) <= until - LEAST_AGE);
    const half = (course.doneBy + until) / 2;
    return misses.length >= LEAST_MISSES && !row.some(({ ok, end }) => ok && nanosOf(end) >= half);
  };
  return [...groupBy(own, ({ node, kind }) => `${node} ${kind}`).values()].find(hasStalled)?.[0].node;
}

/** When another fault can first explain a stall. A fault that takes nodes out does so only by its heal, if the node has served under it. */
function explainedFrom(servedAt: Nanos, others: readonly FaultSpan[]): Nanos {
  const times = others
    .filter(({ until }) => until >= servedAt)
    .map(({ effect, from, doneBy, until }) => (takesNodesOut(effect) && doneBy < servedAt ? until : from));
  return Math.min(...times);
}

/** Whether the node has served a probe that was sent at this time or later. */
export function hasServedSince(node: NodeId, probes: readonly ProbeRecord[], time: Nanos): boolean {
  return probes.some((probe) => probe.node === node && probe.ok && nanosOf(probe.sent) >= time);
}

/** Whether the node has served after the start, and has missed no probe since that start was invoked. */
export function wentOnServing(node: NodeId, probes: readonly ProbeRecord[], course: Course): boolean {
  const isMissed = ({ ok, sent }: ProbeRecord): boolean =>
    !ok && course.from <= nanosOf(sent) && nanosOf(sent) <= course.until - LEAST_AGE;
  return (
    hasServedSince(node, probes, course.doneBy) &&
    !probes.some((each) => each.node === node && isMissed(each))
  );
}
