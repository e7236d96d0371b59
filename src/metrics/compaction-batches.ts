/**
 * Whether a compaction of etcd needed a second batch, which its log does not say. A compaction reads every stored version
 * up to its revision: one for each key that was alive at the last compaction, and one for each change of a key since then.
 */
import type { Operation } from "../../core/history/history.ts";

/** The versions that etcd reads in one transaction. The last flag wins over the option. */
export function batchLimitOf(options: unknown): number {
  const { flags = [], compactionBatchLimit } = Object(options);
  return Number(/.*compaction-batch-limit[= ](\d+)/.exec(flags.join(" "))?.[1] ?? compactionBatchLimit);
}

/** The history gives only bounds for the number of versions, so the result is undefined if the limit lies between them. */
export function exceedsBatch(
  operations: readonly Operation[],
  limit: number,
  initialKeys: number,
): boolean | undefined {
  const attempts = operations.filter(({ type }) => type !== "fail");
  const compactions = attempts
    .filter(({ f }) => f === "compact")
    .map(({ type, input }) => ({ type, revision: Number(Object(input).revision ?? input) }))
    .sort((a, b) => a.revision - b.revision)
    .map(({ type, revision }, i, all) => ({ type, revisions: revision - (all[i - 1]?.revision ?? 1) }));
  if (compactions.length === 0) return undefined;
  const done = compactions.filter(({ type }) => type === "ok");
  if (done.some(({ revisions }) => Math.max(revisions, initialKeys) > limit)) return true;
  const named = attempts.map(({ input }) => keysIn(input));
  const keys = new Set(named.flat()).size;
  const widest = named.reduce((most, { length }) => Math.max(most, length), 0);
  // One revision may delete many keys, but each of those was alive before or has been put since.
  const most = (revisions: number): number =>
    initialKeys + Math.max(revisions, 2 * (keys + widest * revisions));
  return compactions.every(({ revisions }) => most(revisions) < limit) ? false : undefined;
}

function keysIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([field, each]) => (field === "key" ? String(each) : keysIn(each)));
}
