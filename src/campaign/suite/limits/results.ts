/** What a night declares and stores about its limits, once they have been raced. */
import { groupBy } from "../../../../core/history/group.ts";
import type { Omission } from "../../../../core/scope.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { type Estimate, estimate } from "../../../decide/estimate.ts";
import type { Measurement } from "../../../decide/measurement.ts";
import { WATCHED, type Watched, watchedMetric } from "../../../metrics/table.ts";
import { plain } from "../../output/table.ts";
import { broken, type Declaration, held, notChecked } from "../declarations.ts";
import type { SuiteDirectory } from "../directory.ts";
import { nameOfTest } from "../scope.ts";
import { type Cell, isSimulated, NIGHTS } from "../suite.ts";
import { limitsOn } from "./declared.ts";
import type { Raced } from "./race.ts";
import { renewalFor, renewalStep } from "./renewal.ts";
import { type NightContest, SIDES, type Tonight } from "./tonight.ts";
import type { Obstacle, Reference, Slowdown, Trend } from "./trend.ts";
import { slowdownInWords } from "./trend-words.ts";

export interface Check extends NightContest {
  /** Missing if there is none to compare with. */
  readonly reference?: Pick<Reference, "kind" | "night" | "file" | "outside">;
}

export interface CheckedLimits {
  readonly declarations: readonly Declaration[];
  /** What the limits say nothing about. */
  readonly omissions?: readonly Omission[];
  readonly trend: Trend;
}

/** One limit on one test. It is `absent` if no run has the metric, as a test without elections has no failover. */
type Result = { readonly cell: Cell; readonly figure: Watched } & (
  | { readonly result: "held" | "absent"; readonly seeds: number }
  | { readonly result: "broken"; readonly slowdown: Slowdown }
  | Open
);

interface Open {
  readonly result: "open";
  readonly obstacle: Obstacle;
  readonly why: string;
  readonly step: string;
}

/** `untried` are the tests that should have made runs, and have made none. */
export function resultsOf(
  checks: readonly Check[],
  raced: readonly Raced<Check>[],
  untried: readonly Cell[],
  night: SuiteDirectory,
  tonight: Pick<Tonight, "runs" | "failures">,
): CheckedLimits {
  const results = checks.flatMap((check) =>
    limitsOn(check.cell, night.suite).map(({ metric: { name } }) => {
      const own = raced.find(({ contest, metric }) => contest === check && metric === name);
      return resultOf(check, name, own, night);
    }),
  );
  const declarations = declarationsOf(results, untried, night);
  const seeds = results.flatMap((each) => (each.result === "held" ? each.seeds : []));
  const alike = night
    .earlier()
    .filter(
      ({ outcome }) => outcome?.trend && String(outcome.overrides ?? []) === String(night.overrides ?? []),
    )
    .slice(0, NIGHTS - 1);
  const first = alike.at(-1)?.outcome;
  // A measuring run that has failed counts among the night's own.
  const furtherRuns = tonight.runs - tonight.failures.length;
  return {
    declarations,
    omissions: [...results.flatMap(absenceIn), ...checks.flatMap(omissionsIn)],
    trend: {
      nights: alike.length,
      ...(first && { since: { started: first.started, commit: first.commit } }),
      compared: results.flatMap(({ cell, figure, result }) =>
        result === "held" || result === "broken" ? { cell: cell.id, figure } : [],
      ),
      uncompared: results.flatMap((each) =>
        each.result === "open" ? { cell: each.cell.id, figure: each.figure, why: each.obstacle } : [],
      ),
      slowdowns: results.flatMap((each) => (each.result === "broken" ? each.slowdown : [])),
      ...(seeds.length > 0 && { fewestSeeds: Math.min(...seeds) }),
      ...(furtherRuns > 0 && { furtherRuns }),
      unchecked: WATCHED.filter((figure) =>
        declarations.some(({ name, result }) => name === figure && result === "not checked"),
      ),
      references: referencesOf(checks, night),
    },
  };
}

function resultOf(
  check: Check,
  figure: Watched,
  raced: Raced<Check> | undefined,
  night: SuiteDirectory,
): Result {
  const { cell, a, b, failure, reference, margins } = check;
  if (failure || raced === undefined || reference === undefined) {
    const [why, step] = [
      failure?.message ?? "the night was interrupted",
      failure?.step ?? renewalStep(cell, night),
    ];
    return { cell, figure, result: "open", obstacle: "no reference", why, step };
  }
  const { decision, seeds } = raced.answer;
  if (decision === "held") return { cell, figure, result: decision, seeds };
  if (decision === "open") {
    const isUnseen = ({ figures, missing }: Measurement): boolean =>
      !(figure in figures || missing?.[figure]);
    const isAbsent = [a, b].every(({ runs }) => runs.some(hasPassed) && runs.every(isUnseen));
    return isAbsent && !raced.isOutOfTime
      ? { cell, figure, result: "absent", seeds: b.runs.length }
      : { cell, figure, result: decision, ...doubtOf(raced, night) };
  }
  // A file has no histograms, and the values that are shown have to be those that were compared.
  const own = a.isRecorded ? b.runs.map(({ seed, figures }) => ({ seed, figures })) : b.runs;
  const [before, after] = [estimate(figure, a.runs), estimate(figure, own)] as [Estimate, Estimate];
  const slowdown = {
    cell: cell.id,
    figure,
    before: before.value,
    after: after.value,
    ...(after.isUnfinished && { isAtLeast: true }),
    ...(!isSimulated(cell) && { isReal: true }),
    between: [reference.night, { started: night.started, commit: night.commit }] as const,
    exceeds: margins.get(figure) as number,
    isCumulative: true,
  };
  return { cell, figure, result: decision, slowdown };
}

