/**
 * The lower bound of an outage: the longest stretch throughout which requests show that the system did not serve.
 *
 * A silence, in which no request is outstanding, always ends the stretch: the system may have recovered and then failed
 * again. Only the ordinary gaps between the requests of a load are no silences.
 *
 * A request that times out may have been lost as soon as it was sent. So a wait for such requests ends the stretch too, with
 * two exceptions. Both need the wait to be free of new faults, since a new fault is a cause for a second outage.
 *
 * - One fault kept nodes stopped or cut off throughout the wait.
 * - The requests failed after each of several waits in a row. Separate outages would not meet every attempt.
 */
import { takesNodesOut } from "../fault.ts";
import type { FaultSpan } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import { victimsOf } from "./majority.ts";
import { type Period, periodAt, union } from "./periods.ts";
import type { Miss } from "./tracks.ts";

/** A longer time without requests may hide a recovery. */
export const SILENCE: Nanos = SECOND;
/** A shorter time without requests is a silence too, if it exceeds this length and so many mean gaps between requests. */
const SHORT_SILENCE = { least: 100 * MILLISECOND, gaps: 20 };
/** So many waits in a row are no coincidence. */
const IN_A_ROW = 2;

/** A time throughout which requests were seen to fail, and whether requests hung ever since the previous such time. */
interface Stretch {
  readonly from: Nanos;
  until: Nanos;
  readonly followsHang: boolean;
}

/** `misses` are the requests of an outage that had begun at `inner.from`, and had not ended at `inner.until`. */
export function provenLength(
  misses: readonly Miss[],
  inner: Period,
  allFaults: readonly FaultSpan[],
  nodes: readonly NodeId[],
): Nanos {
  if (inner.until <= inner.from) return 0;
  const faults = allFaults.filter(({ from, until }) => from <= inner.until && until >= inner.from);
  const gap = (inner.until - inner.from) / misses.length;
  const busy = busyPeriods(
    misses,
    Math.min(SILENCE, Math.max(SHORT_SILENCE.least, SHORT_SILENCE.gaps * gap)),
  );
  const witnesses = inner.until - inner.from <= SILENCE ? misses : ofWitnesses(misses, faults, nodes);
  let longest = 0;
  for (const [period, own] of groupBy(witnesses, ({ sent }) => periodAt(busy, sent))) {
    const isFirst = period === undefined || period.from <= inner.from;
    const from = isFirst ? inner.from : own.reduce((first, { seen }) => Math.min(first, seen), inner.until);
    for (const row of rowsOf(stretchesOf(own, { from, until: inner.until }), faults))
      longest = Math.max(longest, longestIn(row, faults));
  }
  return longest;
}

/** The periods in which requests were outstanding, joined across gaps of up to `gap`. Each period ends with such a gap. */
function busyPeriods(misses: readonly Miss[], gap: Nanos): Period[] {
  return union(misses.map(({ sent, ended }) => ({ from: sent, until: ended + gap })));
}

/** Requests hung between the stretches of the `row`, and no fault began. */
function longestIn(row: readonly Stretch[], faults: readonly FaultSpan[]): Nanos {
  let [longest, from, until] = [0, 0, Number.NEGATIVE_INFINITY];
  for (const stretch of row) {
    const isHeldUp = (fault: FaultSpan): boolean =>
      takesNodesOut(fault.effect) && fault.from <= until && fault.until >= stretch.from;
    if (stretch === row[0] || !(row.length > IN_A_ROW || faults.some(isHeldUp))) from = stretch.from;
    until = stretch.until;
    longest = Math.max(longest, until - from);
  }
  return longest;
}

/** A node that a fault has taken out of a majority fails whether or not the other nodes serve, so its requests prove nothing. */
export function ofWitnesses(
  misses: readonly Miss[],
  faults: readonly FaultSpan[],
  nodes: readonly NodeId[],
): Miss[] {
  const activeAt = ({ seen }: Miss): FaultSpan[] =>
    faults.filter(({ doneBy, until }) => doneBy <= seen && seen <= until);
  const groups = groupBy(misses, (miss) => String(activeAt(miss).map(({ index }) => index)));
  return [...groups.values()].flatMap((group) => {
    const victims = victimsOf(activeAt(group[0]), nodes);
    return 2 * victims.length < nodes.length ? group.filter(({ node }) => !victims.includes(node)) : group;
  });
}

function stretchesOf(misses: readonly Miss[], inner: Period): Stretch[] {
  const waits = busyPeriods(misses, SILENCE);
  const stretches: Stretch[] = [{ from: inner.from, until: inner.from, followsHang: false }];
  for (const { seen, proven } of misses.toSorted((a, b) => a.seen - b.seen)) {
    const [from, until] = [Math.min(seen, inner.until), Math.min(proven, inner.until)];
    const last = stretches.at(-1) as Stretch;
    if (from - last.until <= SILENCE) last.until = Math.max(last.until, until);
    else {
      const followsHang = waits.some((wait) => wait.from <= last.until + SILENCE && wait.until >= from);
      stretches.push({ from, until: Math.max(from, until), followsHang });
    }
  }
  return stretches;
}

/** Splits the stretches wherever no request hung between them, or a fault began. */
function rowsOf(stretches: readonly Stretch[], faults: readonly FaultSpan[]): Stretch[][] {
  const rows: Stretch[][] = [];
  for (const [i, stretch] of stretches.entries()) {
    const since = stretches[i - 1]?.until;
    if (
      since === undefined ||
      !stretch.followsHang ||
      faults.some(({ from, doneBy }) => doneBy > since && from <= stretch.from)
    )
      rows.push([]);
    rows.at(-1)?.push(stretch);
  }
  return rows;
}
