/**
 * Finds the outages of a system: the times in which no node served some kind of operation.
 *
 * The signs are first cut into episodes, in each of which none of the failing kinds was served. So the requests of all
 * those kinds narrow the bounds, and nobody waits for the next request of a rare kind. An outage is a row of episodes
 * throughout which one kind kept failing, as writes do while reads come back.
 */

import type { FaultSpan } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import { withBriefOutages } from "./brief-outages.ts";
import { victimsOf } from "./majority.ts";
import { type Moments, type Period, partitionPoint, periodAt } from "./periods.ts";
import { ofWitnesses, provenLength, SILENCE } from "./proof.ts";
import { type Sign, signsOf } from "./signs.ts";
import { isPlain } from "./symptoms.ts";
import { isAnyServed, JITTER, latestOf, type Miss, type Track } from "./tracks.ts";

/** A length of time. A span without requests says nothing, so the true length is only known to lie within two bounds. */
export interface Duration {
  /** How long the clients were seen to go without service. This is the figure that is printed. */
  readonly length: Nanos;
  /** The lower bound, which verdicts use. */
  readonly least: Nanos;
  /** The upper bound; infinite if no request succeeded afterwards. */
  readonly most: Nanos;
  /** Whether it was not over when the load ended. */
  readonly isOpen: boolean;
  /** Set if responses stayed away, but too few requests were due to tell an outage from chance. */
  readonly isUnresolved?: boolean;
  /** How much the bounds allow for the time that a request is under way. More requests would not narrow that part. */
  readonly slack?: Nanos;
}

export interface Outage extends Duration, Period {
  /** It began no earlier and ended no later than this. */
  readonly outer: Period;
  /** It had begun and had not ended at these times, if `least` is above 0. */
  readonly inner: Period;
  /** The kind of operation that was not served, if other kinds were. */
  readonly f: string | undefined;
  /** False if too few nodes were asked, so that the other nodes may have served. */
  readonly isOfAllNodes: boolean;
  readonly misses: readonly [Miss, ...Miss[]];
}

export interface Setting {
  readonly tracks: readonly Track[];
  readonly load: readonly Period[];
  readonly faults: readonly FaultSpan[];
  /** The times by which the faults had taken effect. */
  readonly faultStarts: Moments;
  /** The nodes that the load asked. */
  readonly nodes: ReadonlySet<NodeId>;
}

/** An outage reaches back to its fault, and on to the next success, if that is no further away than this. */
export const REACH: Nanos = 500 * MILLISECOND;
/** Failures that a success follows within this time are only errors, unless they prove an outage. */
const BLINK: Nanos = 100 * MILLISECOND;
/** A load has paused if it sends no request of a kind for so many of its usual intervals. */
const PAUSE = 10;

/** So many earlier requests of each node are searched for one that still hangs. */
const PENDING = 10;

interface Episode {
  readonly signs: [Sign, ...Sign[]];
  /** For each kind that failed, its first sign. */
  readonly firsts: Map<Track, Sign>;
  /** The first later success of one of these kinds. */
  until: Nanos;
  /** When its last client stopped waiting. */
  ended: Nanos;
}

/** Whether an outage's figure is close enough to both bounds to stand for its true length. */
export function isPrecise({ length, least, most, isOpen, isUnresolved, slack = 0 }: Duration): boolean {
  const doubt = Math.max(most - length, length - least) - slack;
  return !isOpen && !isUnresolved && doubt <= Math.max(SECOND, length / 4);
}

/** The length that may follow "at least": the one that was seen if the requests prove most of it, or else the lower bound. */
export function shownAtLeast({ length, least }: Pick<Duration, "length" | "least">): Nanos {
  return length - least <= length / 4 ? length : least;
}

