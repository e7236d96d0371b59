/** Compares two runs of a suite, or two suites with cells in common. */

import type { Scope } from "../../core/scope.ts";
import { pValue } from "../../core/statistics.ts";
import { listed } from "../../reports/html/format.ts";
import type { CellState } from "../campaign/suite/summary.ts";
import {
  type Assessment,
  type ComparedCell,
  type ComparedSuite,
  type Need,
  type Rules,
  trialsOf,
} from "./assessment.ts";
import { compareBugs, RARE } from "./bugs.ts";
import {
  type Comparison,
  type Difference,
  LETTERS,
  type Section,
  type Sides,
  scopeOfBoth,
} from "./comparison.ts";
import { alone } from "./runs.ts";
import { compareFigures } from "./suite-figures.ts";

export const STATES = "Cells whose state differs";
export const FINDINGS = "Findings, % of the trials of their cells";
export const SCRIPTS = "Scripts of known bugs";
const CLIENTS = "Clients, in trials that both ran";
const ALONE = "Exercised by one alone";
const SHOWN_TITLES: { readonly [title: string]: string } = {
  [STATES]: "Tests whose state differs or is open",
  [FINDINGS]: "Findings, % of the runs of their tests",
  [CLIENTS]: "What clients saw",
};

/** The states in which a test says nothing about its side. */
const INCONCLUSIVE: { readonly [state in CellState]?: string } = {
  broken: "could not be run",
  impossible: "could not be run",
  "not run": "was not run",
  unknown: "was inconclusive",
  vacuous: "did not inject all its faults",
};

export interface SuitesCompared {
  readonly sections: readonly Section[];
  readonly scope: Scope;
  readonly needs: readonly Need[];
  readonly assessments: readonly Assessment[];
  readonly remarks: readonly string[];
}

export function compareSuites(a: ComparedSuite, b: ComparedSuite, rules: Rules): SuitesCompared {
  const { sides = LETTERS } = rules;
  const bugs = compareBugs(a, b, sides);
  const parts = {
    [STATES]: b.summary.cells.map((cell): Assessment => {
      const assessment = stateOf(cell, a, b, rowsOf(bugs), sides);
      return assessment.omission ? assessment : { ...assessment, subject: { kind: "test", name: cell.id } };
    }),
    [FINDINGS]: bugs,
    [CLIENTS]: compareFigures(a, b, rules),
  };
  const all = Object.values(parts).flat();
  const failing = [a, b].flatMap(({ summary, measured }) =>
    summary.cells.filter(({ id, valid, invalid }) => valid === 0 && invalid > 0 && !measured.has(id)),
  );
  const unmeasured = [...new Set(failing.map(({ id }) => id))].map((id) => ({
    what: `the figures of ${id}`,
    why: "no run has passed on one side",
  }));
  const scope = scopeOfBoth("cell", [...ran(a)], [...ran(b)], sides);
  // Such a test has been run and checked. Only its comparison is missing.
  const oneSided = scope.notCompared.map(({ what, why }) => ({
    what: `a change in the test "${what}"`,
    why: `it has run ${why}`,
  }));
  return {
    sections: [
      ...Object.entries(parts).map(([title, each]) => ({ title, differences: rowsOf(each) })),
      { title: ALONE, differences: alone("cells", ran(a), ran(b)) },
    ],
    scope: {
      ...scope,
      notCompared: [...oneSided, ...unmeasured, ...all.flatMap(({ omission }) => omission ?? [])],
    },
    assessments: all,
    needs: all.flatMap(({ needs = [] }) => needs),
    remarks: b.summary.cells.flatMap((cell) => unlikeIn(cell, a, sides)),
  };
}

