/** A client that waits for a lock which another client holds, or that pauses as its holder, says nothing about the store meanwhile. */
import { groupBy } from "../history/group.ts";
import type { History, Operation } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { patienceFor } from "./hang.ts";
import { PAUSING, pauseIn } from "./requests.ts";
import { JITTER, type Miss, type Track } from "./tracks.ts";

/** The built-in operations that wait in line, each with the operation that ends the holder's turn. */
const RELEASES: ReadonlyMap<string, string> = new Map([
  ["acquire", "release"],
  ["campaign", "resign"],
]);

/** Takes the workload's own part out of the time of each successful request. */
export function withoutLockWaits(track: Track, history: History): Track {
  const ownPartOf = ownPartsIn(track.f, history);
  if (ownPartOf === undefined) return track;
  const slack = JITTER * track.latency;
  const shorten = (misses: readonly Miss[], usual: Nanos): Miss[] =>
    misses.flatMap((miss) => {
      const { before, after } = ownPartOf(history.columns.invokeIndex[miss.row] as number, miss.sent);
      if (before <= 0) return miss;
      const sent = miss.sent + before;
      if (miss.ended - sent <= usual) return [];
      return { ...miss, sent, seen: sent + slack, proven: miss.proven - after };
    });
  return {
    ...track,
    misses: shorten(track.misses, patienceFor(track.latency)).sort((a, b) => a.seen - b.seen),
  };
}

/** How much of a request's time may have passed before the store held it up, and how much afterwards. */
type OwnPart = (invokeIndex: number, sent: Nanos) => { readonly before: Nanos; readonly after: Nanos };

function ownPartsIn(f: string, history: History): OwnPart | undefined {
  const release = RELEASES.get(f);
  if (release !== undefined) {
    const freed = freedFor(history, f, release);
    return (index, sent) => ({ before: (freed.get(index) ?? sent) - sent, after: 0 });
  }
  if (f !== PAUSING) return undefined;
  const pauses = new Map(history.byFunction(f).map((each) => [each.invokeIndex, pauseIn(each)]));
  // Either the read before the pause or the write after it may have hung.
  return (index) => ({ before: pauses.get(index) ?? 0, after: pauses.get(index) ?? 0 });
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