/** By beginning. Outages of different kinds may overlap. */
export function outagesIn(setting: Setting): readonly Outage[] {
  const episodes = episodesOf(signsOf(setting.tracks, setting.faultStarts), setting);
  /** For each episode, the last episode of the longest row that begins with it. */
  const ends = episodes.map((_, i) => i);
  const rows = new Map<Track, { readonly first: number; readonly last: Episode }>();
  for (const [i, episode] of episodes.entries())
    for (const track of episode.firsts.keys()) {
      const row = rows.get(track);
      if (row !== undefined && isOfNewVictims(track, row.last, episode, setting)) continue;
      const first =
        row !== undefined && keepsFailing(track, row.last, episode, setting)
          ? row.first
          : beginningOf(track, i, episodes, setting);
      rows.set(track, { first, last: episode });
      ends[first] = i;
    }
  const outages: Outage[] = [];
  let covered = -1;
  for (const [first, last] of ends.entries()) {
    if (last <= covered) continue;
    const outage = outageOf(episodes.slice(first, last + 1), setting);
    if (outage !== undefined) outages.push(outage);
    if (outage?.isOfAllNodes) covered = last;
  }
  return withBriefOutages(outages, setting).toSorted((a, b) => a.from - b.from);
}

function episodesOf(signs: readonly Sign[], setting: Setting): Episode[] {
  const episodes: Episode[] = [];
  for (const sign of signs) {
    const { miss, gap, track } = sign;
    const last = episodes.at(-1);
    if (
      last &&
      miss.seen < last.until &&
      gap.from <= last.signs[0].miss.seen &&
      !isApart(last, sign, setting)
    ) {
      last.signs.push(sign);
      if (!last.firsts.has(track)) last.firsts.set(track, sign);
      last.until = Math.min(last.until, gap.until);
      last.ended = Math.max(last.ended, miss.ended);
    } else
      episodes.push({ signs: [sign], firsts: new Map([[track, sign]]), until: gap.until, ended: miss.ended });
  }
  return episodes;
}

/** Whether the system may well have served between the episode and the sign, while nobody asked. */
function isApart({ signs, ended }: Episode, { miss, track }: Sign, { load, faultStarts }: Setting): boolean {
  if (periodAt(load, signs[0].miss.sent) !== periodAt(load, miss.sent)) return true;
  const silence = miss.sent - ended;
  return silence > SILENCE && (silence > PAUSE * track.interval || faultStarts.between(ended, miss.sent) > 0);
}

/** A kind fails first in episode `i`. Other kinds may have begun to fail just before, while it was not sent. */
function beginningOf(track: Track, i: number, episodes: readonly Episode[], setting: Setting): number {
  const sign = episodes[i]?.firsts.get(track) as Sign;
  const since = Math.max(sign.gap.from, sign.miss.seen - SILENCE);
  let first = i;
  for (let j = i - 1; j >= 0; j--) {
    const earlier = episodes[j] as Episode;
    if (earlier.signs[0].miss.seen < since || isApart(earlier, sign, setting)) break;
    if ([...earlier.firsts.values()].some(({ gap }) => gap.until > sign.miss.seen)) first = j;
  }
  return first;
}

function keepsFailing(track: Track, earlier: Episode, later: Episode, setting: Setting): boolean {
  const last = earlier.signs.findLast((sign) => sign.track === track) as Sign;
  const next = later.firsts.get(track) as Sign;
  if (last.gap.until !== next.gap.until || isApart(earlier, next, setting)) return false;
  if (next.miss.sent - last.miss.proven <= SILENCE) return true;
  // A rare kind fails in two outages of the other kinds, and is not sent between them.
  return ![...earlier.firsts].some(
    ([other, { gap }]) => later.firsts.has(other) && gap.until < next.miss.sent,
  );
}

/** Whether a kind, which was not sent for a while, has then failed only on nodes that a new fault had taken out. */
function isOfNewVictims(track: Track, earlier: Episode, later: Episode, { faults, nodes }: Setting): boolean {
  const missesIn = ({ signs }: Episode): Miss[] =>
    signs.flatMap((sign) => (sign.track === track ? sign.miss : []));
  const [since, misses] = [latestOf(missesIn(earlier), "proven"), missesIn(later)];
  const first = later.firsts.get(track) as Sign;
  if (first.gap.from > since || first.miss.sent - since <= SILENCE) return false;
  const newFaults = faults.filter(({ doneBy }) => doneBy > since);
  return ofWitnesses(misses, newFaults, [...nodes]).length === 0;
}

