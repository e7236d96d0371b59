/** A client that waits for a lock which another client holds says nothing about the store during that time. */
import { groupBy } from "../history/group.ts";
import type { History, Operation } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { patienceFor } from "./hang.ts";
import { JITTER, type Miss, type Track } from "./tracks.ts";

/** The built-in operations that wait in line, each with the operation that ends the holder's turn. */
const RELEASES: ReadonlyMap<string, string> = new Map([
  ["acquire", "release"],
  ["campaign", "resign"],
]);

/** Lets the wait of each successful request begin when its lock became free. */
export function withoutLockWaits(track: Track, history: History): Track {
  const release = RELEASES.get(track.f);
  if (release === undefined) return track;
  const freed = freedFor(history, track.f, release);
  const shorten = (misses: readonly Miss[], usual: Nanos): Miss[] =>
    misses.flatMap((miss) => {
      const sent = freed.get(history.columns.invokeIndex[miss.row] as number) ?? -Infinity;
      if (sent <= miss.sent) return miss;
      return miss.ended - sent > usual ? { ...miss, sent, seen: sent + JITTER * track.latency } : [];
    });
  return {
    ...track,
    misses: shorten(track.misses, patienceFor(track.latency)).sort((a, b) => a.seen - b.seen),
    late: shorten(track.late, track.tail).sort((a, b) => a.sent - b.sent),
  };
}

/**
 * By the index of each invocation that got a lock: when the holder before it had released the lock. The time is infinite
 * if that holder's lease has expired instead, since no client sees when it does.
 */
function freedFor(history: History, acquire: string, release: string): ReadonlyMap<number, Nanos> {
  const successes = (f: string): Operation[] => history.byFunction(f).filter(({ type }) => type === "ok");
  const releases = groupBy(successes(release), ({ process }) => process);
  const grants = successes(acquire).filter(({ output }) => Object(output).ttl !== undefined);
  const freed = new Map<number, Nanos>();
  const holders = new Map<Operation["key"], Operation>();
  for (const grant of grants.sort((a, b) => a.completeIndex - b.completeIndex)) {
    const holder = holders.get(grant.key);
    holders.set(grant.key, grant);
    if (holder === undefined) continue;
    const end = releases
      .get(holder.process)
      ?.find(({ key, invokeIndex }) => key === holder.key && invokeIndex > holder.completeIndex);
    freed.set(grant.invokeIndex, end?.completeTime ?? Infinity);
  }
  return freed;
}
