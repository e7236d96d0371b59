/** The files of a night. Its trials are read again to compare nights, and to review the failures of a killed night. */
import { scopeOfFaults } from "../../../core/runner/run-scope.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { type Fields, renamed, within } from "./fields.ts";
import { FIRST_METHODS } from "./methods.ts";
import { trackedFrom1 } from "./outcomes.ts";
import { diskTraitsOf } from "./patterns.ts";
import { currentPlan, currentSuite } from "./plans.ts";
import { faultCountFrom1, scopeFrom1, UNRECORDED_SCOPE, withScope } from "./scopes.ts";

export function begunNightFrom1(begun: Fields): Fields {
  return within({ methods: { ...FIRST_METHODS }, ...begun }, { suite: currentSuite });
}

export function trialFrom1({ failure, ...stored }: Fields): Fields {
  const trial = within(stored, { faults: faultCountFrom1 });
  const { status, summary, faults } = trial;
  if (status === "broken" || !Array.isArray(faults)) return trial;
  // Release 0.1.0 kept only the first failure, and none of the violations behind it.
  const failures: readonly Fields[] | undefined = trial.failures ?? (failure && [{ ...failure, summary }]);
  const violations = failures?.map(({ summary: said, ...own }) => ({
    signature: `${own.checker}: ${own.anomaly}`,
    failure: own,
    summary: said,
  }));
  const disks = diskTraitsOf(faults.map(({ fault }) => fault));
  const withDisks = (traits: Fields): Fields => ({
    ...traits,
    faults: traits.faults.flatMap((fault: string) => (fault === "disk" ? disks : fault)).sort(),
  });
  const isRough = trial.figures?.["rough-outages"] === 1;
  const whole = {
    ...(failures && { failures, seen: [{ violations }] }),
    injections: sumOf(faults.map(({ starts }) => starts)),
    ...trial,
    ...(isRough && { lowerBounds: [...new Set([...(trial.lowerBounds ?? []), "longest-outage"])] }),
    scope: scopeFrom1(trial.scope ?? mergeScopes([scopeOfFaults(faults), UNRECORDED_SCOPE]), faults),
  };
  return within(whole, {
    plan: currentPlan,
    seen: (seen) => within(seen, { plan: currentPlan, traits: withDisks }),
  });
}

export function nightFrom1(stored: Fields): Fields {
  const night = withScope({ methods: { ...FIRST_METHODS }, tracked: [], ...stored });
  return within(night, {
    cells: cellFrom1,
    tracked: trackedFrom1,
    findings: (finding) => ({ tracked: [], ...finding }),
    scope: (scope) => withUnbuilt(withQuotedTests(scope, night.cells), night.unbuilt),
    trend: (trend) => within(trend, { slowdowns: slowdownFrom1, uncompared: uncomparedFrom1 }),
  });
}

/** Format 1 is a list of tests, and has a list of [seed, value] for each metric of a test. */
export function readingsFrom1(stored: Fields): Fields {
  const tests = stored.map(({ id, figures, lowerBounds = {} }: Fields) => {
    const runs = new Map<number, Fields>();
    for (const [metric, readings] of Object.entries<[number, number][]>(figures))
      for (const [seed, value] of readings)
        runs.set(seed, { ...runs.get(seed), [metric]: figureOf(value, lowerBounds[metric]?.includes(seed)) });
    return { id, runs: [...runs].sort(([a], [b]) => a - b).map(([seed, own]) => ({ seed, figures: own })) };
  });
  return { tests };
}

/** In format 1, a figure is a number, and a run lists its unfinished metrics. */
export function figuresFrom1(stored: Fields): Fields {
  const runFrom1 = ({ seed, figures = {}, lowerBounds = [] }: Fields): Fields => {
    const own = Object.entries(figures).map(([metric, value]) => [
      metric,
      figureOf(value, lowerBounds.includes(metric)),
    ]);
    return { seed, figures: Object.fromEntries(own) };
  };
  return within(stored, {
    tests: ({ dropped: _, outside: __, ...test }) => within(test, { runs: runFrom1 }),
  });
}

function figureOf(value: unknown, isUnfinished: boolean | undefined): Fields {
  return { value, ...(isUnfinished && { isUnfinished }) };
}

function cellFrom1(cell: Fields): Fields {
  return within(renamed(cell, "toothless", "ineffectiveFaults"), {
    tested(tested) {
      // The faults and checkers of runs without a verdict counted as tested.
      if (tested.kind === "plan" && cell.valid + cell.invalid === 0)
        return { ...tested, faults: [], checkers: [], guarantees: [] };
      const checked = tested.checkers.map((what: string) => ({ kind: "checker", what, count: 1 }));
      return { guarantees: guaranteesOf({ checked }), ...tested };
    },
  });
}

function withQuotedTests(scope: Fields, cells: readonly Fields[] = []): Fields {
  const quoted = (omission: Fields): Fields => {
    const { id } = cells.find((cell) => omission.what.endsWith(` in test ${cell.id}`)) ?? {};
    if (id === undefined) return omission;
    return { ...omission, what: `${omission.what.slice(0, -`test ${id}`.length)}the test "${id}"` };
  };
  return within(scope, { notCompared: quoted, notTried: quoted });
}

/** Releases before 0.10 did not build a project, and listed the files that might be out of date. */
function withUnbuilt(scope: Fields, files: readonly string[] | undefined): Fields {
  if (files === undefined) return scope;
  const omission = {
    what: "whether the code that ran is that of the commit",
    why: "the project uses files that Git ignores, and that Faultline had not built",
    detail: files.join(", "),
  };
  return { ...scope, notCompared: [...scope.notCompared, omission] };
}

/** Any commit of the wider range may have caused the slowdown. */
function slowdownFrom1(slowdown: Fields): Fields {
  return { ...slowdown, between: slowdown.atWidest ?? slowdown.between };
}

/** Releases before 0.9 compared a night only with earlier nights, and had more reasons why none would do. */
function uncomparedFrom1(figure: Fields): Fields {
  const hasNoNight = ["same commit", "same seeds", "before compareSince"].includes(figure.why);
  return hasNoNight ? { ...figure, why: "no earlier night" } : figure;
}
