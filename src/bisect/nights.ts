/** The nights that have seen a finding: their commits, and their pages, which show its bisection. */
import { rewriteNight } from "../campaign/suite/night.ts";
import { SUITES } from "../campaign/suite/output.ts";
import type { SuiteSummary } from "../campaign/suite/summary.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import { type FindingRecord, FindingRecords } from "../findings/records.ts";
import type { Bisection } from "../store/bisection.ts";
import { CampaignFiles, namesBelow } from "../store/campaign-files.ts";

interface Night {
  readonly directory: CampaignFiles;
  readonly summary: SuiteSummary;
  readonly finding: TrackedFinding;
}

/** Newest first. Those from before it was last gone are left out, since another commit had brought it then. */
function nightsOf({ id, first }: FindingRecord, store: string): readonly Night[] {
  return namesBelow(store, SUITES.folder)
    .flatMap((suite) => CampaignFiles.below(store, SUITES.folder, suite))
    .flatMap((directory) => {
      const summary = directory.outcome(SUITES);
      const finding = summary?.tracked?.find((each) => each.id === id && each.seen.first === first);
      return summary && finding ? { directory, summary, finding } : [];
    })
    .sort(
      (a, b) => Number(a.summary.started < b.summary.started) - Number(a.summary.started > b.summary.started),
    );
}

/** The commits with which the search begins, if a night has recorded them. */
export function appearanceOf(record: FindingRecord, store: string): TrackedFinding["appeared"] {
  return nightsOf(record, store).find(({ finding }) => finding.appeared)?.finding.appeared;
}

/** Adds it to the finding's record, from which later nights take it, and to the nights so far. Resolves to their pages. */
export async function keepBisection(
  id: string,
  bisection: Bisection,
  store: string,
): Promise<readonly string[]> {
  const records = new FindingRecords(store);
  if (!records.ids().includes(id)) return [];
  // A night may have changed the record meanwhile.
  const record = records.read(id);
  records.write({ ...record, bisection });
  const pages: (string | undefined)[] = [];
  for (const { directory, summary, finding } of nightsOf(record, store)) {
    const bisected = { ...finding, bisection };
    const tracked = (summary.tracked ?? []).map((each) => (each === finding ? bisected : each));
    directory.writeJson(SUITES, { ...summary, tracked });
    pages.push(await rewriteNight(directory));
  }
  return pages.filter((page) => page !== undefined);
}
