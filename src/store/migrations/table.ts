/**
 * Each kind of stored file that has a number, with its migrations in order. To change a format, change the schema, and
 * append a function to the kind's list. A migration that has been released never changes. A kind that is not listed has
 * format 1; with its first migration, list it here and wrap its schema in `withFormats`.
 */
import { findingFrom1, laterScriptsFrom1 } from "./findings.ts";
import { begunNightFrom1, figuresFrom1, nightFrom1, readingsFrom1, trialFrom1 } from "./nights.ts";
import { comparisonFrom1, searchFrom1 } from "./outcomes.ts";
import { causeFrom1, resultFrom1 } from "./runs.ts";
import { studyFrom1, studyFrom2 } from "./studies.ts";

export const MIGRATIONS = {
  /** result.json of a run. */
  result: [resultFrom1],
  /** cause.json of a run, which may have been shrunk to another run. */
  cause: (hasShrunkRun: boolean) => [causeFrom1(hasShrunkRun)],
  /** The record in report.html. */
  report: [],
  /** campaign.json. */
  campaign: [],
  /** A file of the corpus. */
  draft: [],
  /** suite.json of a night. */
  begunNight: [begunNightFrom1],
  /** A line of a night's trials.jsonl. */
  trial: [trialFrom1],
  /** summary.json and interrupted.json of a night. */
  night: [nightFrom1],
  /** readings.json of a night. */
  readings: [readingsFrom1],
  /** The file of `--save-reference`. */
  figures: [figuresFrom1],
  /** tuning.json, and the output of `tune --json`. */
  study: [studyFrom1, studyFrom2],
  /** summary.json of a hunt or an exploration. */
  search: [searchFrom1],
  /** summary.json of `suite --against`. */
  comparison: [comparisonFrom1],
  /** A file in the folder findings/. */
  finding: [findingFrom1],
  /** A file in the folder findings/later/. */
  laterScripts: [laterScriptsFrom1],
  /** A file in the folder faultline.bugs/. */
  savedBug: [findingFrom1],
  /** An entry of faultline.accepted.yaml. Each has its own number, since the entries of one file differ in age. */
  acceptance: [findingFrom1],
} as const;
