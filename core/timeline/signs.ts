/**
 * Which of the requests that were not served say something about the whole system.
 *
 * A node that is dead, cut off or a follower fails while other nodes serve. So the failure of a node shows the beginning
 * of an outage only if that node had not failed while others still served. It shows that the outage lasts only if the
 * node does not go on failing once others serve again.
 */
import { listIn } from "../history/group.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import { type Moments, type Period, periodAt, union } from "./periods.ts";
import { isPlain } from "./symptoms.ts";
import {
  type Gap,
  gapsOf,
  isAnyServed,
  latestOf,
  type Miss,
  nodeGapsOf,
  type Track,
  workingAmong,
} from "./tracks.ts";

export interface Sign {
  readonly miss: Miss;
  readonly track: Track;
  /** The time around it in which no node served its kind. */
  readonly gap: Period;
  readonly showsBeginning: boolean;
  readonly showsLasting: boolean;
}

/** The nodes of a healthy cluster learn of a new leader within this time of each other. */
const SPREAD: Nanos = 250 * MILLISECOND;
/** Fewer failures in a row do not show that a node lags behind the others. */
const LAGGING = 3;

/** In the order in which they were seen. */
export function signsOf(all: readonly Track[], faultStarts: Moments): Sign[] {
  const rows = workingAmong(all).flatMap((track) =>
    nodeGapsOf({ ...track, misses: tellingMisses(track, all, faultStarts) }).map((row) => ({
      track,
      misses: row.misses,
      lag: lagOf(row, track),
    })),
  );
  // A rare kind does not show by itself that a node lags, but the frequent kinds do.
  const lags = new Map<NodeId, Period[]>();
  for (const { track, misses, lag } of rows)
    if (misses.length >= LAGGING && track.servedBy.get(misses[0].node)?.size)
      listIn(lags, misses[0].node).push(lag);
  for (const [node, periods] of lags) lags.set(node, union(periods));
  const signs: Sign[] = [];
  for (const { track, misses, lag } of rows)
    for (const miss of misses) {
      const showsBeginning = miss.seen < lag.from;
      const showsLasting = miss.seen >= lag.until;
      if ((showsBeginning || showsLasting) && !periodAt(lags.get(miss.node) ?? [], miss.seen))
        signs.push({ miss, track, gap: track.served.gapAt(miss.seen), showsBeginning, showsLasting });
    }
  return signs.sort((a, b) => a.miss.seen - b.miss.seen);
}

/** From the first to the last success of other nodes while one node failed. It ends before it begins if there was none. */
function lagOf({ misses, until }: Gap, { served }: Track): Period {
  return {
    from: served.gapAt(misses[0].seen + SPREAD).until,
    until: served.gapAt(Math.min(until, latestOf(misses, "proven")) - SPREAD).from,
  };
}

/**
 * An unclear error counts if two of these hold: it came with a fault, it went away again, and no other kind was served
 * meanwhile. Otherwise the state may rightly have changed, as when an item is sold out.
 */
function tellingMisses(track: Track, all: readonly Track[], faultStarts: Moments): readonly Miss[] {
  const plain = track.misses.filter(({ symptom }) => isPlain(symptom));
  if (!track.misses.some(({ symptom }) => symptom === "unclear")) return plain;
  return gapsOf(track).flatMap(({ from, until, misses }) => {
    const [first] = misses;
    const cameWithFault = isPlain(first.symptom) || faultStarts.between(from, first.ended) > 0;
    const isTotal =
      latestOf(misses, "sent") - first.sent > SECOND &&
      !isAnyServed(all, first.ended + SPREAD, latestOf(misses, "sent"));
    const counts = [cameWithFault, until < Infinity, isTotal].filter(Boolean).length >= 2;
    return misses.filter(({ symptom }) => isPlain(symptom) || (counts && symptom === "unclear"));
  });
}
