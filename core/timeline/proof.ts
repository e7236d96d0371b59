/**
 * The lower bound of an outage: the longest stretch throughout which requests show that the system did not serve.
 *
 * A request that times out may have been lost as soon as it was sent. So while all clients wait for such requests, as while
 * they send none, the system may have recovered and then failed again. Such a silence ends the stretch, with two
 * exceptions. Both need the silence to be free of new faults, since a new fault is a cause for a second outage.
 *
 * - Requests hung throughout the silence, under one fault that kept nodes stopped or cut off for all that time.
 * - The requests failed after each of several silences in a row. Separate outages would not meet every attempt.
 */
import { takesNodesOut } from "../fault.ts";
import type { FaultSpan } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import { victimsOf } from "./majority.ts";
import { type Period, union } from "./periods.ts";
import type { Miss } from "./tracks.ts";

/** A longer time without requests may hide a recovery. */
export const SILENCE: Nanos = SECOND;
/** So many silences in a row are no coincidence, if requests hung throughout each, or else. */
const IN_A_ROW = { hung: 2, idle: 4 };

/** A time with no silence in it, and whether a request hung throughout the silence before it. */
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
  if (inner.until - inner.from <= SILENCE) return Math.max(0, inner.until - inner.from);
  const faults = allFaults.filter(({ from, until }) => from <= inner.until && until >= inner.from);
  let longest = 0;
  for (const row of rowsOf(stretchesOf(ofWitnesses(misses, faults, nodes), inner), faults)) {
    const silences = row.slice(1);
    const isRepeated =
      silences.filter(({ followsHang }) => followsHang).length >= IN_A_ROW.hung ||
      silences.length >= IN_A_ROW.idle;
    let [from, until] = [0, Number.NEGATIVE_INFINITY];
    for (const stretch of row) {
      const isHeldUp = (fault: FaultSpan): boolean =>
        takesNodesOut(fault.effect) && fault.from <= until && fault.until >= stretch.from;
      if (stretch === row[0] || !(isRepeated || (stretch.followsHang && faults.some(isHeldUp))))
        from = stretch.from;
      until = stretch.until;
      longest = Math.max(longest, until - from);
    }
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
  const waits = union(misses.map(({ sent, ended }) => ({ from: sent, until: ended + SILENCE })));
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

/** Splits the stretches at each silence in which a fault began. */
function rowsOf(stretches: readonly Stretch[], faults: readonly FaultSpan[]): Stretch[][] {
  const rows: Stretch[][] = [];
  for (const [i, stretch] of stretches.entries()) {
    const since = stretches[i - 1]?.until;
    if (since === undefined || faults.some(({ from, doneBy }) => doneBy > since && from <= stretch.from))
      rows.push([]);
    rows.at(-1)?.push(stretch);
  }
  return rows;
}
