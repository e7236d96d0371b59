/**
 * The directory of a campaign. One that has concluded is `STORE/FOLDER/SUBJECT/TIME/`, such as
 * `store/suites/nightly/2030-01-31-020000/`.
 *
 *   trials.jsonl   the result of each trial, written when it ends, if the campaign can be resumed
 *   begun.jsonl    the real runs that it has begun, so that their histories are checked if it is killed and resumed
 *   summary.json   the outcome; tuning.json for a tuning
 *   index.html     the page that a person opens
 *   junit.xml      for build servers
 *   summary.md     for the page of a job
 */

import { existsSync, lstatSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import type { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import { unlessDiskFull } from "../../cluster/full-disk.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { LineLog } from "./line-log.ts";
import { makeTimedDirectory } from "./run-directory.ts";
import { foldersIn, writeWhole } from "./run-files.ts";
import {
  parseJson,
  parseStored,
  problemOf,
  readStored,
  regularText,
  storedText,
  writeStored,
} from "./stored-json.ts";

export interface JsonFile<Stored> {
  readonly file: string;
  readonly schema: z.ZodType<Stored>;
  /** 0 for a file that only programs read. */
  readonly indent?: number;
}

/** Where a kind of campaign keeps its outcomes. */
export interface Shelf<Stored> extends JsonFile<Stored> {
  readonly folder: string;
}

export interface Kept<Stored> {
  readonly directory: CampaignFiles;
  /** Undefined if the campaign is under way or was interrupted, or if its file is damaged. */
  readonly outcome: Stored | undefined;
  /** Why the file cannot be read, if it is damaged. */
  readonly problem?: string | undefined;
}

export const TRIALS = "trials.jsonl";

export class CampaignFiles {
  readonly path: string;
  readonly #trials: LineLog;

  constructor(path: string) {
    this.path = slashed(path);
    this.#trials = new LineLog(join(path, TRIALS));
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
  read<T>({ file, schema }: JsonFile<T>, text = regularText): T {
    return readStored(join(this.path, file), schema, text);
  }

  /** Undefined if the file is missing or cannot be read. `problemWith` tells these cases apart. */
  outcome<T>(stored: JsonFile<T>): T | undefined {
    return unlessThrown(() => this.read(stored));
  }

  /** Why the file cannot be read, with its path. Undefined if it can be read, or if it is known not to exist. */
  problemWith(stored: JsonFile<unknown>): string | undefined {
    const path = join(this.path, stored.file);
    return problemOf(path, () => lstatSync(path, { throwIfNoEntry: false }) && this.read(stored));
  }

  /** Returns the path. */
  write(file: string, text: string): string {
    const path = join(this.path, file);
    writeWhole(path, text);
    return path;
  }

  rename(from: string, to: string): void {
    renameSync(join(this.path, from), join(this.path, to));
  }

  writeJson<T>({ file, schema, indent }: JsonFile<T>, value: NoInfer<T>): void {
    unlessDiskFull(() => writeStored(join(this.path, file), schema, value, indent));
  }

  /** A last line that a crash has truncated is left out, so its trial runs again. Throws UsageError. */
  trials<T>(schema: z.ZodType<T>): Iterable<T> {
    return this.#trials.read((line, source) => parseStored(schema, parseJson(line, source), source));
  }

  append<T>(schema: z.ZodType<T>, trial: NoInfer<T>): void {
    this.#trials.append(storedText(schema, trial, join(this.path, TRIALS)));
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
    const problem = outcome === undefined ? directory.problemWith(shelf) : undefined;
    if (kept.push({ directory, outcome, problem }) === most) break;
  }
  return kept;
}

/** A message for each outcome on the shelf that cannot be read. */
export function problemsOn(store: string, shelf: Shelf<unknown>): readonly string[] {
  return namesBelow(store, shelf.folder)
    .flatMap((subject) => CampaignFiles.below(store, shelf.folder, subject))
    .flatMap((directory) => directory.problemWith(shelf) ?? []);
}
