/** The order of the revisions in linearizable responses, for histories that do not show every change of the store. */
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import { visitPrecedents } from "../precedence.ts";
import type { Act } from "./lease-lifetime.ts";

const GUARANTEE = "revision order";

/** The revision in the response to an operation. */
export interface Stamp {
  readonly by: Act & { readonly f: string };
  readonly revision: number;
  /** Whether the operation certainly made that revision. */
  readonly isWrite: boolean;
  /** The last revision that the operation saw, if it went on to follow the changes. */
  readonly reached?: number;
}

/**
 * No response is older than one that had arrived before its request, and each write has a new revision of its own.
 * `first` is the revision of the empty store, if that is known.
 */
export function checkRevisionOrder(stamps: readonly Stamp[], findings: Findings, first = -Infinity): void {
  for (const { by, revision, isWrite } of stamps)
    if (revision - Number(isWrite) < first)
      findings.add(
        isWrite ? "revision did not grow" : "stale read",
        GUARANTEE,
        [by.invokeIndex, by.completeIndex],
        () =>
          `The ${by.f} of ${who(by)} returned revision ${revision}, although the store has revision ${first} before its first write.`,
        { revision },
      );
  visitPrecedents(
    stamps.map((stamp) => ({
      stamp,
      invokeIndex: stamp.by.invokeIndex,
      completeIndex: stamp.by.completeIndex,
    })),
    ({ stamp }) => reachedBy(stamp),
    ({ stamp: { by, revision, isWrite } }, { stamp: earlier }) => {
      const known = reachedBy(earlier);
      if (revision - Number(isWrite) >= known) return;
      findings.add(
        isWrite ? "revision did not grow" : "stale read",
        GUARANTEE,
        [earlier.by.completeIndex, by.invokeIndex, by.completeIndex],
        () =>
          `The ${by.f} of ${who(by)} returned revision ${revision}, although ${who(earlier.by)} had seen revision ${known} before it was invoked.`,
        { revision, earlierRevision: known },
      );
    },
  );
  const writers = new Map<number, Stamp["by"]>();
  for (const { by, revision } of stamps.filter(({ isWrite }) => isWrite)) {
    const other = writers.get(revision);
    if (other === undefined) writers.set(revision, by);
    else
      findings.add(
        "two writes share a revision",
        GUARANTEE,
        [other.completeIndex, by.completeIndex],
        () =>
          `The ${other.f} of ${who(other)} and the ${by.f} of ${who(by)} were both acknowledged with revision ${revision}.`,
        { revision },
      );
  }
}

/** Gives, for a revision, the first operation whose response showed that the store had reached it. */
export function firstToReach(stamps: readonly Stamp[]): (revision: number) => Stamp["by"] | undefined {
  const records: Stamp[] = [];
  for (const stamp of stamps.toSorted((a, b) => a.by.completeIndex - b.by.completeIndex))
    if (records.length === 0 || reachedBy(stamp) > reachedBy(records.at(-1) as Stamp)) records.push(stamp);
  return (revision) => records[lowerBound(records, (each) => reachedBy(each) < revision)]?.by;
}

function reachedBy({ revision, reached = revision }: Stamp): number {
  return reached;
}
