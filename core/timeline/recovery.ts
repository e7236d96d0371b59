/** How long it takes after the end of a fault until every node serves every kind of operation again. */
import { groupBy } from "../history/group.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Duration, Outage } from "./outages.ts";
import { type Period, partitionPoint } from "./periods.ts";
import { isPlain } from "./symptoms.ts";
import { type Miss, type Track, workingAmong } from "./tracks.ts";

export interface Recovery extends Duration {
  /** The last request that was not served; undefined if all were. */
  readonly last: Miss | undefined;
  /** How long some node that had failed was not seen to serve again, within the window. A limit has to allow for that. */
  readonly unconfirmed: Nanos;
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
  const returns = returnsOf(workingAmong(tracks), window);
  const confirmed = Math.max(from, ...returns.map(({ latest }) => latest));
  back = Math.max(back, confirmed);
  const awaited = returns.flatMap(({ first, wasAwaited }) => (wasAwaited ? first : []));
  const length = Math.min(Math.max(seen, proven, ...awaited), window.until) - from;
  const isUnresolved =
    (length === 0 && returns.length > 0) || [...unheard.values()].some(({ sent }) => sent > from + length);
  return {
    length,
    least: proven - from,
    most: Math.max(length, back - from),
    isOpen: back >= window.until,
    ...(isUnresolved && { isUnresolved }),
    last,
    unconfirmed: Math.max(length, Math.min(confirmed, window.until) - from),
  };
}

/** When a node that was failing at the end of the fault served again. No failure has to follow that end. */
interface Return {
  /** Its first response of a kind that it had failed. */
  readonly first: Nanos;
  /** The same, or the first success of another such kind if that came late. */
  readonly latest: Nanos;
  /** Whether it still held a request from the time of the fault, so that a client waited until then. */
  readonly wasAwaited: boolean;
}

function returnsOf(tracks: readonly Track[], window: Period): Return[] {
  const { from } = window;
  const failing = tracks.flatMap((track) =>
    [...track.servedBy].flatMap(([node, served]) => {
      const gap = served.gapAt(from);
      const isOwn = (miss: Miss): boolean => miss.node === node && miss.sent < gap.until;
      // On a slow network, a request can wait through a whole fault without counting as hung.
      const late = track.late.filter(({ seen, ended }) => seen < ended && ended >= gap.until);
      const misses = [...missesIn(track, gap), ...late].filter(isOwn);
      const waits = misses.filter(({ symptom, ended }) => symptom === "held" && ended >= gap.until);
      return misses.some(({ sent }) => sent < from) ? { node, until: gap.until, waits } : [];
    }),
  );
  return [...groupBy(failing, ({ node }) => node)].map(([node, kinds]) => {
    const response = nextResponse(tracks, { node, seen: from }, window);
    const first = Math.min(response, ...kinds.map(({ until }) => until));
    return {
      first,
      latest: Math.max(first, ...kinds.flatMap(({ until, waits }) => (waits.length > 0 ? until : []))),
      wasAwaited: kinds.some(({ waits }) => waits.some(({ sent }) => sent < from)),
    };
  });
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

function nextResponse(
  tracks: readonly Track[],
  { node, seen }: Pick<Miss, "node" | "seen">,
  { until }: Period,
): Nanos {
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
