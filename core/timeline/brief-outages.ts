/**
 * Finds the outages of a slow system that are too brief for any request to hang. Such an outage shows as a gap between
 * successes, in which responses were due. Chance makes such gaps too, so a gap that no fault explains needs more of those
 * responses. As for any outage, the lower bound leaves out the time that a request may be under way, so it is often 0.
 */
import type { Nanos } from "../history/op.ts";
import { sumOf } from "../statistics.ts";
import { HANG, patienceFor } from "./hang.ts";
import type { Outage, Setting } from "./outages.ts";
import { type Period, partitionPoint, periodAt } from "./periods.ts";
import { ofWitnesses, provenLength } from "./proof.ts";
import { isPlain } from "./symptoms.ts";
import { isAnyServed, isSlow, JITTER, type Miss, TAIL, type Track, workingAmong } from "./tracks.ts";

/** How many requests must have been due in a gap, so that it may have been an outage, and so that it was one. */
interface Witnesses {
  readonly possible: number;
  readonly certain: number;
}

const AT_A_FAULT: Witnesses = { possible: 1, certain: 3 };
/** Chance may make an outage in this share of the runs. */
const CHANCE = 0.01;
/** An outage that is known already stands for a gap if it has this share of the gap's length. */
const KNOWN_SHARE = 0.75;
/** A gap is unusual if it is so many times the longest gap in so many windows before the first fault. */
const UNUSUAL = { times: 3, windows: 4 };

/** Adds them to the outages that requests have proven. */
export function withBriefOutages(proven: readonly Outage[], setting: Setting): readonly Outage[] {
  const working = workingAmong(setting.tracks);
  if (!working.some(({ latency }) => isSlow(latency))) return proven;
  const groups = [working, ...(working.length > 1 ? working.map((track) => [track]) : [])];
  const atFaults = setting.faults
    .flatMap(({ doneBy, until }) => [doneBy, until])
    .flatMap((time) =>
      groups
        .flatMap((tracks) =>
          gapsAfter(time, tracks).flatMap((gap) => outageIn(gap, tracks, setting, AT_A_FAULT) ?? []),
        )
        .sort(byWeight)
        .slice(0, 1),
    );
  const elsewhere = groups
    .filter((tracks) => tracks.some(({ habit }) => habit === undefined))
    .flatMap((tracks) => unexplainedOutages(tracks, setting))
    .sort(byWeight);
  let all = proven;
  for (const brief of [...atFaults, ...elsewhere]) {
    const met = all.filter(({ from, until }) => from < brief.until && until > brief.from);
    const isKnown = ({ isOfAllNodes, least, length }: Outage): boolean =>
      isOfAllNodes && (least > 0 || !brief.isOfAllNodes || length >= KNOWN_SHARE * brief.length);
    if (!met.some((each) => isKnown(each) || (each.isUnresolved && !brief.isOfAllNodes)))
      all = [...all.filter((each) => !(brief.isOfAllNodes && met.includes(each))), brief];
  }
  return all;
}

function byWeight(a: Outage, b: Outage): number {
  return Number(b.isOfAllNodes) - Number(a.isOfAllNodes) || b.length - a.length;
}

/** Each request is late by chance with the probability `1 - TAIL`, and each success may be followed by such requests. */
function unexplainedOutages(tracks: readonly Track[], setting: Setting): Outage[] {
  const successes = sumOf(tracks.map(({ served }) => served.size));
  const certain = Math.log(CHANCE / successes) / Math.log(1 - TAIL);
  const needed = { possible: AT_A_FAULT.certain, certain };
  return setting.load
    .flatMap((load) => longGapsIn(load, tracks))
    .flatMap((gap) => outageIn(gap, tracks, setting, needed) ?? []);
}

/** Whether a slow system may have had an outage after `time` that the spread of its latency hides. */
export function mayHideOutage(time: Nanos, firstFault: Nanos, all: readonly Track[]): boolean {
  const tracks = workingAmong(all);
  if (!tracks.some(({ latency }) => isSlow(latency))) return false;
  return hasUnusualGap(time, firstFault, tracks) || tracks.some((each) => hasSpike(time, firstFault, each));
}

/** Whether requests took far longer just after `time` than before the first fault, and than a little later. */
function hasSpike(time: Nanos, firstFault: Nanos, { late, latency, tail }: Track): boolean {
  const window = patienceFor(latency);
  const slowest = (from: Nanos, until: Nanos): Nanos =>
    between(late, "sent", from, until).reduce((most, { sent, ended }) => Math.max(most, ended - sent), tail);
  const usual = Math.max(
    slowest(firstFault - UNUSUAL.windows * window, firstFault - tail),
    slowest(time + window, time + 2 * window),
  );
  return slowest(time - tail, time + window) > usual + Math.max(HANG.least, (tail - latency) / 2);
}

