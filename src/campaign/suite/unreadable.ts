/**
 * Finds what a night should remember and cannot read. Such a file may hold an open finding or the figures before a
 * slowdown, so no night passes until the user has restored or deleted it. A night that was interrupted or killed has
 * fewer files, but no damaged one: files are written atomically, and a torn last line of trials.jsonl is ignored.
 */
import { join } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import { counted } from "../../../reports/html/format.ts";
import { FindingRecords } from "../../findings/records.ts";
import { quote } from "../../run/repeat-line.ts";
import { CampaignFiles, type JsonFile, TRIALS } from "../../store/campaign-files.ts";
import { linksIn, readPart } from "../../store/run-files.ts";
import { begun } from "../../store/run-list.ts";
import { problemOf } from "../../store/stored-json.ts";
import { PAGE } from "../output/files.ts";
import { BEGUN, SuiteDirectory } from "./directory.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./output.ts";
import { READINGS } from "./readings.ts";
import { NIGHTS } from "./suite.ts";
import type { SuiteSummary, Unreadable } from "./summary.ts";
import { BASELINES } from "./trend/baseline.ts";
import { keyOf, Trial } from "./trial.ts";

export const NIGHT_FILES: readonly JsonFile<unknown>[] = [
  SUITES,
  INTERRUPTED_NIGHTS,
  BEGUN,
  READINGS,
  BASELINES,
];

/** The other nights of tonight's suite, and the findings of the store, that cannot be read. */
export function unreadableFor(tonight: CampaignFiles, store: string): readonly Unreadable[] {
  const findings = new FindingRecords(store)
    .unreadable()
    .map(({ path, problem }) => described("finding", path, problem));
  return [...unreadableNights(join(tonight.path, ".."), tonight.name), ...findings];
}

export function withUnreadable(summary: SuiteSummary, unreadable: readonly Unreadable[]): SuiteSummary {
  if (unreadable.length === 0) return summary;
  return { ...summary, unreadable, state: summary.state === "valid" ? "unknown" : summary.state };
}

/** `folder` holds the nights of one suite. */
function unreadableNights(folder: string, tonight: string): readonly Unreadable[] {
  // A night that was moved may lie among the user's own folders.
  const nights = CampaignFiles.below(folder).filter(
    (each) => each.name !== tonight && (begun(each.name) !== "" || each.has(BEGUN.file)),
  );
  const links = linksIn(folder)
    .filter((name) => name !== tonight && begun(name) !== "")
    .map((name) => join(folder, name));
  return [
    ...nights.flatMap((night, age) => {
      const problem = problemOfNight(night, age < NIGHTS);
      return problem === undefined ? [] : described("night", night.path, problem);
    }),
    ...links.map((path) => described("night", path, `${path}: is a link, which Faultline does not follow`)),
  ];
}

/** Only `compare` and `--resume` need the trials of a finished night, which may be many. They are read if it `readsAll`. */
export function problemOfNight(night: CampaignFiles, readsAll = false): string | undefined {
  // A night that is running writes its page after its summary, so the page has to be looked for first.
  const hasPage = night.has(PAGE);
  const summary = night.outcome(SUITES);
  for (const file of NIGHT_FILES) {
    const problem = file === SUITES && summary ? undefined : night.problemWith(file);
    if (problem !== undefined) return problem;
  }
  const needed = [
    ...(summary === undefined && hasPage && wasFinished(night) ? [SUITES] : []),
    ...(summary === undefined && night.has(TRIALS) ? [BEGUN] : []),
    ...(summary?.trend ? [BEGUN, READINGS] : []),
    ...(summary && hadBaselines(summary) ? [BASELINES] : []),
  ];
  const missing = needed.find(({ file }) => !night.has(file));
  if (missing !== undefined) return `${join(night.path, missing.file)}: is missing`;
  if (summary !== undefined) return readsAll ? problemOfTrials(night, summary.done) : undefined;
  // The failures of an unfinished night can be reviewed only with its suite.
  return (
    problemOf(night.path, () => night.has(TRIALS) && SuiteDirectory.open(night.path)) ??
    problemOfTrials(night)
  );
}

/** Release 0.7 stored neither methods nor baselines. A night that could not read an earlier night stores no baselines either. */
function hadBaselines({ trend, methods, unreadable = [] }: SuiteSummary): boolean {
  return trend !== undefined && methods !== undefined && unreadable.every(({ kind }) => kind !== "night");
}

/** For a night with a page. Releases 0.4 and 0.5 marked an interrupted night only by the command on its page. */
function wasFinished(night: CampaignFiles): boolean {
  if (night.has(INTERRUPTED_NIGHTS.file)) return false;
  return night.has(READINGS.file) || !readPart(join(night.path, PAGE), 0, Infinity)?.includes("--resume");
}

/** The file may be missing, since the workflow of `init` deletes it from finished nights. */
function problemOfTrials(night: CampaignFiles, done = 0): string | undefined {
  if (!night.has(TRIALS)) return undefined;
  const path = join(night.path, TRIALS);
  const keys = new Set<string>();
  const problem = problemOf(path, () => {
    for (const trial of night.trials(Trial)) keys.add(keyOf(trial));
  });
  return (
    problem ?? (keys.size < done ? `${path}: has only ${keys.size} of ${counted(done, "run")}` : undefined)
  );
}

function described(kind: Unreadable["kind"], location: string, problem: string): Unreadable {
  const path = slashed(location);
  const repair = problem.includes("EACCES")
    ? "Give this user permission to read the file"
    : "Restore the file from a copy";
  return {
    kind,
    path,
    problem,
    remedy: `${repair}, or delete the stored ${kind} with: rm -r ${quote(path)}`,
  };
}
