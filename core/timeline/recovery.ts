/** How long it takes after the end of a fault until every node serves every kind of operation again. */
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Duration, Outage } from "./outages.ts";
import { type Period, partitionPoint } from "./periods.ts";
import { isPlain } from "./symptoms.ts";
import { type Miss, type Track, workingAmong } from "./tracks.ts";

export interface Recovery extends Duration {
  /** The last request that was not served; undefined if all were. */
  readonly last: Miss | undefined;
}

/** A system that fails again within this time had not recovered. */
export const RELAPSE: Nanos = 5 * SECOND;

/**
 * `window` reaches from the end of the fault to the next fault, or to the end of the load. Failures between successes
 * count only for the kinds that are `reliable`, since other kinds fail now and then in any case. A request that
 * `isOfDeadConnection` shows neither that its node is down, nor that it is back.
 */
export function recoveryIn(
  window: Period,
  tracks: readonly Track[],
  outages: readonly Outage[],
  reliable: ReadonlySet<Track>,
  isOfDeadConnection: (miss: Miss) => boolean,
): Recovery {
  const { from } = window;
  let [proven, seen] = [from, from];
  let back = Math.min(...tracks.map(({ served }) => served.gapAt(from).until));
  let last: Miss | undefined;
  for (const outage of outages) {
    if (outage.outer.from > from || outage.until <= from || outage.from >= window.until) continue;
    seen = Math.max(seen, outage.until);
    back = Math.max(back, outage.outer.until);
    if (outage.least === 0) continue;
    for (const miss of outage.misses) {
      const time = Math.min(miss.proven, outage.inner.until, window.until);
      if (time > proven && miss.seen <= window.until) [proven, last] = [time, miss];
    }
  }
  const unheard = new Map<NodeId, Miss>();
  const ofNodes = workingAmong(tracks).flatMap((track) =>
    missesIn(track, window).map((miss) => ({ track, miss })),
  );
  for (const { track, miss } of ofNodes.sort((a, b) => a.miss.sent - b.miss.sent)) {
    const gap = track.servedBy.get(miss.node)?.gapAt(miss.seen) as Period;
    if (isOfDeadConnection(miss)) {
      if (gap.from <= from) unheard.set(miss.node, miss);
      continue;
    }
    const isRelapse =
      miss.symptom !== "held" &&
      reliable.has(track) &&
      miss.sent <= proven + RELAPSE &&
      miss.ended <= window.until;
    if (gap.from > from && !isRelapse) continue;
    const time = Math.min(miss.proven, gap.until, window.until);
    if (time > proven) [proven, last] = [time, miss];
  }
  if (last !== undefined && proven > seen) back = Math.max(back, nextSign(tracks, last, proven, window));
  for (const miss of unheard.values()) back = Math.max(back, nextSign(tracks, miss, from, window));
  const length = Math.min(Math.max(seen, proven), window.until) - from;
  return {
    length,
    least: proven - from,
    most: Math.max(length, back - from),
    isOpen: back >= window.until,
    ...([...unheard.values()].some(({ sent }) => sent > from + length) && { isUnresolved: true }),
    last,
  };
}

/** The requests that show that their node has not recovered. Where nodes have roles, a refusal does not show that. */
function missesIn(track: Track, window: Period): Miss[] {
  return seenIn(track, window).filter(
    ({ symptom }) => isPlain(symptom) && (symptom !== "unavailable" || track.isServedByAll),
  );
}

/** When the node of the miss first served after `time`. A node that has come back as a follower only responds. */
function nextSign(tracks: readonly Track[], miss: Miss, time: Nanos, window: Period): Nanos {
  const next = tracks.flatMap(({ servedBy }) => servedBy.get(miss.node)?.gapAt(time).until ?? []);
  return Math.min(...next, nextResponse(tracks, miss, window));
}

function nextResponse(tracks: readonly Track[], { node, seen }: Miss, { until }: Period): Nanos {
  const refusals = tracks.flatMap(
    (track) =>
      seenIn(track, { from: seen, until }).find((miss) => miss.node === node && miss.symptom !== "silent") ??
      [],
  );
  return Math.min(...refusals.map(({ ended }) => ended));
}

function seenIn({ misses }: Track, { from, until }: Period): readonly Miss[] {
  const rank = (time: Nanos): number =>
    partitionPoint(misses.length, (i) => (misses[i] as Miss).seen <= time);
  return misses.slice(rank(from), rank(until));
}
