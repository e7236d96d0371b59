/** Adds to a night's summary what each cell has tested and measured, and which cells have become too slow. */

import { join } from "node:path";
import { groupBy } from "../../../core/history/group.ts";
import { mergeScopes, type Omission, routine } from "../../../core/scope.ts";
import type { Registry } from "../../registry.ts";
import { REPORT } from "../../store/night-reports.ts";
import { omitted } from "../scope.ts";
import type { Declaration } from "./declarations.ts";
import { figuresOfCell } from "./figures.ts";
import type { CheckedLimits } from "./limits/results.ts";
import { nameOfTest } from "./scope.ts";
import { type Cell, cellsOf, type Suite } from "./suite.ts";
import type { CellSummary, SuiteSummary } from "./summary.ts";
import { testedBy } from "./tested.ts";
import type { Trial } from "./trial.ts";
import { withDeclarations } from "./verdict.ts";

/** `trials` are in their canonical order. */
export function withFigures(
  summary: SuiteSummary,
  suite: Suite,
  cells: readonly Cell[],
  trials: readonly Trial[],
  project: Registry,
  measuring: readonly Trial[] = [],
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
      figures: figuresOfCell(
        own,
        measuring.filter((each) => each.cell === cell.id),
      ),
      ...(run !== undefined && { report: join(run, REPORT) }),
    };
  };
  return { ...summary, cells: summary.cells.map(described) };
}

/** A slowdown beyond the suite's limit makes its cell invalid. */
export function withLimits(
  summary: SuiteSummary,
  { trend, declarations, omissions = [] }: CheckedLimits,
): SuiteSummary {
  const failing = new Set(
    trend.slowdowns.flatMap(({ cell, exceeds }) => (exceeds === undefined ? [] : cell)),
  );
  const cells = summary.cells.map(
    (cell): CellSummary =>
      failing.has(cell.id) && cell.state !== "broken" ? { ...cell, state: "invalid" } : cell,
  );
  const scope = mergeScopes([
    summary.scope,
    { notCompared: [...omissions, ...beyondLimits(cells, declarations)] },
  ]);
  return withDeclarations({ ...summary, cells, trend, scope }, declarations);
}

/** The slowdowns that a night's limits cannot notice. */
function beyondLimits(cells: readonly CellSummary[], limits: readonly Declaration[]): Omission[] {
  if (limits.length === 0) return [];
  const searches = cells.filter(({ tested }) => tested && tested.kind !== "plan");
  const hasSimulatedLatency = cells.some(
    ({ id, tested }) =>
      tested?.place === "simulated" &&
      limits.some(({ name, test }) => test === id && name.startsWith("latency")),
  );
  return routine([
    ...omitted(
      searches.map(({ id }) => `slowdowns in ${nameOfTest(id)}`),
      "limits do not apply to a test with hunt, explore or scenarios",
      "Add a test with fixed settings.",
    ),
    ...omitted(
      hasSimulatedLatency ? ["the latency that more CPU work would add"] : [],
      "computing takes no time in the simulator",
      "Limit the latency of a test on real nodes too.",
    ),
  ]);
}
