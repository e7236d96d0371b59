/** Finds the watches that broke and were never resumed. Only a resumed watch shows whether its revisions were compacted. */
import { STOPPED, type WatchSignature } from "../../checkers/watch/signature.ts";
import type { ClientNote } from "../../core/cluster/client-notes.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";

/** `watches` are the operations of that name. A watch that is still under way when the clients stop sending has not broken. */
export function hasUnresumedWatch(watches: readonly Operation[], sentUntil: Nanos): boolean {
  /** A client that resumes a watch names the invocation that first opened it. */
  const broken = new Set<number>();
  const openedBy = new Map<Process, number>();
  /** The watches that the store has canceled. Each later operation on their stream repeats why they ended. */
  const canceled = new Set<string>();
  for (const { process, type, input, output, invokeIndex, completeTime } of watches) {
    const { resumes, continues }: Partial<WatchSignature["watch"]["in"]> = Object(input);
    const first = (continues ? openedBy.get(process) : resumes) ?? invokeIndex;
    openedBy.set(process, first);
    const { watches: outcomes = [] }: Partial<WatchSignature["watch"]["out"]> = Object(output);
    for (const [i, { responses }] of outcomes.entries())
      if (responses.some(({ kind }) => kind === "canceled")) canceled.add(`${process} ${i}`);
      else if (!continues) canceled.delete(`${process} ${i}`);
    const hasBroken = outcomes.some(
      ({ ended }, i) => ended !== "" && ended !== STOPPED && !canceled.has(`${process} ${i}`),
    );
    if (type === "ok" && !hasBroken) broken.delete(first);
    // A new watch that could not be opened has no position to fall behind from.
    else if ((hasBroken || continues) && completeTime < sentUntil) broken.add(first);
  }
  return broken.size > 0;
}

/** The same for the watches of caches, by their notes until the end of the load. */
export function hasUnresumedCache(notes: readonly ClientNote[], until: Nanos): boolean {
  const latest = new Map<Process, ClientNote>();
  for (const note of notes)
    if (note.time < until && (note.did === "watch" || note.did === "unwatch")) latest.set(note.process, note);
  return [...latest.values()].some((note) => note.did === "unwatch" && note.why === "broken");
}
