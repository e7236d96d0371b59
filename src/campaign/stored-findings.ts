import type { TrackedFinding } from "../findings/finding.ts";
import { CampaignFiles, namesBelow, type Shelf } from "../store/campaign-files.ts";
import { EXPLORATIONS, type ExploreOutcome } from "./explore/campaign.ts";
import type { HuntOutcome } from "./hunt/outcome.ts";
import { HUNTS } from "./hunt/output.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./suite/output.ts";
import type { SuiteSummary } from "./suite/summary.ts";

export const SHELVES: readonly Shelf<SuiteSummary | HuntOutcome | ExploreOutcome>[] = [
  SUITES,
  INTERRUPTED_NIGHTS,
  HUNTS,
  EXPLORATIONS,
];

/** A finding in the outcome of one campaign. */
export interface Mention {
  readonly id: string | undefined;
  readonly directory: CampaignFiles;
  /** The reports of a trial that showed the finding and of its shrunk run, by the paths that the campaign printed. */
  readonly stored: string | undefined;
  readonly shrunk: string | undefined;
}

/** The newest comes first. Of each suite and each system, only the `most` recent campaigns are read. */
export function mentionsIn(store: string, most = Number.POSITIVE_INFINITY): Mention[] {
  const all = SHELVES.flatMap((shelf) =>
    namesBelow(store, shelf.folder)
      .flatMap((subject) => CampaignFiles.below(store, shelf.folder, subject).slice(0, most))
      .flatMap((directory) =>
        trackedIn(directory.outcome(shelf)).map(({ id, stored, shrunk }) => ({
          id,
          directory,
          stored: stored?.report,
          shrunk: shrunk?.report,
        })),
      ),
  );
  return all.sort(({ directory: a }, { directory: b }) => Number(a.name < b.name) - Number(a.name > b.name));
}

function trackedIn(
  outcome: SuiteSummary | HuntOutcome | ExploreOutcome | undefined,
): readonly TrackedFinding[] {
  if (outcome === undefined) return [];
  return "cells" in outcome ? (outcome.tracked ?? []) : [...outcome.findings, ...outcome.earlier];
}
