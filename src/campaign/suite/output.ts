/** The summary of a suite, for people and for build servers. */

import { groupBy } from "../../../core/history/group.ts";
import { counted, lasting, listed } from "../../../reports/html/format.ts";
import { type Html, html } from "../../../reports/html/html.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { tallyOf } from "../../findings/words.ts";
import type { Kept } from "../../store/campaign-files.ts";
import { type Commit, shortHash } from "../../store/commit.ts";
import { outlined, SummaryOutline } from "../../store/stored-json.ts";
import { historySection, type Listing } from "../output/files.ts";
import {
  errorSection,
  exitCodeOf,
  numeric,
  type Section,
  type Summary,
  span,
  type TestCase,
  type Text,
  toneOf,
  withPictures,
} from "../output/summary.ts";
import { INTERRUPTED } from "../scope.ts";
import { isolationSection } from "./isolation-table.ts";
import { type CellState, type CellSummary, findingsIn, type SuiteSummary } from "./summary.ts";

export const SUITES: Listing<SuiteSummary> = {
  folder: "suites",
  file: "summary.json",
  parse: (json) => outlined(SummaryOutline, json, "summary.json"),
  describe: (suite) => ({
    started: suite.started,
    commit: suite.commit,
    overrides: suite.overrides,
    verdict: suite.state,
    headline: headlineOf(suite),
    findings: findingsIn(suite),
    extent: extentOf(suite),
  }),
};

/** What a night had when it was interrupted. Only pages read it. */
export const INTERRUPTED_NIGHTS: Listing<SuiteSummary> = { ...SUITES, file: "interrupted.json" };

/** How many earlier runs of a suite are shown. */
export const NIGHTS = 30;

/** `resume` is the command that resumes it, and `earlier` are its earlier runs, newest first. */
export function summaryOfSuite(
  suite: SuiteSummary,
  resume: string,
  earlier: readonly Kept<SuiteSummary>[] = [],
  pictures?: ReadonlyMap<string, Html>,
): Summary {
  const { name, started, state, cells, broken, done, planned, isolation = [], overrides = [] } = suite;
  const sum = (of: (cell: CellSummary) => number): number => cells.reduce((all, cell) => all + of(cell), 0);
  const matrices = [...groupBy(cells, ({ matrix }) => matrix)];
  const findings = withPictures(findingsIn(suite), pictures);
  return {
    title: `suite ${name}`,
    subject: name,
    overrides,
    started,
    seconds: suite.elapsed / 1_000,
    verdict: state,
    headline: headlineOf(suite),
    exitCode: exitCodeOf(state, broken),
    facts: [
      `${extentOf(suite)}: ${counted(
        sum((cell) => cell.operations),
        "operation",
      )} in ${lasting(1e9 * sum((cell) => cell.seconds))} of test time`,
      ...(suite.commit ? [commitFact(suite.commit)] : []),
      ...(overrides.length > 0
        ? [["with ", span("code", overrides.join(" ")), "; compared only with nights of the same overrides"]]
        : []),
      ...cells
        .filter((cell) => cell.state === "vacuous" || cell.state === "unknown")
        .map((cell) => `${cell.state} ${cell.id}: ${whyInconclusive(cell)}`),
      ...cells.flatMap(({ id, variation }) => (variation ? `${id} fails when varied: ${variation}` : [])),
      ...(done < planned || suite.isInterrupted || broken.length > 0
        ? [["resume: ", span("code", resume)]]
        : []),
    ],
    figure: grid(matrices),
    findings,
    sections: [
      isolationSection(isolation),
      errorSection(broken.map(({ cell, seed, summary }) => `${cell}, seed ${seed}: ${summary}`)),
      matrixSection(matrices),
      cellSection(cells),
      { ...historySection("Earlier runs of this suite", SUITES, earlier.slice(0, NIGHTS)), isFolded: true },
    ],
    scope: suite.scope,
    tests: matrices.map(([matrix, own]) => [matrix, own.map((cell) => testOf(cell, suite, findings))]),
  };
}

function commitFact({ hash, isDirty }: Commit): Text {
  return ["commit ", span("code", shortHash(hash)), isDirty ? ", with uncommitted changes" : ""];
}

type Matrices = readonly (readonly [name: string, cells: readonly CellSummary[]])[];

