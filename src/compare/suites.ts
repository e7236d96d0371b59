/** Compares two runs of a suite, or two suites with cells in common. */
import type { Scope } from "../../core/scope.ts";
import { isCertain, likelier, likelihood } from "../../core/statistics.ts";
import type { CellState, CellSummary, SuiteSummary } from "../campaign/suite/summary.ts";
import type { Trial } from "../campaign/suite/trial.ts";
import {
  type Comparison,
  type Difference,
  namesIn,
  type Section,
  type Standing,
  scopeOfBoth,
} from "./comparison.ts";
import { alone } from "./runs.ts";
import { compareTrials } from "./trials.ts";

/** The states from worst to best. A cell that was not run is neither better nor worse. */
const ORDER: readonly CellState[] = ["invalid", "unknown", "vacuous", "known", "valid"];

const STATES = "Cells whose state differs";
const FINDINGS = "Findings, % of the trials of their cells";
const ALONE = "Exercised by one alone";
const SHOWN_TITLES: { readonly [title: string]: string } = {
  [STATES]: "Tests whose state differs",
  [FINDINGS]: "Findings, % of the trials of their tests",
};

export interface FinishedSuite {
  readonly summary: SuiteSummary;
  readonly trials: readonly Trial[];
}

export function compareSuites(
  { summary: a, trials: before }: FinishedSuite,
  { summary: b, trials: after }: FinishedSuite,
): readonly Section[] {
  return [
    { title: STATES, differences: cells(a, b) },
    { title: FINDINGS, differences: findings(a, b) },
    { title: "Clients, in trials that both ran", differences: compareTrials(before, after) },
    { title: ALONE, differences: alone("cells", ran(a), ran(b)) },
  ];
}

export function scopeOfSuites({ summary: a }: FinishedSuite, { summary: b }: FinishedSuite): Scope {
  return scopeOfBoth("cell", [...ran(a)], [...ran(b)]);
}

/** A person reads of a suite's "tests". The JSON keeps the word "cell", because programs may select by it. */
export function withCellsAsTests(compared: Comparison): Comparison {
  if (compared.kind !== "suites") return compared;
  const sections = compared.sections.map(({ title, differences }) => ({
    title: SHOWN_TITLES[title] ?? title,
    differences: title === ALONE ? differences.map((each) => ({ ...each, name: "tests" })) : differences,
  }));
  const checked = compared.scope.checked.map((each) => ({ ...each, what: "test" }));
  return { ...compared, sections, scope: { ...compared.scope, checked } };
}

function ran({ cells: all }: SuiteSummary): ReadonlySet<string> {
  return new Set(
    all.filter(({ state }) => state !== "not run" && state !== "impossible").map(({ id }) => id),
  );
}

function cells(a: SuiteSummary, b: SuiteSummary): readonly Difference[] {
  const before = new Map(a.cells.map((cell) => [cell.id, cell]));
  return b.cells.flatMap((cell): Difference[] => {
    const was = before.get(cell.id);
    if (was === undefined || was.state === cell.state) return [];
    const [x, y] = [ORDER.indexOf(was.state), ORDER.indexOf(cell.state)];
    const standing: Standing = x < 0 || y < 0 ? "other" : y < x ? "worse" : "better";
    return [{ name: cell.id, a: was.state, b: cell.state, standing }];
  });
}

function findings(a: SuiteSummary, b: SuiteSummary): readonly Difference[] {
  const names = namesIn(
    a.findings.map(({ signature }) => signature),
    b.findings.map(({ signature }) => signature),
  );
  return names.map((name) => {
    const [before, after] = [a, b].map(({ findings: all }) =>
      all.find(({ signature }) => signature === name),
    );
    // Both are counted in the cells where either saw the finding, since only there is it known to be possible.
    const where = new Set([...(before?.cells ?? []), ...(after?.cells ?? [])]);
    const tried = (suite: SuiteSummary): number =>
      suite.cells.filter(({ id }) => where.has(id)).reduce((sum, cell) => sum + trialsOf(cell), 0);
    const x = { times: before?.trials ?? 0, tries: tried(a) };
    const y = { times: after?.trials ?? 0, tries: tried(b) };
    const change = likelier(x, y);
    // A guarantee that is violated for the first time needs no statistics, and one that is violated less is still violated.
    const isNew = x.times === 0 && !after?.known;
    const standing = isNew ? "worse" : !isCertain(change) ? "same" : change.value > 0 ? "worse" : "better";
    return { name, a: percent(x), b: percent(y), standing, ...(isNew && { isNew }) };
  });
}

function trialsOf({ valid, invalid, unknown }: CellSummary): number {
  return valid + invalid + unknown;
}

function percent({ times, tries }: { readonly times: number; readonly tries: number }) {
  const { value, low, high } = likelihood(times, tries);
  return { value: 100 * value, low: 100 * low, high: 100 * high };
}
