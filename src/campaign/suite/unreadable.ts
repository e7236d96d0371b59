/**
 * Finds the stored files that cannot be read. The record of a finding may be the only copy of a bug's script, so no night
 * passes until the user has restored or deleted it. A night that was interrupted or killed has fewer files, but no damaged
 * one: files are written atomically, and a torn last line of trials.jsonl is ignored.
 */

import { join } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { FindingRecords } from "../../findings/records.ts";
import { quote } from "../../run/repeat-line.ts";
import type { CampaignFiles, JsonFile } from "../../store/campaign-files.ts";
import { isPageOfInterruptedNight } from "../../store/migrations/pages.ts";
import { problemOf } from "../../store/stored-json.ts";
import { textOfPage } from "../../store/stored-page.ts";
import { PAGE } from "../output/files.ts";
import { BEGUN, SuiteDirectory } from "./directory.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./output.ts";
import { READINGS } from "./readings.ts";
import type { Unreadable } from "./summary.ts";
import { Trial } from "./trial.ts";

export const NIGHT_FILES: readonly JsonFile<unknown>[] = [SUITES, INTERRUPTED_NIGHTS, BEGUN, READINGS];

export function unreadableFindings(store: string): readonly Unreadable[] {
  return new FindingRecords(store).unreadable().map(({ path: location, problem }) => {
    const path = slashed(location);
    const repair = problem.includes("EACCES")
      ? "Give this user permission to read the file"
      : "Restore the file from a copy";
    return {
      kind: "finding",
      path,
      problem,
      remedy: `${repair}, or delete the stored finding with: rm -r ${quote(path)}`,
    };
  });
}

export function problemOfNight(night: CampaignFiles): string | undefined {
  // A night that is running writes its page after its summary, so the page has to be looked for first.
  const hasPage = night.has(PAGE);
  const summary = night.outcome(SUITES);
  for (const file of NIGHT_FILES) {
    const problem = file === SUITES && summary ? undefined : night.problemWith(file);
    if (problem !== undefined) return problem;
  }
  const needed = [
    ...(summary === undefined && hasPage && wasFinished(night) ? [SUITES] : []),
    ...(summary === undefined && hasTrials(night) ? [BEGUN] : []),
    ...(summary?.trend ? [BEGUN, READINGS] : []),
  ];
  const missing = needed.find(({ file }) => !night.has(file));
  if (missing !== undefined) return `${join(night.path, missing.file)}: is missing`;
  if (summary !== undefined) return undefined;
  // The failures of an unfinished night can be reviewed only with its suite.
  return problemOf(night.path, () => hasTrials(night) && SuiteDirectory.open(night.path).finished());
}

/** A full disk leaves the file of trials empty, or with a part of its first line. A damaged file may have trials. */
export function hasTrials(night: CampaignFiles): boolean {
  return unlessThrown(() => Iterator.from(night.trials(Trial)).some(() => true), true);
}

/** For a night with a page. */
function wasFinished(night: CampaignFiles): boolean {
  if (night.has(INTERRUPTED_NIGHTS.file)) return false;
  return !isPageOfInterruptedNight(textOfPage(join(night.path, PAGE)) ?? "", night.has(READINGS.file));
}