function headlineOf(suite: SuiteSummary): string {
  const { broken, cells, done } = suite;
  const counts = {
    "usage error": broken.filter(({ refused }) => refused),
    "internal error": broken.filter(({ refused }) => !refused),
    "inconclusive cell": cells.filter(({ state }) => state === "unknown" || state === "vacuous"),
  };
  const parts = Object.entries(counts).flatMap(([noun, { length }]) =>
    length > 0 ? counted(length, noun) : [],
  );
  const untried = cells.filter(({ state }) => state === "not run").length;
  if (done > 0 && untried > 0) parts.push(`${counted(untried, "cell")} never run`);
  if (done > 0 && (suite.isInterrupted || (suite.state === "unknown" && parts.length === 0)))
    parts.push(INTERRUPTED);
  const all = [tallyOf(findingsIn(suite)), listed(parts)].filter((part) => part !== "");
  return all.join("; ") || (done > 0 ? "no anomaly" : "nothing was run");
}

function extentOf({ cells, done, planned }: SuiteSummary): string {
  return `${counted(done, "trial")} in ${counted(cells.length, "cell")}${done < planned ? `, ${planned - done} not run` : ""}`;
}

/** The reason why a cell is unknown, vacuous or not run. */
function whyInconclusive({ state, toothless, valid, invalid, unknown }: CellSummary): string {
  if (state === "not run") return "the suite ended before its first trial";
  if (state === "vacuous")
    return `${toothless.join(", ")} never took effect; raise its duration, rate or seeds`;
  if (unknown === 0) return "a finding of this cell may still be there";
  return `${unknown} of ${counted(valid + invalid + unknown, "trial")} could not be decided`;
}

/** A cell fails for its findings. An optional one that cannot run is skipped. */
function testOf(cell: CellSummary, { broken }: SuiteSummary, findings: readonly TrackedFinding[]): TestCase {
  const { id: name, state, impossible = "" } = cell;
  const here = findings.filter(({ cells }) => cells?.includes(name));
  const skipped = (message: string): TestCase => ({ name, element: "skipped", results: [{ message }] });
  if (state === "valid") return { name };
  if (state === "invalid") return { name, element: "failure", findings: here.filter(({ fails }) => fails) };
  if (state === "known") return skipped(`known: ${here.map(({ signature }) => signature).join("; ")}`);
  if (state === "impossible") return skipped(impossible);
  const results =
    state === "broken"
      ? broken.flatMap((each) =>
          each.cell === name ? { message: `seed ${each.seed}: ${each.summary}` } : [],
        )
      : [{ type: state, message: `${state}: ${whyInconclusive(cell)}` }];
  return { name, element: "error", results };
}

/** States differ in their sign as well as in colour. */
const SIGNS: { readonly [state in CellState]: string } = {
  valid: "✓",
  invalid: "✕",
  known: "k",
  broken: "!",
  unknown: "?",
  vacuous: "○",
  "not run": "·",
  impossible: "–",
};

/** A square for each cell, a row for each matrix. */
function grid(matrices: Matrices): Html {
  const square = (state: CellState, title: string): Html =>
    html`<i class="cell ${state === "not run" || state === "impossible" ? "" : toneOf(state)}" role="img" title="${title}" aria-label="${title}" data-sign="${SIGNS[state]}"></i>`;
  const rows = matrices.map(
    ([name, cells]) =>
      html`<dt>${name}</dt><dd>${cells.map(({ id, state }) => square(state, `${id}: ${state}`))}</dd>`,
  );
  const legend = [
    ...groupBy(
      matrices.flatMap(([, cells]) => cells),
      ({ state }) => state,
    ),
  ].map(([state, { length }]) => html`<span>${square(state as CellState, state)} ${length} ${state}</span>`);
  return html`<dl class="grid">${rows}</dl><p class="legend">${legend}</p>`;
}

function matrixSection(matrices: Matrices): Section {
  const states = Object.keys(SIGNS);
  const rows = matrices.map(([name, cells]) => [
    name,
    cells.length,
    ...states.map((state) => cells.filter((cell) => cell.state === state).length),
  ]);
  const columns = ["Matrix", ...numeric("Cells", ...states)];
  return { title: "Matrices", from: "markdown", columns, rows, isFolded: true };
}

function cellSection(cells: readonly CellSummary[]): Section {
  const rows = cells.map(
    ({ id, state, valid, invalid, unknown, planned, operations, impossible, toothless }) => [
      span("code", id),
      span(toneOf(state), state),
      ...[valid, invalid, unknown, planned, operations],
      impossible ?? (toothless.length === 0 ? "" : `no effect: ${toothless.join(", ")}`),
    ],
  );
  const counts = numeric("Valid", "Invalid", "Unknown", "Planned", "Operations");
  return {
    title: "Cells",
    from: "page",
    columns: ["Cell", "State", ...counts, "Remark"],
    rows,
    isFolded: true,
  };
}
