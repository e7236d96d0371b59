/**
 * Every revision has a change. If no acknowledged write has made a revision, and a watch has passed it in silence,
 * then a write of unknown outcome or the end of a lease must have made it, in keys that the watch does not cover.
 */
import type { History } from "../../../core/history/history.ts";
import { lowerBound } from "../../bisect.ts";
import { type Findings, who } from "../../findings.ts";
import type { CheckedWatch } from "../../watch/comparison.ts";
import type { EventLog } from "../../watch/log.ts";
import { describeRequest, matches, type WatchRequest } from "../../watch/signature.ts";
import { type EtcdRecord, type EtcdSignature, type Part, partsOf, stepsOf } from "../signature.ts";

/** What may have made one revision whose changes no response lists. */
interface Maker {
  readonly by: EtcdRecord;
  readonly changes: readonly {
    readonly key: string;
    readonly end: string;
    readonly type: "put" | "delete";
  }[];
}

/** `first` is the revision of the store before the history. */
export function checkSkippedRevisions(
  history: History<EtcdSignature>,
  first: number,
  watches: readonly CheckedWatch[],
  log: EventLog,
  findings: Findings,
): void {
  const records = [...history.operations()];
  const makers = records.flatMap(makersOf);
  const shown = revisionsShown(records);
  if (makers.length === 0) return;
  const reported = new Set<number>();
  for (const { vouched } of watches) {
    const { request, from, upTo, by } = vouched;
    const hidden = makers.filter((maker) => mayHide(maker, request));
    let skipped = 0;
    for (let revision = Math.max(from, first + 1); revision <= upTo; revision++) {
      if (log.accountsFor(revision, request)) continue;
      const known = shown[lowerBound(shown, (each) => each.revision < revision)]?.by ?? Infinity;
      const begun = (some: readonly Maker[]): number =>
        lowerBound(some, (maker) => maker.by.invokeIndex < Math.min(known, by.completeIndex));
      if (++skipped <= begun(hidden)) continue;
      // If nothing can have made the revision, the responses are wrong, and not the watch.
      const maker = makers.slice(0, begun(makers)).findLast((each) => !mayHide(each, request));
      if (maker === undefined || reported.has(revision)) break;
      reported.add(revision);
      const why =
        skipped === 1
          ? "Every write that can have made that revision changes only keys that the watch covers"
          : `It had passed ${skipped} revisions of no acknowledged write by then, and only ${skipped - 1} can have changed other keys`;
      let last = revision;
      while (last < upTo && !log.accountsFor(last + 1, request)) last++;
      findings.add(
        "missed event",
        "watch: reliable",
        [maker.by.invokeIndex, by.completeIndex],
        () =>
          `a watch of ${who(by)} (${describeRequest(request)}) reached revision ${upTo}, but got no event of revision ${revision}. ${why}.`,
        { revision, watch: request, ...(last > revision && { lastRevision: last }) },
      );
      break;
    }
  }
}

/** The revisions that responses name, in order. `by` is the first event that shows the store at that revision or later. */
function revisionsShown(records: readonly EtcdRecord[]): { readonly revision: number; by: number }[] {
  const shown = records
    .flatMap((record) =>
      record.type !== "ok" || record.f === "watch" || record.f === "compact" || !(record.output.revision > 0)
        ? []
        : { revision: record.output.revision, by: record.completeIndex },
    )
    .sort((a, b) => a.revision - b.revision);
  let earliest = Infinity;
  for (const each of shown.toReversed()) each.by = earliest = Math.min(earliest, each.by);
  return shown;
}

function makersOf(by: EtcdRecord): Maker[] {
  if (by.type === "fail" || (by.f !== "put" && by.f !== "delete" && by.f !== "txn")) return [];
  const parts =
    by.type === "ok"
      ? [...stepsOf(by)].map(([part]) => part)
      : [...partsOf(by.f === "txn" ? by.input : { success: [{ kind: by.f, ...by.input } as Part] })];
  const changes = parts.flatMap((part) =>
    part.kind === "put" || part.kind === "delete"
      ? { type: part.kind, key: part.key, end: part.kind === "delete" ? (part.end ?? "") : "" }
      : [],
  );
  // The response to the delete of a range need not name the keys.
  const isListed = by.type === "ok" && changes.every(({ end }) => end === "");
  const leased = parts.flatMap((part): Maker[] =>
    part.kind === "put" && part.lease ? [{ by, changes: [{ type: "delete", key: part.key, end: "" }] }] : [],
  );
  return isListed || changes.length === 0 ? leased : [{ by, changes }, ...leased];
}

/** Whether it may have made a revision without any event for this watch. */
function mayHide({ changes }: Maker, request: WatchRequest): boolean {
  return changes.some(({ type, key, end }) => {
    const isWithin = end === "" || request.end === "\0" || (end !== "\0" && end <= request.end);
    return !matches(request, key) || !isWithin || request.filters.includes(`no-${type}`);
  });
}
