/** Adds to a night's summary what each cell has tested and measured, and how that compares with earlier nights. */

import { join } from "node:path";
import { groupBy } from "../../../core/history/group.ts";
import { mergeScopes } from "../../../core/scope.ts";
import type { Registry } from "../../registry.ts";
import type { Kept } from "../../store/campaign-files.ts";
import { REPORT } from "../../store/night-reports.ts";
import type { SuiteDirectory } from "./directory.ts";
import { figuresOfCell } from "./figures.ts";
import { READINGS, readingsOf } from "./readings.ts";
import { type Cell, cellsOf, NIGHTS, type Suite } from "./suite.ts";
import type { CellSummary, SuiteSummary } from "./summary.ts";
import { testedBy } from "./tested.ts";
import { type MeasuredNight, type Trend, trendOf } from "./trend.ts";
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

/** Stores tonight's readings, and compares them with those of `earlier`: the nights of its series, newest first. */
export function trendOfNight(
  directory: SuiteDirectory,
  summary: SuiteSummary,
  cells: readonly Cell[],
  trials: readonly Trial[],
  earlier: readonly Kept<SuiteSummary>[],
): Trend {
  const { started, commit, suite } = directory;
  const digests = new Map(summary.cells.map(({ id, tested }) => [id, tested?.digest]));
  const readings = readingsOf(cells, trials, ({ id }) => digests.get(id) ?? "");
  directory.writeJson(READINGS, readings);
  const past = earlier.slice(0, NIGHTS - 1).flatMap(({ directory: its, outcome }): MeasuredNight[] => {
    if (outcome?.trend === undefined || outcome.started < (suite.compareSince ?? "")) return [];
    const measured = its.outcome(READINGS);
    return measured ? [{ started: outcome.started, commit: outcome.commit, cells: measured }] : [];
  });
  return trendOf([...past.reverse(), { started, commit, cells: readings }], suite.maxSlowdown);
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
