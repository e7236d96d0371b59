/** Compares what is stored at two paths: runs, suites or tunings. */

import { existsSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import type { Scope } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import { listed } from "../../reports/html/format.ts";
import { SuiteDirectory } from "../campaign/suite/directory.ts";
import { counterparts, differences, outlinesOf } from "../campaign/suite/limits/matching.ts";
import { SUITES } from "../campaign/suite/output.ts";
import { measurementsOf, READINGS } from "../campaign/suite/readings.ts";
import { hasFigures } from "../campaign/suite/trial.ts";
import { TUNINGS } from "../campaign/tune/output.ts";
import { quote } from "../run/repeat-line.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { readJson } from "../store/stored-json.ts";
import type { ComparedSuite } from "./assessment.ts";
import { type Comparison, comparison, type Section } from "./comparison.ts";
import { withFindings } from "./findings.ts";
import { compareRuns, scopeOfRuns } from "./runs.ts";
import { compareSuites, unreachedIn } from "./suites.ts";
import { compareTunings, parseTuning, scopeOfTunings } from "./tunings.ts";

type Of<T, Result> = (a: T, b: T) => Result;

/** Throws UsageError. */
export function compare(a: string, b: string): Comparison {
  const [kind, other] = [kindOf(a), kindOf(b)];
  if (kind !== other)
    throw new UsageError(`${a} and ${b}: ${kind} and ${other} cannot be compared; name two of a kind`);
  const of = <T>(
    read: (path: string) => T,
    sections: Of<T, readonly Section[]>,
    scope: Of<T, Scope>,
  ): Comparison => {
    const [first, second] = [read(a), read(b)];
    return comparison(kind, a, b, sections(first, second), scope(first, second));
  };
  switch (kind) {
    case "suites":
      return compareNights(a, b);
    case "tunings":
      return of(tuningOf, compareTunings, scopeOfTunings);
    case "runs":
      return of((path) => RunDirectory.open(path).readMasked({ messages: [] }), compareRuns, scopeOfRuns);
  }
}

function kindOf(path: string): Comparison["kind"] {
  if (!existsSync(path))
    throw new UsageError(
      `${path}: no such file or directory; name a stored run, suite or tuning, or the file of tune --json`,
    );
  if (SuiteDirectory.isAt(path)) return "suites";
  if (existsSync(join(path, TUNINGS.file))) return "tunings";
  // Any file of a run stands for the run.
  const isFile = statSync(path).isFile();
  return isFile && RunDirectory.find(dirname(path)) === undefined ? "tunings" : "runs";
}

function compareNights(a: string, b: string): Comparison {
  const nights = { A: nightAt(a), B: nightAt(b) };
  // A night without limits has one measuring run of each test, so its own runs say more. Both sides need runs of one kind.
  const both = Object.values(nights);
  const usesReadings =
    both.some(({ recorded }) => recorded === 0) || both.every(({ hasLimits }) => hasLimits);
  const sideOf = (night: Night) => ({ ...night, measured: usesReadings ? night.readings() : night.measured });
  const {
    sections,
    scope,
    needs,
    remarks: unlike,
  } = compareSuites(withNamesOf(nights.B, sideOf(nights.A)), sideOf(nights.B), {
    maxSlowdown: nights.B.suite.maxSlowdown,
  });
  const partial = Object.entries(nights).filter(([, { summary, recorded }]) => recorded < summary.done);
  const remarks = partial.map(
    ([side, { summary, recorded }]) =>
      `The trials.jsonl of ${side} has only ${recorded} of ${summary.done} runs, so not all figures of the other runs were compared.`,
  );
  remarks.push(...editsBetween(nights.A, nights.B), ...unlike);
  if (unreachedIn(sections) > 0) remarks.push("To compare every test, run the suite with a larger --budget.");
  const isWorse = sections.some(({ differences }) =>
    differences.some(({ standing }) => standing === "worse"),
  );
  if (!isWorse && needs.some(({ reason }) => reason === "doubt"))
    remarks.push("To decide, run the suite on both sides with the same --seed and more --trials.");
  const [before, after] = [nights.A.summary.findings, nights.B.summary.findings];
  const old = new Set(before.flatMap(({ tracked = [] }) => tracked.map(({ id }) => id)));
  const compared = withFindings(comparison("suites", a, b, sections, scope), ({ name, isNew }) => {
    const tracked = [...after, ...before].find(({ signature }) => signature === name)?.tracked ?? [];
    // A new symptom does not make an old finding new.
    return tracked.filter(({ id }) => !isNew || !old.has(id));
  });
  return { ...compared, ...(remarks.length > 0 && { remarks }) };
}

function nightAt(path: string) {
  const directory = SuiteDirectory.open(path);
  const problem = directory.problemWith(SUITES);
  if (problem !== undefined)
    throw new UsageError(`${problem}; restore the file from a copy, or compare another night`);
  const summary = directory.outcome(SUITES);
  if (summary === undefined)
    throw new UsageError(
      `${path}: the suite is unfinished; resume it with npx faultline suite --resume ${quote(path)}`,
    );
  const trials = directory.finished();
  const searches = new Set(
    summary.cells.flatMap(({ id, tested }) => (tested && tested.kind !== "plan" ? id : [])),
  );
  return {
    summary,
    trials,
    measured: measurementsOf(
      trials.filter((each) => hasFigures(each) && !each.isMeasuring && !searches.has(each.cell)),
    ),
    readings: () => readingsIn(directory),
    recorded: trials.length,
    hasLimits: directory.suite.maxSlowdown !== undefined,
    suite: directory.suite,
  };
}

type Night = ReturnType<typeof nightAt>;

/** Stored nights cannot run again, so their tests may differ in anything. */
function editsBetween(a: Night, b: Night): string[] {
  const [before = [], after = []] = [a, b].map(({ suite }) => unlessThrown(() => outlinesOf(suite)));
  const matches = counterparts(after, before);
  return after.flatMap((test) => {
    const old = before.find(({ id }) => id === matches.get(test.id));
    const paths = old ? differences(old, test) : [];
    return paths.length === 0 ? [] : `A and B differ in ${listed(paths)} of the test "${test.id}".`;
  });
}

/** A, whose tests have the names that B has given them. */
function withNamesOf(b: Night, { suite, summary, trials, measured }: Night): ComparedSuite {
  const matches = unlessThrown(() => counterparts(outlinesOf(b.suite), outlinesOf(suite)));
  const names = new Map([...(matches ?? [])].map(([id, earlier]) => [earlier, id]));
  const nameOf = (id: string): string => names.get(id) ?? (matches?.has(id) ? `${id} (removed)` : id);
  const renamed = <T extends { readonly cell: string }>(each: T): T => ({ ...each, cell: nameOf(each.cell) });
  return {
    summary: {
      ...summary,
      cells: summary.cells.map((cell) => ({ ...cell, id: nameOf(cell.id) })),
      findings: summary.findings.map((finding) => ({ ...finding, cells: finding.cells.map(nameOf) })),
      broken: summary.broken.map(renamed),
    },
    trials: trials.map(renamed),
    measured: new Map([...measured].map(([id, runs]) => [nameOf(id), runs])),
  };
}

/** The nightly workflow deletes the trials of finished nights, but keeps their readings. */
function readingsIn(directory: SuiteDirectory) {
  const { tests = [] } = directory.has(READINGS.file) ? directory.read(READINGS) : {};
  return new Map(tests.map(({ id, ...measured }) => [id, measured]));
}

function tuningOf(path: string) {
  const stored = join(basename(path) === "index.html" ? dirname(path) : path, TUNINGS.file);
  return parseTuning(
    readJson(existsSync(stored) ? stored : path),
    `${path}: expected what npx faultline tune --json wrote`,
  );
}