function outageOf(episodes: readonly Episode[], setting: Setting): Outage | undefined {
  const all = episodes.flatMap(({ signs }) => signs);
  const start = all.findIndex(({ showsBeginning }) => showsBeginning);
  const first = all[start];
  const lasting = withoutLateVictims(
    all.filter(({ showsLasting, miss }) => showsLasting && miss.ended >= (first?.miss.sent ?? 0)),
    setting,
  );
  const last = lasting.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const signs = all.slice(start);
  const load = periodAt(setting.load, first.miss.sent) as Period;
  const waiting = lasting.map(({ miss }) => miss);

  // Only the kinds that were not served in between bound it. A stale read may succeed on one node and fail on another.
  const lastFailed = lastFailureOf(lasting);
  const shown = lasting.reduce(
    (time, { miss, gap }) => Math.max(time, Math.min(miss.proven, gap.until)),
    lastFailed,
  );
  const spanning = lasting.filter(
    ({ gap }) => gap.from <= first.miss.seen && gap.until > lastFailed && gap.until + BLINK >= shown,
  );
  const ending = [...new Map(spanning.map((sign) => [sign.track, sign])).values()];
  const before = ending.length > 0 ? ending : [first];
  const servedLast = Math.max(load.from, ...before.map(({ gap }) => gap.from));
  const back = Math.min(...(ending.length > 0 ? ending : [last]).map(({ gap }) => gap.until));
  const outer = {
    from: Math.max(load.from, ...before.map(({ gap, track }) => gap.from - JITTER * track.latency)),
    until: back,
  };
  // A victim of a fault says nothing alone. The other nodes may serve while all their clients wait for lost requests.
  const ofMajority = provenByMajority(
    all,
    { from: outer.from, until: Math.min(back, latestOf(waiting, "ended") + REACH) },
    setting,
  );
  const victims = victimsAt(first.miss.seen, last.miss.seen, setting);
  const ofOthers = latestOf(
    waiting.filter(({ node }) => !victims.has(node)),
    "proven",
  );
  const proven = Math.min(
    latestOf(waiting, "proven"),
    Math.max(ofMajority ?? 0, ofOthers),
    back - JITTER * last.track.latency,
    load.until,
  );
  const inner = { from: first.miss.seen, until: proven };

  const asked = Math.max(servedLast, first.miss.sent);
  const fault = setting.faultStarts.gapAt(asked).from;
  const from = fault >= servedLast && asked - fault <= REACH ? fault : asked;
  // At the end of the load, clients wait for their lost requests, and send no others that could succeed.
  const isOpen = back >= load.until;
  const waited = latestOf(waiting, isOpen ? "sent" : "ended");
  // A refusal may come at once, whereas the first success takes its usual time.
  const isNear = back - waited <= REACH + last.track.latency;
  const until = Math.max(inner.until, from, Math.min(isNear ? back : waited, load.until));

  // Requests that were under way when it began or ended do not count as service.
  const margin = Math.min(REACH, (until - from) / 4);
  const isPartial = isAnyServed(setting.tracks, from + margin, until - margin);
  // One lost request among others that are served is no outage.
  if (signs.length === 1 && isPartial) return undefined;
  if (back - from < BLINK && (signs.length === 1 || inner.until <= inner.from)) return undefined;
  if ((isPartial || until - from < REACH) && isOneSlowRequest(signs, outer, setting)) return undefined;
  if (until - from < SECOND && isWarmUp(signs, until, setting)) return undefined;
  const isOfAllNodes = ofMajority !== undefined;
  const isProven = isOfAllNodes && (!isPartial || isPlain(last.miss.symptom));
  const misses = signs.map(({ miss }) => miss) as [Miss, ...Miss[]];
  return {
    from,
    until,
    outer,
    inner,
    length: until - from,
    least: isProven ? provenLength(misses, inner, setting.faults, [...setting.nodes]) : 0,
    most: outer.until - outer.from,
    slack: servedLast - outer.from,
    isOpen,
    f: isPartial ? unservedKind(signs, { from: from + margin, until: until - margin }) : undefined,
    isOfAllNodes,
    misses,
  };
}

