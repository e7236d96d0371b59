/** The table of a night's tests for Markdown and `--verbose`, and the words for the result of a test. */

import { remedyForIdle } from "../../../core/result/idle-faults.ts";
import { amount } from "../../../reports/html/format.ts";
import type { TestResult } from "../../../reports/night/night.ts";
import { measureOf } from "../../metrics/words.ts";
import { numeric, type Section, span, spansOf, type Text, toneOf } from "../output/summary.ts";
import { amountOf, countsOf, outageInWords } from "./figures.ts";
import type { CellState, CellSummary, SuiteSummary } from "./summary.ts";

export const TESTS = "Tests";

/** The worst comes first. */
const RESULTS: { readonly [state in CellState]: TestResult } = {
  broken: "error",
  invalid: "failed",
  known: "known bug",
  unknown: "inconclusive",
  vacuous: "inconclusive",
  valid: "passed",
  "not run": "not run",
  impossible: "skipped",
};

export function resultOf({ state, isTooShort }: Pick<CellSummary, "state" | "isTooShort">): TestResult {
  return state === "valid" && isTooShort ? "too short" : RESULTS[state];
}

/** The worst tests come first. Markdown keeps the table of a green night behind a click. */
export function cellSection(suite: SuiteSummary): Section {
  const rows = suite.cells
    .toSorted((a, b) => Object.keys(RESULTS).indexOf(a.state) - Object.keys(RESULTS).indexOf(b.state))
    .map((cell): Text[] => {
      const { id, state, tested, figures } = cell;
      const { runs, operations, faults } = countsOf([cell]);
      const medians = (["latency", "failover"] as const).map((figure) => {
        const value = tested?.kind === "plan" ? figures?.medians[figure] : undefined;
        const prefix = figures?.lowerBounds?.includes(figure) ? "at least " : "";
        return value === undefined ? undefined : `${prefix}${measureOf(figure, value)}`;
      });
      return [
        id,
        span(
          state === "impossible" || resultOf(cell) === "too short" ? "muted" : toneOf(state),
          resultOf(cell),
        ),
        ...[runs, operations, faults].map((count) => count && amount(count)),
        ...medians,
        figures && hasOutageFigure(cell) ? outageInWords(figures) : undefined,
        remarkOn(cell, suite),
      ];
    });
  const figures = numeric("Runs", "Operations", "Faults", "Median latency", "Failover");
  const isUsed = (_: unknown, i: number): boolean => rows.some((row) => spansOf(row[i]).length > 0);
  return {
    title: TESTS,
    from: "markdown",
    isProminent: suite.state !== "valid",
    columns: ["Test", "Result", ...figures, "Max outage", "Remark"].filter(isUsed),
    rows: rows.map((row) => row.filter(isUsed)),
  };
}

export function isInconclusive({ state }: CellSummary): boolean {
  return RESULTS[state] === "inconclusive";
}

/** An inconclusive test may have had too few requests or faults to see an outage, so its zero means nothing. */
export function hasOutageFigure(cell: CellSummary): boolean {
  const { longestOutage: outage, isOutageLowerBound } = cell.figures ?? {};
  // The figure ends with the load. Beside a failure to serve for a minute, a bound of a second would only mislead.
  if (isOutageLowerBound && (outage === 0 || cell.invalid > 0)) return false;
  return outage !== undefined && (outage > 0 || !isInconclusive(cell));
}

/** Why the test has not passed. */
export function remarkOn(
  cell: CellSummary,
  { broken, trend }: Pick<SuiteSummary, "broken" | "trend">,
): string | undefined {
  const { id, state, invalid, impossible } = cell;
  if (state === "valid") return undefined;
  if (state === "impossible") return `cannot run here: ${impossible}`;
  if (state === "broken") return broken.find((each) => each.cell === id)?.summary.split("\n", 1)[0];
  if (state !== "invalid" && state !== "known") return whyInconclusive(cell);
  if (invalid > 0) return `${shareOfRuns(invalid, cell)} failed`;
  return trend?.slowdowns.some((each) => each.cell === id && each.exceeds !== undefined)
    ? "a slowdown exceeds the suite's maxSlowdown"
    : "the steps of a known bug of this system still fail";
}

/** A trial that explores, or that repeats a scenario, has one verdict for many runs. */
function shareOfRuns(trials: number, cell: CellSummary): string {
  const { runs } = countsOf([cell]);
  return `${runs > cell.valid + cell.invalid + cell.unknown ? "at least " : ""}${trials} of ${amountOf(runs, "run")}`;
}

/** The reason why a cell is unknown, vacuous or not run. */
export function whyInconclusive(cell: CellSummary): string {
  const { state, ineffectiveFaults, incomplete, undecided, unknown } = cell;
  if (state === "not run") return "the suite ended before its first run had finished";
  if (incomplete !== undefined) return incomplete;
  if (state === "vacuous")
    return `${ineffectiveFaults.join(", ")} never took effect; ${remedyForIdle(ineffectiveFaults, "raise the test's duration, rate or seeds")}`;
  if (unknown === 0) return "a known bug of this system may still be there";
  // An exploration may lack a verdict although each of its runs has one.
  const subject = cell.tested?.kind === "explore" ? "the search" : shareOfRuns(unknown, cell);
  const [, checker, reason] = /^(?:([a-z][\w-]*): )?(.*)/.exec(undecided ?? "") ?? [];
  return `${subject} ended without a verdict${checker ? ` on "${checker}"` : ""}${reason ? `: ${reason}` : ""}`;
}
