/**
 * A lease deletes all its keys at one revision. A read seldom falls between two such deletes, so a run ends with reads of
 * the past revisions at which keys may have gone.
 */
import type { Verdict } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import { type Findings, who } from "../findings.ts";
import { withBound } from "../tried-bound.ts";
import type { LeaseSignature } from "./lease.ts";

/** The acknowledged puts of each lease that has several. */
function siblingsIn(history: History<LeaseSignature>) {
  const puts = history.byFunction("put").filter((put) => put.type === "ok");
  return [...groupBy(puts, ({ input }) => input.lease).values()].filter((own) => own.length > 1);
}

/** The latest revisions that no acknowledged put has made, since the first lease had several keys. */
export function revisionsToRecall(history: History<LeaseSignature>, most: number): number[] {
  const made = new Set(history.byFunction("put").map(({ output }) => output?.revision));
  const head = history.byFunction("read").findLast(({ output }) => output)?.output?.revision ?? 0;
  const first = siblingsIn(history).reduce(
    (least, own) => Math.min(least, own[1]?.output.revision ?? least),
    Infinity,
  );
  const revisions: number[] = [];
  for (let revision = head; revision > first && revisions.length < most; revision--)
    if (!made.has(revision)) revisions.push(revision);
  return revisions;
}

export function checkRecalls(history: History<LeaseSignature>, findings: Findings): void {
  const siblings = siblingsIn(history);
  for (const recall of history.byFunction("recall")) {
    if (!recall.output?.keys) continue;
    const [keys, { revision }] = [new Set(recall.output.keys), recall.input];
    for (const puts of siblings) {
      const due = puts.filter(({ output }) => output.revision <= revision);
      const [there, gone] = [true, false].map((is) => due.find(({ input }) => keys.has(input.key) === is));
      if (there === undefined || gone === undefined) continue;
      const { lease, key } = gone.input;
      findings.add(
        "keys parted from their lease",
        "lease: all keys go at once",
        [gone.completeIndex, there.completeIndex, recall.completeIndex],
        () =>
          `${who(recall)} read the past revision ${revision}, and found key ${there.input.key} of lease ${lease}, but no longer its key ${key}.`,
        { lease, keys: [key, there.input.key] },
      );
    }
  }
}

export function withRecalls(verdict: Verdict, history: History<LeaseSignature>): Verdict {
  // Keys cannot part within a single revision.
  if (revisionsToRecall(history, 2).length < 2) return verdict;
  return withBound(
    verdict,
    // A store that ignores the revision of a read shows the present, in which all keys have gone.
    history.byFunction("recall").some(({ output }) => output?.keys?.length),
    {
      what: "whether the keys of a lease go at one revision",
      why: "no read of the past revisions at which they went has shown any key",
    },
  );
}
