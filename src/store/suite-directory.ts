/**
 * A suite on disk: `STORE/suites/NAME/TIME/`.
 *
 *   suite.json     the suite as it is run
 *   trials.jsonl   the result of each trial, written when it ends
 *   summary.json   the overall result; this file and the following are rewritten when the suite is resumed
 *   index.html     the page that a person opens
 *   junit.xml      for build servers
 *   summary.md     for the page of a job
 */

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { z } from "zod";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parseSuite, type Suite } from "../campaign/suite/suite.ts";
import type { SuiteSummary } from "../campaign/suite/summary.ts";
import { latest, type Trial } from "../campaign/suite/trial.ts";
import { requireBounded } from "../settings/limits.ts";
import { makeNewDirectory, stampOf } from "./campaign-directory.ts";
import { LineLog } from "./line-log.ts";
import { RunDirectory } from "./run-directory.ts";
import { foldersIn, readPart, writeWhole } from "./run-files.ts";
import { readText } from "./settings-file.ts";
import { parseSummary, parseTrial, readJson } from "./stored-json.ts";

const SUITE = "suite.json";
const TRIALS = "trials.jsonl";
const SUMMARY = "summary.json";
const Begun = z.object({ started: z.string(), suite: z.unknown() });
/** What is written when a suite ends. */
export type Output = "index.html" | "junit.xml" | "summary.md";

export class SuiteDirectory {
  readonly path: string;
  /** When the suite started, in ISO 8601. */
  readonly started: string;
  readonly suite: Suite;
  readonly #trials: LineLog;

  private constructor(path: string, started: string, suite: Suite) {
    this.path = path;
    this.started = started;
    this.suite = suite;
    this.#trials = new LineLog(join(path, TRIALS));
  }

  /** Creates the directory for a suite that starts now. Throws UsageError. */
  static create(store: string, suite: Suite, now: Date): SuiteDirectory {
    RunDirectory.requireWritable(store);
    const started = now.toISOString();
    return SuiteDirectory.createAt(
      makeNewDirectory(join(store, "suites", suite.name), stampOf(started)),
      suite,
      started,
    );
  }

  /** Uses an existing directory, that of a shard. */
  static createAt(path: string, suite: Suite, started: string): SuiteDirectory {
    writeWhole(join(path, SUITE), `${JSON.stringify({ started, suite }, null, 2)}\n`);
    return new SuiteDirectory(path, started, suite);
  }

  static isAt(path: string): boolean {
    return existsSync(join(path, SUITE));
  }

  /** Opens the directory of a suite that was started before. Throws UsageError. */
  static open(path: string): SuiteDirectory {
    const file = join(path, SUITE);
    if (!SuiteDirectory.isAt(path))
      throw new UsageError(
        `${path}: no suite; expected a directory such as store/suites/nightly/2030-01-31-0200`,
      );
    const { started, suite } = parse(Begun, readJson(file, readText), file);
    requireBounded(suite, file);
    return new SuiteDirectory(path, started, parseSuite(suite, file));
  }

  /** The finished trials. A line that a crash has truncated is left out, so its trial runs again. */
  trials(): readonly Trial[] {
    return latest([...this.#trials.read(parseTrial)]);
  }

  append(trial: Trial): void {
    this.#trials.append(trial);
  }

  writeSummary(summary: SuiteSummary): void {
    writeWhole(join(this.path, SUMMARY), `${JSON.stringify(summary, null, 2)}\n`);
  }

  /** Undefined if the suite is not over. */
  summary(): SuiteSummary | undefined {
    return summaryIn(this.path);
  }

  write(output: Output, text: string): string {
    const file = join(this.path, output);
    writeWhole(file, text);
    return file;
  }

  /** The summaries of earlier runs of the same suite, newest first. */
  earlier(): readonly SuiteSummary[] {
    return nightsIn(dirname(resolve(this.path)))
      .flatMap(({ summary }) => summary ?? [])
      .filter(({ started }) => started < this.started)
      .sort((a, b) => (a.started < b.started ? 1 : -1));
  }
}

/** One run of a suite. */
export interface Night {
  /** The name of its directory. */
  readonly name: string;
  /** Undefined if it is in progress, or was interrupted. */
  readonly summary: SuiteSummary | undefined;
}

/** Names of the suites that were run in `store`. */
export function suitesOf(store: string): readonly string[] {
  return foldersIn(store).includes("suites") ? foldersIn(join(store, "suites")).toSorted() : [];
}

/** The nights of a suite, newest first, at most so many. */
export function nightsOf(store: string, suite: string, most: number): readonly Night[] {
  return suitesOf(store).includes(suite) ? nightsIn(join(store, "suites", suite), most) : [];
}

function nightsIn(folder: string, most = Number.POSITIVE_INFINITY): readonly Night[] {
  const names = foldersIn(folder).toSorted().toReversed().slice(0, most);
  return names.map((name) => ({ name, summary: summaryIn(join(folder, name)) }));
}

function summaryIn(path: string): SuiteSummary | undefined {
  const text = readPart(join(path, SUMMARY), 0, Number.POSITIVE_INFINITY)?.toString("utf8");
  try {
    return text === undefined ? undefined : parseSummary(text, SUMMARY);
  } catch {
    // A damaged summary counts as missing: --resume rewrites it from the trials, and no later night fails because of
    // it.
    return undefined;
  }
}
