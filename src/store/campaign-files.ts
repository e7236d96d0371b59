/**
 * The directory of a campaign. One that has concluded is `STORE/FOLDER/SUBJECT/TIME/`, such as
 * `store/suites/nightly/2030-01-31-020000/`.
 *
 *   trials.jsonl   the result of each trial, written when it ends, if the campaign can be resumed
 *   summary.json   the outcome; tuning.json for a tuning
 *   index.html     the page that a person opens
 *   junit.xml      for build servers
 *   summary.md     for the page of a job
 */

import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import type { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { parse } from "../../core/plan.ts";
import { LineLog } from "./line-log.ts";
import { makeTimedDirectory } from "./run-directory.ts";
import { foldersIn, readPart, writeWhole } from "./run-files.ts";
import { readText } from "./settings-file.ts";
import { outlined, parseJson, readJson } from "./stored-json.ts";

/** Where a kind of campaign keeps its outcomes. */
export interface Shelf<Stored> {
  readonly folder: string;
  readonly file: string;
  /** Throws if a field that readers rely on is missing or wrong. */
  parse(json: unknown): Stored;
}

export interface Kept<Stored> {
  readonly directory: CampaignFiles;
  /** Undefined if the campaign is under way or was interrupted, or if its file is damaged. */
  readonly outcome: Stored | undefined;
}

/** A longer outcome is truncated, and so counts as damaged. */
const MOST_BYTES = 1 << 28;

export class CampaignFiles {
  readonly path: string;
  readonly #trials: LineLog;

  constructor(path: string) {
    this.path = slashed(path);
    this.#trials = new LineLog(join(path, "trials.jsonl"));
  }

  static make(parent: string, time = new Date().toISOString(), prefix = "", suffix = ""): CampaignFiles {
    return new CampaignFiles(makeTimedDirectory(parent, time, prefix, suffix));
  }

  /** The directories at these names below `root`, newest first. */
  static below(root: string, ...names: readonly string[]): CampaignFiles[] {
    return namesBelow(root, ...names)
      .toReversed()
      .map((name) => new CampaignFiles(join(root, ...names, name)));
  }

  get name(): string {
    return basename(this.path);
  }

  has(file: string): boolean {
    return existsSync(join(this.path, file));
  }

  /** Throws UsageError. */
  read<T>(file: string, schema: z.ZodType<T>): T {
    const path = join(this.path, file);
    return parse(schema, readJson(path, readText), path);
  }

  /** A damaged outcome counts as missing, so that no later campaign fails because of it. */
  outcome<Stored>(shelf: Shelf<Stored>): Stored | undefined {
    const read = (): string => readPart(join(this.path, shelf.file), 0, MOST_BYTES)?.toString().trim() ?? "";
    return unlessThrown(() => shelf.parse(JSON.parse(read())));
  }

  /** Returns the path. */
  write(file: string, text: string): string {
    const path = join(this.path, file);
    writeWhole(path, text);
    return path;
  }

  writeJson(file: string, value: unknown): void {
    this.write(file, `${JSON.stringify(value, null, 2)}\n`);
  }

  /**
   * `outline` validates the fields that the reader relies on. A line that a crash has truncated is left out, so its
   * trial runs again. Throws UsageError.
   */
  trials<T>(outline: z.ZodType): Iterable<T> {
    return this.#trials.read((line, source) => outlined<T>(outline, parseJson(line, source), source));
  }

  append(trial: unknown): void {
    this.#trials.append(trial);
  }
}

/** The sorted folders at these names below `root`. Only listed names are followed, so no name or link leads out of it. */
export function namesBelow(root: string, ...[first, ...rest]: readonly string[]): readonly string[] {
  const names = foldersIn(root);
  if (first === undefined) return names.toSorted();
  return names.includes(first) ? namesBelow(join(root, first), ...rest) : [];
}

/** The first `most` of the campaigns that are `wanted`. One that has concluded twice counts once. */
export function keptIn<Stored extends object>(
  shelf: Shelf<Stored>,
  directories: readonly CampaignFiles[],
  most: number,
  wanted: (outcome: Stored | undefined) => boolean = () => true,
): Kept<Stored>[] {
  const kept: Kept<Stored>[] = [];
  const starts = new Set<unknown>();
  for (const directory of directories) {
    const outcome = directory.outcome(shelf);
    const start = outcome && "started" in outcome ? outcome.started : directory;
    if (starts.has(start) || !wanted(outcome)) continue;
    starts.add(start);
    if (kept.push({ directory, outcome }) === most) break;
  }
  return kept;
}