function hasPassed({ figures }: Measurement): boolean {
  return Object.keys(figures).length > 0;
}

function doubtOf(
  { contest, metric, answer, isOutOfTime }: Raced<Check>,
  night: SuiteDirectory,
): Omit<Open, "result"> {
  const { cell, a, b, margins } = contest;
  const { doubt, seeds } = answer;
  const moreTime = isOutOfTime
    ? "Give a larger `--budget`, since the limits get a quarter of that time on top."
    : undefined;
  if (doubt === "no data") {
    const side = b.runs.some(({ figures }) => metric in figures) ? "a" : "b";
    const { runs } = contest[side];
    const missing = runs.flatMap((run) => run.missing?.[metric] ?? [])[0];
    const why = `no measuring run of ${SIDES[side]} has ${runs.some(hasPassed) ? "measured it" : "passed"}`;
    const change = "Change the test so that its runs pass under a steady load, and measure that metric.";
    const step = moreTime ?? (side === "a" ? renewalStep(cell, night) : change);
    return { obstacle: "not measured", why: missing ? `${why}: ${missing}` : why, step };
  }
  if (doubt === "unfinished")
    return {
      obstacle: "lower bound",
      why: "it was unfinished in some runs, so its true value is unknown",
      step: "Raise the test's `timeout` above the length of its faults, or let its faults end sooner.",
    };
  const why = `${counted(seeds, "seed")} cannot show whether it keeps the limit of ${margins.get(metric)}%`;
  const step = a.isRecorded
    ? `The reference has no further runs. Raise the limit, or ${renewalFor(cell, night)}.`
    : "Raise the limit, or give the test a longer `duration`, so that its runs differ less.";
  return { obstacle: "too few runs", why, step: moreTime ?? step };
}

/** Most suites have tests that never measure a metric, so the omission is routine. The other tests decide the limit. */
function absenceIn(each: Result): Omission | [] {
  if (each.result !== "absent") return [];
  return {
    what: `the limit on the ${watchedMetric(each.figure).noun} in ${nameOfTest(each.cell.id)}`,
    why: `none of ${counted(each.seeds, "run")} has measured that metric`,
    isRoutine: true,
  };
}

function omissionsIn({ cell, b, checkout, failure }: Check): Omission[] {
  const test = nameOfTest(cell.id);
  const { lent = [] } = checkout?.testOf(cell.id) ?? {};
  const { length } = failure ? [] : b.runs.filter((run) => !hasPassed(run));
  return [
    lent.length > 0 && {
      what: `the cost of ${listed(lent)} in ${test}`,
      why: "the reference has no such test, so it has run with the options that the test first had",
    },
    length > 0 && {
      what: `the speed of ${length} of ${counted(b.runs.length, "measuring run")} in ${test}`,
      why: "a run that has not passed has no figures",
    },
  ].flatMap((omission) => omission || []);
}

function declarationsOf(
  results: readonly Result[],
  untried: readonly Cell[],
  { suite }: SuiteDirectory,
): readonly Declaration[] {
  const ofTests = results.flatMap((each): Declaration | [] => {
    const subject = { kind: "limit", name: each.figure, test: each.cell.id } as const;
    if (each.result === "open") return notChecked(subject, each.why, each.step);
    if (each.result === "broken") return broken(subject, plain(slowdownInWords(each.slowdown)));
    return each.result === "held" ? held(subject) : [];
  });
  for (const cell of untried)
    for (const { metric } of limitsOn(cell, suite))
      ofTests.push(
        notChecked(
          { kind: "limit", name: metric.name, test: cell.id },
          "the test has completed no run",
          "Continue the night with --resume.",
        ),
      );
  const unmeasured = WATCHED.filter(
    (figure) => suite.maxSlowdown?.[figure] !== undefined && ofTests.every(({ name }) => name !== figure),
  );
  return [
    ...ofTests,
    ...unmeasured.map((name) =>
      notChecked(
        { kind: "limit", name },
        `no run has measured the ${watchedMetric(name).noun}`,
        name === "failover"
          ? "Add a test that kills the leader of a system which reports its leaders, or remove the limit."
          : "Add a test whose runs measure that metric, or remove the limit.",
      ),
    ),
  ];
}

function referencesOf(checks: readonly Check[], night: SuiteDirectory): readonly Reference[] {
  const described = checks.flatMap(({ cell, reference, failure }) => {
    if (failure || reference === undefined) return [];
    const isFile = reference.kind === "file";
    const isSetTonight = isFile && reference.night.started === night.started;
    const own = {
      ...reference,
      renewal: renewalFor(cell, night, isFile),
      ...(isSetTonight && { isSetTonight }),
      ...(isFile && !isSetTonight && !isSimulated(cell) && { isOfOneMachine: true }),
    };
    return { test: cell.id, own };
  });
  return [...groupBy(described, ({ own }) => JSON.stringify(own)).values()].map((same) => ({
    ...same[0].own,
    tests: same.map(({ test }) => test),
  }));
}
