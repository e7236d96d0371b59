/** Adds to a night's summary what each cell has tested and measured, and how that compares with earlier nights. */

import { join } from "node:path";
import { groupBy } from "../../../core/history/group.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { isComparable } from "../../metrics/methods.ts";
import type { Registry } from "../../registry.ts";
import { REPORT } from "../../store/night-reports.ts";
import type { SuiteDirectory } from "./directory.ts";
import { figuresOfCell } from "./figures.ts";
import type { Night } from "./memory/past.ts";
import { READINGS, readingsOf } from "./readings.ts";
import { type Cell, cellsOf, NIGHTS, type Suite } from "./suite.ts";
import type { CellSummary, SuiteSummary } from "./summary.ts";
import { testedBy } from "./tested.ts";
import { BASELINES, type Baseline } from "./trend/baseline.ts";
import { baselinesAfter, type MeasuredNight, type Trend, trendOf } from "./trend.ts";
import { uncheckedLimits } from "./trend-words.ts";
import type { Trial } from "./trial.ts";

/** `trials` are in their canonical order. */
export function withFigures(
  summary: SuiteSummary,
  suite: Suite,
  cells: readonly Cell[],
  trials: readonly Trial[],
  project: Registry,
): SuiteSummary {
  const written = new Map(cellsOf(suite, () => {}).map(({ id, plan }) => [id, plan]));
  const byId = new Map(cells.map((cell) => [cell.id, cell]));
  const byCell = groupBy(trials, ({ cell }) => cell);
  const described = (summed: CellSummary): CellSummary => {
    const [cell, own = []] = [byId.get(summed.id), byCell.get(summed.id)];
    if (cell === undefined || cell.impossible !== undefined) return summed;
    // A reader wants to see the worst run of a cell.
    const [run] = (["invalid", "unknown", "valid"] as const).flatMap((wanted) =>
      own.flatMap(({ status, run: kept }) => (status === wanted && kept) || []),
    );
    return {
      ...summed,
      tested: testedBy(cell, written.get(cell.id) ?? {}, own, project),
      figures: figuresOfCell(own),
      ...(run !== undefined && { report: join(run, REPORT) }),
    };
  };
  return { ...summary, cells: summary.cells.map(described) };
}

/** A date begins up to so many milliseconds earlier in the user's time zone than in UTC. */
const EARLIEST_ZONE = 14 * 3_600_000;

/** Only for a night that starts `now`, since stored nights may have any `compareSince`. Throws UsageError. */
export function requireComparable({ name, compareSince }: Suite, now: number): void {
  if (compareSince && Date.parse(compareSince) > now + (compareSince.includes("T") ? 0 : EARLIEST_ZONE))
    throw new UsageError(
      `${name}: compareSince: ${compareSince} is in the future, so no night would be checked for slowdowns until then; copy the line that the failing night printed, or remove the field`,
    );
}

/** Stores tonight's readings and baselines, and compares them with those of `earlier`: the nights of its series, newest first. */
export function trendOfNight(
  directory: SuiteDirectory,
  summary: SuiteSummary,
  cells: readonly Cell[],
  trials: readonly Trial[],
  earlier: readonly Night[],
): Trend {
  const { started, commit, suite, methods } = directory;
  const { compareSince, maxSlowdown } = suite;
  const digests = new Map(summary.cells.map(({ id, tested }) => [id, tested?.digest]));
  const readings = readingsOf(cells, trials, ({ id }) => digests.get(id) ?? "");
  directory.writeJson(READINGS, readings);
  const counts = (time: string): boolean =>
    compareSince === undefined || Date.parse(time) >= Date.parse(compareSince);
  const past = earlier.filter(({ outcome }) => outcome.trend !== undefined && counts(outcome.started));
  const handed = handedOn(past, compareSince);
  const nights: MeasuredNight[] = past
    .filter(({ outcome }, age) => age < NIGHTS || outcome.started > handed.started)
    .map(({ directory: its, outcome }) => ({ ...outcome, cells: its.outcome(READINGS) ?? [] }))
    .reverse();
  nights.push({ started, commit, methods, cells: readings });
  let { baselines } = handed;
  for (const [i, night] of nights.entries())
    if (night.started > handed.started)
      baselines = baselinesAfter(nights.slice(0, i + 1).slice(-NIGHTS), baselines);
  // A baseline is dropped only when its cell has been changed or removed, and no recent night has measured it.
  const recent = nights.slice(-NIGHTS);
  const used = new Set([
    ...digests.values(),
    ...recent.flatMap((night) => night.cells.map(({ settings }) => settings)),
  ]);
  const skipped = new Set(cells.flatMap(({ id, impossible }) => (impossible ? id : [])));
  baselines = baselines.filter(({ id, settings }) => used.has(settings) || skipped.has(id));
  // A night that cannot be read may have the true baselines, which count again once it is restored.
  if (!summary.unreadable?.some(({ kind }) => kind === "night"))
    directory.writeJson(BASELINES, { compareSince, baselines });
  const trend = trendOf(recent, maxSlowdown, baselines);
  if (past.length > 0 || earlier.every(({ outcome }) => outcome.trend === undefined)) return trend;
  return { ...trend, uncompared: trend.uncompared.map((each) => ({ ...each, why: "before compareSince" })) };
}

/** The newest baselines that were stored with this `compareSince`, and the start of their night. */
function handedOn(
  past: readonly Night[],
  compareSince: string | undefined,
): { readonly started: string; readonly baselines: readonly Baseline[] } {
  for (const { directory, outcome } of past) {
    const stored = directory.outcome(BASELINES);
    if (stored !== undefined && stored.compareSince === compareSince)
      return {
        started: outcome.started,
        baselines: stored.baselines.filter(({ figure }) => isComparable(outcome, figure)),
      };
  }
  return { started: "", baselines: [] };
}

/** A slowdown beyond the suite's limit makes its cell, and so the night, invalid. */
export function withTrend(summary: SuiteSummary, trend: Trend): SuiteSummary {
  const failing = new Set(
    trend.slowdowns.flatMap(({ cell, exceeds }) => (exceeds === undefined ? [] : cell)),
  );
  const fail = <Part extends Pick<CellSummary, "state">>(part: Part): Part =>
    part.state === "broken" ? part : { ...part, state: "invalid" };
  return {
    ...(failing.size > 0 ? fail(summary) : summary),
    cells: summary.cells.map((cell) => (failing.has(cell.id) ? fail(cell) : cell)),
    scope: mergeScopes([{ notCompared: uncheckedLimits(trend) }, summary.scope]),
    trend,
  };
}
