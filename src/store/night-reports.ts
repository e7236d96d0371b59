/**
 * The copies of reports in the directory of a suite's night: `runs/WORKLOAD/RUN/report.html`. A CI cache keeps the nights
 * but not the runs, so a night's page links to these. They are laid out like a store, so that a shrunk run's report
 * still leads to its original.
 */
import { existsSync, lstatSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { type CampaignFiles, namesBelow } from "./campaign-files.ts";
import { makeDirectory, RunDirectory } from "./run-directory.ts";
import { readPart, writeWhole } from "./run-files.ts";

const RUNS = "runs";
export const REPORT = "report.html";

/** An empty file beside the copy of a cell's report that no finding needs. */
const EXAMPLE = "example";

/**
 * The copies of one suite are those of its newest nights, up to both limits. Findings and examples each have that many
 * bytes, so that green nights do not push out the reports of a red one.
 */
const KEPT = { nights: 30, bytes: 100e6 };
type Limits = typeof KEPT;

/** The workload and the name of the run that has this report. */
export function namesOfRun(report: string): [workload: string, name: string] {
  return [basename(dirname(dirname(report))), basename(dirname(report))];
}

/** The path of the night's copy of that run's report, if it has one. */
export function keptReport(night: string, workload: string, name: string): string | undefined {
  const path = join(night, RUNS, workload, name, REPORT);
  return namesBelow(night, RUNS, workload).includes(name) && sizeOf(path) > 0 ? path : undefined;
}

/** Replaces the night's copies with those of these runs and of the runs that they link to, as far as they fit. */
export function keepReports(night: string, runs: readonly string[], limits: Limits = KEPT): void {
  rmSync(join(night, RUNS), { recursive: true, force: true });
  copyReports(night, runs, limits, false);
}

/** Adds the copies of the runs that the night's cells link to, as far as they fit. */
export function keepExamples(night: string, runs: readonly string[], limits: Limits = KEPT): void {
  copyReports(night, runs, limits, true);
}

function copyReports(night: string, runs: readonly string[], limits: Limits, areExamples: boolean): void {
  let room = limits.bytes;
  for (const run of runs) {
    const missing = [...withRelated(run)]
      .map((each) => join(each, REPORT))
      .filter((report) => sizeOf(report) > 0 && keptReport(night, ...namesOfRun(report)) === undefined);
    const bytes = missing.reduce((sum, report) => sum + sizeOf(report), 0);
    if (bytes > room) continue;
    room -= bytes;
    for (const report of missing) {
      const folder = join(night, RUNS, ...namesOfRun(report));
      makeDirectory(folder);
      writeWhole(join(folder, REPORT), readPart(report, 0, bytes)?.toString() ?? "");
      if (areExamples) writeWhole(join(folder, EXAMPLE), "");
    }
  }
}

/** Removes the copies of the oldest nights, until the rest are within the limits. `nights` are newest first. */
export function dropOldReports(nights: readonly CampaignFiles[], limits: Limits = KEPT): void {
  for (const areExamples of [false, true]) {
    let bytes = 0;
    for (const [age, { path }] of nights.entries()) {
      const folders = namesBelow(path, RUNS)
        .flatMap((workload) =>
          namesBelow(path, RUNS, workload).map((name) => join(path, RUNS, workload, name)),
        )
        .filter((folder) => existsSync(join(folder, EXAMPLE)) === areExamples);
      bytes += folders.reduce((sum, folder) => sum + sizeOf(join(folder, REPORT)), 0);
      const dropped = age >= limits.nights ? [join(path, RUNS)] : bytes > limits.bytes ? folders : [];
      for (const folder of dropped) rmSync(folder, { recursive: true, force: true });
    }
  }
}

/** The directory of a run, and those that its report leads to, directly or not. */
function withRelated(run: string): ReadonlySet<string> {
  const all = new Set([join(run)]);
  for (const each of all)
    for (const other of Object.values(RunDirectory.find(each)?.related() ?? {}))
      all.add(join(each, "..", "..", other));
  return all;
}

/** 0 unless it is a regular file. */
function sizeOf(path: string): number {
  const stats = unlessThrown(() => lstatSync(path));
  return stats?.isFile() ? stats.size : 0;
}