/** The defaults of a system are code, so even equal suites may give the sides different tests. A search draws its own. */
function unlikeIn(cell: ComparedCell, { summary }: ComparedSuite, sides: Sides): string[] {
  const was = summary.cells.find(({ id }) => id === cell.id);
  const hasRun = (each: ComparedCell): boolean =>
    each.tested?.kind === "plan" && each.valid + each.invalid > 0;
  if (was === undefined || !hasRun(was) || !hasRun(cell)) return [];
  const partsOf = ({ tested }: ComparedCell): string[] => [
    ...(tested?.workload ? [`the workload ${tested.workload}`] : []),
    ...(tested?.faults ?? []).map((name) => `the fault ${name}`),
    ...(tested?.checkers ?? []).map((name) => `the checker ${name}`),
  ];
  const onlyIn = (side: string, own: ComparedCell, other: ComparedCell): string[] => {
    const parts = partsOf(own).filter((part) => !partsOf(other).includes(part));
    return parts.length === 0
      ? []
      : [`In the test "${cell.id}", only the runs of ${side} have had ${listed(parts)}.`];
  };
  return [...onlyIn(sides.a, was, cell), ...onlyIn(sides.b, cell, was)];
}

/** How many tests one side or both have not reached. */
export function unreachedIn(sections: readonly Section[]): number {
  const { differences = [] } = sections.find(({ title }) => title === STATES) ?? {};
  return differences.filter(({ a, b }) => a === "not run" || b === "not run").length;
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

function rowsOf(assessments: readonly Assessment[]): readonly Difference[] {
  return assessments.flatMap(({ row }) => row ?? []);
}

function ran({ summary }: ComparedSuite): ReadonlySet<string> {
  return new Set(summary.cells.filter((cell) => trialsOf(cell) > 0).map(({ id }) => id));
}

/** A test that fails on one side alone may have had bad luck, so the `bugs` that it shows decide. */
function stateOf(
  cell: ComparedCell,
  a: ComparedSuite,
  b: ComparedSuite,
  bugs: readonly Difference[],
  sides: Sides,
): Assessment {
  const { id, state } = cell;
  const was = a.summary.cells.find((each) => each.id === id);
  if (state === "impossible" && (was?.state ?? state) === state)
    return { omission: { what: id, why: cell.impossible ?? "this machine cannot run that" } };
  const row = { name: id, a: was?.state ?? "", b: state };
  const undecided = (each: ComparedCell) => ({ times: each.unknown, tries: trialsOf(each) });
  if (was && pValue(undecided(was), undecided(cell)) < RARE)
    return { row: { ...row, b: state === "invalid" ? state : "unknown", standing: "worse" } };
  const doubt =
    state === "not run" && was?.state === state
      ? `neither side got to the test "${id}"`
      : (whyOpen(cell, b, was?.state === state ? `${sides.a} and in ${sides.b}` : sides.b) ??
        (was && whyOpen(was, a, sides.a)));
  if (doubt !== undefined) {
    const mayPass = [row.a, row.b].every((each) => each !== "broken" && each !== "impossible");
    return {
      row: { ...row, standing: "other", doubt },
      needs: mayPass ? [{ test: id, reason: "precision" }] : [],
    };
  }
  // A night also fails a test for a slowdown, or for the script of an open finding.
  const failsWithoutRun = state === "invalid" && cell.invalid === 0;
  if (was === undefined && failsWithoutRun) {
    const mayBeOld = a.summary.cells.some((each) => each.state === "invalid");
    const why = `the test "${id}" fails in ${sides.b}, and ${sides.a} has no test of that name`;
    return { row: mayBeOld ? { ...row, standing: "other", doubt: why } : { ...row, standing: "worse" } };
  }
  if (was === undefined || was.state === state) return {};
  const hasBug = ({ summary }: ComparedSuite, wanted: Difference["standing"]): boolean =>
    summary.findings.some(
      ({ signature, cells }) =>
        cells.includes(id) && bugs.some(({ name, standing }) => name === signature && standing === wanted),
    );
  const isWorse = failsWithoutRun || (state === "invalid" && hasBug(b, "worse"));
  return {
    row: {
      ...row,
      standing: isWorse ? "worse" : state === "valid" && hasBug(a, "better") ? "better" : "other",
    },
  };
}

function whyOpen(
  { id, state, impossible }: ComparedCell,
  { summary }: ComparedSuite,
  side: string,
): string | undefined {
  const cause = impossible ?? summary.broken.find(({ cell }) => cell === id)?.summary.split("\n")[0];
  return (
    INCONCLUSIVE[state] && `the test "${id}" ${INCONCLUSIVE[state]} in ${side}${cause ? `: ${cause}` : ""}`
  );
}
