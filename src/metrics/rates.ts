/** How often something happened in a run, per hour. */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { sumOf } from "../../core/statistics.ts";
import { lengthOf, type Period } from "../../core/timeline/periods.ts";
import type { MeasuredRun } from "./measured-run.ts";
import type { Figure } from "./metric.ts";

const HOUR: Nanos = 3_600 * SECOND;
/** How long after a fault an election or a suspicion is attributed to that fault. */
export const AFTERMATH: Nanos = 20 * SECOND;

/** How many of these times there are per hour without faults. */
export function rateWithoutFaults(
  { faults, from, until }: MeasuredRun,
  times: readonly Nanos[],
): Figure | undefined {
  // Spans may overlap; what they cover counts once.
  const healthy: (readonly [from: Nanos, until: Nanos])[] = [];
  let since = from;
  for (const fault of [...faults, undefined]) {
    const next = fault?.from ?? until;
    if (next > since) healthy.push([since, next]);
    if (fault !== undefined) since = Math.max(since, fault.until + AFTERMATH);
  }
  const events = times.filter((time) => healthy.some(([a, b]) => time >= a && time < b));
  return perHour(events.length, sumOf(healthy.map(([a, b]) => b - a)));
}

/**
 * How many events there are per hour of the load, or of these `periods`. A client may learn of an event only after the
 * heal, so each event is the time in which it may have occurred, and counts if that time overlaps a period.
 */
export function rateOf(
  { from, sentUntil }: MeasuredRun,
  events: readonly Period[],
  periods?: readonly Period[],
): Figure | undefined {
  if (periods === undefined) return perHour(events.length, sentUntil - from);
  const own = events.filter((event) =>
    periods.some((each) => event.from < each.until && event.until >= each.from),
  );
  return perHour(own.length, lengthOf(periods));
}

function perHour(count: number, watched: Nanos): Figure | undefined {
  const exposure = watched / HOUR;
  return exposure > 0 ? { value: count / exposure, exposure } : undefined;
}
