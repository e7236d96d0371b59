/**
 * Finds violations without a search in a register whose values are unique but for null, which every delete writes again.
 * The search soon finds a linearization of such a history if there is one, but has to try all orders to show that there
 * is none. Two rules prove the usual violations in O(n log n), and leave the rest to the search.
 */
import { lowerBound } from "../bisect.ts";
import { Accesses, INITIAL, NEVER, NONE } from "./accesses.ts";
import type { Member } from "./contradiction.ts";
import { decideByValues } from "./unique-values.ts";

/** Operations that contradict each other, whatever the others did. The model must be able to blind a compare-and-set. */
export function violationWithDeletes(accesses: Accesses): readonly Member[] | undefined {
  const all = Array.from({ length: accesses.length }, (_, position) => position);
  const deletes = all.filter((position) => accesses.writes[position] === INITIAL);
  if (deletes.length === 0) return undefined;
  const found = [amongValues(accesses), emptyWithoutDelete(accesses, all, deletes)];
  const shownAt = (core: readonly Member[]): number =>
    Math.max(...core.map(({ position }) => (accesses.completed[position] as number) % NEVER));
  return found.filter((core) => core !== undefined).sort((a, b) => shownAt(a) - shownAt(b))[0];
}

/**
 * Takes each delete for the write of a new value, and forgets what was observed of null. A linearization of the history is
 * also one of that simpler history. This finds a deleted value that returns.
 */
function amongValues(accesses: Accesses): readonly Member[] | undefined {
  const { length, reads, writes, excludes } = accesses;
  const simpler = new Accesses(accesses);
  const forgotten = (value: number | undefined): number => (value === INITIAL ? NONE : (value as number));
  let unused = accesses.values;
  for (let i = 0; i < length; i++)
    simpler.add(
      forgotten(reads[i]),
      writes[i] === INITIAL ? unused++ : (writes[i] as number),
      forgotten(excludes[i]),
    );
  const decided = decideByValues(simpler, true);
  if (decided.kind !== "violation") return undefined;
  return decided.core.map((member) =>
    reads[member.position] === INITIAL ? { ...member, blind: true } : member,
  );
}

/** An operation found the register empty after a write had completed, although no delete can have come between the two. */
function emptyWithoutDelete(
  { reads, writes, invoked, completed }: Accesses,
  all: readonly number[],
  deletes: readonly number[],
): readonly Member[] | undefined {
  const [start, end] = [(i: number) => invoked[i] as number, (i: number) => completed[i] as number];
  const finished = all.filter((i) => end(i) !== NEVER).sort((a, b) => end(a) - end(b));
  const written = finished.filter((i) => writes[i] !== NONE && writes[i] !== INITIAL);
  const latestWrite = runningBest(written, start);
  const longestDelete = runningBest(deletes, end);
  for (const reader of finished.filter((i) => reads[i] === INITIAL)) {
    const write = latestWrite[lowerBound(written, (i) => end(i) < start(reader)) - 1];
    const deletion = longestDelete[lowerBound(deletes, (i) => start(i) < end(reader)) - 1];
    if (write !== undefined && (deletion === undefined || end(deletion) < start(write)))
      return [
        { position: write, blind: reads[write] !== NONE },
        { position: reader, blind: false },
      ];
  }
  return undefined;
}

/** For each prefix of the operations, the one with the greatest measure. */
function runningBest(operations: readonly number[], measure: (operation: number) => number): number[] {
  let best: number | undefined;
  return operations.map((each) => {
    best = best === undefined || measure(each) > measure(best) ? each : best;
    return best;
  });
}