function hasUnusualGap(time: Nanos, firstFault: Nanos, tracks: readonly Track[]): boolean {
  const before = gapsIn(
    { from: firstFault - UNUSUAL.windows * windowOf(tracks), until: firstFault },
    tracks,
  ).filter(({ until }) => until <= firstFault);
  const usual = before.reduce((most, { from, until }) => Math.max(most, until - from), 0);
  return usual > 0 && gapsAfter(time, tracks).some(({ from, until }) => until - from > UNUSUAL.times * usual);
}

/** After this time, a request of any of these kinds has hung. */
function windowOf(tracks: readonly Track[]): Nanos {
  return Math.max(...tracks.map(({ latency }) => patienceFor(latency)));
}

function gapsAfter(time: Nanos, tracks: readonly Track[]): Period[] {
  return longGapsIn({ from: time, until: time + windowOf(tracks) }, tracks);
}

function longGapsIn(period: Period, tracks: readonly Track[]): Period[] {
  return gapsIn(period, tracks).filter(({ from, until }) => until - from > HANG.least);
}

/** The finite gaps in which none of these kinds was served. */
function gapsIn(period: Period, tracks: readonly Track[]): Period[] {
  const gaps: Period[] = [];
  for (let at = period.from; at < period.until;) {
    const own = tracks.map(({ served }) => served.gapAt(at));
    const from = Math.max(...own.map((gap) => gap.from));
    at = Math.min(...own.map((gap) => gap.until));
    if (Number.isFinite(at - from)) gaps.push({ from, until: at });
  }
  return gaps;
}

function outageIn(
  gap: Period,
  tracks: readonly Track[],
  setting: Setting,
  needed: Witnesses,
): Outage | undefined {
  const { faults, nodes } = setting;
  const { until } = gap;
  const due = tracks.flatMap((track) => dueIn(gap, track)).sort((a, b) => a.seen - b.seen);
  const [first, ...others] = due;
  const witnesses = ofWitnesses(due, faults, [...nodes]);
  if (witnesses.length < needed.possible) return undefined;
  // The more the latency varies, the longer are the gaps that chance makes.
  const least = HANG.least + Math.max(...tracks.map(({ tail, latency }) => tail - latency));
  if (first === undefined || !witnesses.some(({ seen }) => until - seen >= least)) return undefined;
  const load = periodAt(setting.load, first.sent);
  if (load === undefined || until >= load.until) return undefined;
  const from = Math.max(gap.from, first.sent + Math.min(...tracks.map(({ latency }) => latency)));
  const length = until - from;
  if (tracks.every((track) => staysSlow(track, { from, until }))) return undefined;
  const isOfAllNodes =
    witnesses.length >= needed.certain && 2 * new Set(due.map(({ node }) => node)).size > nodes.size;
  const outer = { from: Math.max(load.from, Math.min(first.sent, gap.from)), until };
  const isPartial = isAnyServed(setting.tracks, from + length / 4, until - length / 4);
  const slack = Math.max(...tracks.map(({ tail, latency }) => Math.max(tail, JITTER * latency)));
  const firstSent = witnesses.reduce((time, { sent }) => Math.min(time, sent), until);
  const waited = { from: Math.max(from, firstSent + slack), until: until - slack };
  const proven = isOfAllNodes && !isPartial ? provenLength(witnesses, waited, faults, [...nodes]) : 0;
  return {
    from,
    until,
    outer,
    inner: proven > 0 ? waited : { from: first.seen, until: first.seen },
    length,
    least: proven,
    most: until - outer.from,
    isOpen: false,
    f: isPartial ? tracks[0]?.f : undefined,
    isOfAllNodes,
    ...(!isOfAllNodes && { isUnresolved: true }),
    misses: [first, ...others],
  };
}

/** The requests that would have succeeded in the gap if all had been well. Each is `seen` when it was due. */
function dueIn({ from, until }: Period, { late, misses, latency, tail }: Track): Miss[] {
  if (!isSlow(latency)) return [];
  const failed = between(misses, "seen", from - tail, until + tail).filter(({ symptom }) => isPlain(symptom));
  return [...between(late, "sent", from - tail, until), ...failed]
    .map((miss) => ({ ...miss, seen: miss.sent + tail }))
    .filter(
      ({ seen, symptom, ended }) => from < seen && seen < until && (symptom !== "held" || ended >= until),
    );
}

/** A rise of the latency leaves a gap too. Then no request that is sent after the gap is back at the usual latency. */
function staysSlow({ late, succeeded, latency, tail }: Track, { from, until }: Period): boolean {
  const end = until + tail + (until - from) / 2;
  const waited = between(late, "sent", until - patienceFor(latency), end).filter(
    ({ sent, ended }) => until < ended && ended <= end && ended - sent > latency + (until - from) / 2,
  );
  return succeeded.between(until, end) <= waited.length;
}

/** The requests must be in the order of `time`. */
function between(misses: readonly Miss[], time: "seen" | "sent", from: Nanos, until: Nanos): readonly Miss[] {
  const rank = (at: Nanos): number => partitionPoint(misses.length, (i) => (misses[i] as Miss)[time] < at);
  return misses.slice(rank(from), rank(until));
}
