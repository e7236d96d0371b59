/** The nights before tonight, including those that were interrupted. */

import { dirname, resolve } from "node:path";
import { CampaignFiles } from "../../../store/campaign-files.ts";
import type { SuiteDirectory } from "../directory.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "../output.ts";
import { seriesIn } from "../series.ts";
import type { SuiteSummary } from "../summary.ts";

export interface Night {
  readonly directory: CampaignFiles;
  readonly outcome: SuiteSummary;
}

/** The earlier nights of a suite, newest first. */
export interface Past {
  readonly all: readonly Night[];
  /** Those with tonight's overrides. */
  readonly nights: readonly Night[];
  /** Those of the suite's main series, if tonight is an experiment beside it. */
  readonly mainNights: readonly Night[];
}

/** The directories of all nights of the suite, newest first. */
export function nightsBeside({ path }: SuiteDirectory): readonly CampaignFiles[] {
  return CampaignFiles.below(dirname(resolve(path)));
}

export function pastOf(directory: SuiteDirectory): Past {
  const all = nightsBeside(directory)
    .flatMap((each) => {
      const outcome = each.outcome(SUITES) ?? each.outcome(INTERRUPTED_NIGHTS);
      return outcome !== undefined && outcome.started < directory.started ? { directory: each, outcome } : [];
    })
    .sort(({ outcome: a }, { outcome: b }) => Number(a.started < b.started) - Number(a.started > b.started))
    // Shards that were merged twice are one night.
    .filter(({ outcome }, i, sorted) => outcome.started !== sorted[i - 1]?.outcome.started);
  const tonight = { directory, outcome: { overrides: directory.overrides ?? [] } };
  const series = seriesIn([tonight, ...all]);
  const [main, own] = [series[0], series.find((each) => each.includes(tonight))];
  return {
    all,
    nights: all.filter((night) => own?.includes(night)),
    mainNights: all.filter((night) => own !== main && main?.includes(night)),
  };
}