/**
 * The victim of a fault goes on failing after the other nodes have come back. If a rare kind happens to go to that node,
 * it must not prolong the outage until the kind is next sent to another node.
 */
function withoutLateVictims(signs: readonly Sign[], setting: Setting): readonly Sign[] {
  const began = signs[0]?.miss.seen ?? 0;
  // A slow request says nothing either, if its kind was served just before and just after it.
  const telling = signs.filter(
    ({ miss, gap }) =>
      (gap.from <= began || gap.until - gap.from > REACH) &&
      !victimsAt(miss.sent, miss.seen, setting).has(miss.node),
  );
  const last = telling.length > 0 ? lastFailureOf(telling) : Infinity;
  const back = telling.reduce(
    (first, { gap }) => (gap.until > last ? Math.min(first, gap.until) : first),
    Infinity,
  );
  return signs.filter(({ miss }) => miss.seen < back || (miss.proven <= last && miss.proven < back));
}

/** A request that was lost says nothing about the time after it was sent, in which the system may have come back. */
function lastFailureOf(signs: readonly Sign[]): Nanos {
  return signs.reduce((last, { miss }) => Math.max(last, Math.min(miss.seen, miss.proven)), -Infinity);
}

/**
 * Until when most nodes are proven not to have served the kinds of these signs. That includes the nodes that had been
 * failing before. It is undefined if most nodes did not fail.
 */
function provenByMajority(
  signs: readonly Sign[],
  { from, until }: Period,
  { nodes }: Setting,
): Nanos | undefined {
  const latest = new Map<NodeId, Nanos>();
  const note = ({ node, proven }: Miss): unknown => latest.set(node, Math.max(latest.get(node) ?? 0, proven));
  for (const { miss } of signs) note(miss);
  for (const { misses, servedBy } of new Set(signs.map(({ track }) => track))) {
    const rank = (time: Nanos): number =>
      partitionPoint(misses.length, (i) => (misses[i] as Miss).seen <= time);
    for (const miss of misses.slice(Math.max(0, rank(from) - PENDING * nodes.size), rank(until)))
      if (miss.ended >= from && servedBy.get(miss.node)?.between(miss.seen, from) === 0) note(miss);
  }
  return [...latest.values()].sort((a, b) => b - a)[nodes.size >> 1];
}

/** Of three nodes, a node that was dead already and one late packet would otherwise make a failing majority. */
function isOneSlowRequest(signs: readonly Sign[], outer: Period, { faults, nodes }: Setting): boolean {
  const earlier = faults.filter(({ doneBy, until }) => doneBy < outer.from && until >= outer.until);
  const victims = victimsOf(earlier, [...nodes]);
  const others = signs.filter(({ miss }) => !victims.includes(miss.node));
  const isMinority = victims.length > 0 && 2 * victims.length < nodes.size;
  return isMinority && others.length === 1 && others[0]?.miss.symptom === "held";
}

/** The first requests of a run also open its connections, so they may be slow although the system serves. */
function isWarmUp(signs: readonly Sign[], until: Nanos, { faults }: Setting): boolean {
  return (
    signs.every(({ miss, gap }) => miss.symptom === "held" && gap.from === -Infinity) &&
    faults.every(({ from }) => from > until)
  );
}

function victimsAt(from: Nanos, until: Nanos, { faults, nodes }: Setting): Set<NodeId> {
  const active = faults.filter((fault) => fault.from <= until && fault.until >= from);
  return new Set(victimsOf(active, [...nodes]));
}

/** The kind that was served least often in the period. Of several such kinds, it is the one that failed most often. */
function unservedKind(signs: readonly Sign[], { from, until }: Period): string | undefined {
  const kinds = [...groupBy(signs, ({ track }) => track)].map(([{ f, served }, { length }]) => ({
    f,
    served: served.between(from, until),
    failed: length,
  }));
  return kinds.sort((a, b) => a.served - b.served || b.failed - a.failed)[0]?.f;
}
