/**
 * Corrects the symptoms of requests by what the system does when it is well. An operation may block on purpose, an error
 * may be an everyday response, and a follower may refuse with any error.
 */
import { groupBy } from "../history/group.ts";
import { SECOND } from "../runtime/runtime.ts";
import { patienceFor, promptKinds, STALL } from "./hang.ts";
import { type Period, periodAt } from "./periods.ts";
import { isPlain } from "./symptoms.ts";
import {
  gapsOf,
  isAnyServed,
  JITTER,
  latestOf,
  type Miss,
  nodeGapsOf,
  patternOf,
  type Track,
} from "./tracks.ts";

/** What happens on so many separate occasions without a fault is a habit. */
const OCCASIONS = 3;
/** A kind blocks on purpose if it has such an occasion for this share of its successes. */
const BLOCKING_SHARE = 0.05;
/** A node refuses because of its own state if it fails so often in a row, while other nodes succeed as often. */
const ONE_SIDED = 8;

/** The `unconditional` kinds are writes that no state gives a reason to refuse. */
export function withoutHabits(
  tracks: readonly Track[],
  calm: readonly Period[],
  unconditional: readonly string[],
): Track[] {
  const isCalm = ({ sent, ended }: Miss): boolean => (periodAt(calm, sent)?.until ?? -1) >= ended;
  const ofNodes = new Set(tracks.flatMap(errorsOfNodes));
  return tracks.map((track) => {
    const everyday = everydayErrors(track, isCalm);
    const stopped = new Set(unconditional.includes(track.f) ? lastingMisses(track) : []);
    const isPrompt = promptKinds(unconditional).includes(track.f);
    // A stall of a prompt kind is an outage, however often it comes.
    const isStalled = ({ symptom, sent, seen, ended }: Miss): boolean =>
      symptom === "held" && isPrompt && Math.min(track.served.gapAt(seen).until, ended) - sent > STALL;
    const isWaiting = ({ symptom, sent, seen, ended }: Miss): boolean =>
      symptom !== "refused" &&
      ended - sent > patienceFor(track.latency) &&
      isAnyServed(tracks, (sent + ended) / 2, ended - (seen - sent));
    const isBlocking = isHabit(track, calm, (miss) => isCalm(miss) && isWaiting(miss));
    const habits = isBlocking ? track.misses.filter((miss) => isCalm(miss) && isWaiting(miss)) : [];
    const longest = habits.reduce((most, { sent, ended }) => Math.max(most, ended - sent), 0);
    // A prompt kind has nothing to wait for on purpose, so a habit excuses only waits like its own.
    const excused = isPrompt ? JITTER * longest : Infinity;
    const misses: Miss[] = [];
    for (const miss of track.misses) {
      if (isBlocking && isWaiting(miss) && miss.ended - miss.sent <= excused && !isStalled(miss)) continue;
      if (isPlain(miss.symptom)) misses.push(miss);
      // A client has refused such a call by itself, as when it releases a lock that it does not hold.
      else if (miss.ended === miss.sent) continue;
      else if (ofNodes.has(miss.error) || stopped.has(miss)) misses.push({ ...miss, symptom: "unavailable" });
      else misses.push(everyday.has(miss.error) ? { ...miss, symptom: "refused" } : miss);
    }
    return withRefusalsServed({ ...track, misses });
  });
}

/** The requests of the long gaps after a kind's first success. A gap of conflicts is over sooner. */
function lastingMisses(track: Track): Miss[] {
  return gapsOf(track).flatMap(({ from, misses }) =>
    from > -Infinity && misses.length >= ONE_SIDED && latestOf(misses, "sent") - misses[0].ended > SECOND
      ? misses
      : [],
  );
}

/** A prompt refusal is a response, if it comes from a node that also lets such requests succeed. */
function withRefusalsServed(track: Track): Track {
  const { misses, served, servedBy, latency } = track;
  const refusals = misses.filter(
    ({ symptom, sent, ended, node }) =>
      symptom === "refused" && ended - sent <= patienceFor(latency) && servedBy.get(node)?.size,
  );
  const byNode = groupBy(refusals, ({ node }) => node);
  const ends = (some: readonly Miss[] = []): number[] => some.map(({ ended }) => ended);
  return {
    ...track,
    served: served.with(ends(refusals)),
    servedBy: new Map([...servedBy].map(([node, own]) => [node, own.with(ends(byNode.get(node)))])),
  };
}

/** Whether such requests keep alternating with the successes of their own nodes. */
function isHabit(track: Track, calm: readonly Period[], isSuch: (miss: Miss) => boolean): boolean {
  const such = { ...track, misses: track.misses.filter(isSuch) };
  const occasions = Math.min(gapsOf(such).length, nodeGapsOf(such).length);
  const successes = calm.reduce((sum, { from, until }) => sum + track.served.between(from, until), 0);
  return occasions >= Math.max(OCCASIONS, BLOCKING_SHARE * successes);
}

/** The errors that mostly come from a node which serves nothing of a kind, while other nodes do. */
function errorsOfNodes(track: Track): string[] {
  return byPattern(track).flatMap((misses) => {
    const oneSided = nodeGapsOf({ ...track, misses })
      .map((gap) => gap.misses)
      .filter((row) => row.length >= ONE_SIDED && gapsOf({ ...track, misses: row }).length >= ONE_SIDED / 2)
      .filter((row) => track.served.between(row[0].seen, latestOf(row, "sent")) >= ONE_SIDED);
    const count = oneSided.reduce((sum, { length }) => sum + length, 0);
    return 2 * count > misses.length ? [...new Set(misses.map(({ error }) => error))] : [];
  });
}

/** The errors that keep coming between successes while no fault is in force, as those of conflicts do. */
function everydayErrors(track: Track, isCalm: (miss: Miss) => boolean): Set<string> {
  const everyday = byPattern(track).filter(
    (misses) =>
      gapsOf({ ...track, misses }).filter((gap) => isCalm(gap.misses[0]) && gap.misses.length < ONE_SIDED)
        .length >= OCCASIONS,
  );
  return new Set(everyday.flatMap((misses) => misses.map(({ error }) => error)));
}

/** The misses whose symptoms are not plain, grouped by the patterns of their errors. */
function byPattern({ misses }: Track): Miss[][] {
  const doubtful = misses.filter(({ symptom }) => !isPlain(symptom));
  const patterns = new Map(
    [...new Set(doubtful.map(({ error }) => error))].map((error) => [error, patternOf(error)]),
  );
  return [...groupBy(doubtful, ({ error }) => patterns.get(error)).values()];
}
