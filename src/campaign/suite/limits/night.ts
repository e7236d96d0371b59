/** Checks each limit of a night on each test that can measure it. */

import { unlessThrown } from "../../../../core/attempt.ts";
import { groupBy } from "../../../../core/history/group.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import type { Omission } from "../../../../core/scope.ts";
import { listed } from "../../../../reports/html/format.ts";
import { isOfOtherBranch } from "../../../findings/ancestry.ts";
import { isInterrupted } from "../../../findings/session.ts";
import { isComparable, METHODS } from "../../../metrics/methods.ts";
import { missedInWords, SEEDS_FOR_RARE_EVENTS } from "../../../metrics/statistics/rare.ts";
import { WATCHED, type Watched, watchedMetric } from "../../../metrics/table.ts";
import { otherVariables } from "../../../run/outside/variables.ts";
import { resolve } from "../../../run/resolve.ts";
import { plain } from "../../output/table.ts";
import { broken, type Declaration, held, notChecked } from "../declarations.ts";
import type { SuiteDirectory } from "../directory.ts";
import { isMeasured, READINGS, readingsOf } from "../readings.ts";
import { nameOfTest } from "../scope.ts";
import type { SuiteSession } from "../session.ts";
import { type Cell, isSimulated, NIGHTS } from "../suite.ts";
import type { Trial } from "../trial.ts";
import { Unavailable } from "./commits.ts";
import { type Decision, decide, type Open } from "./decision.ts";
import { type Limit, limitsOn, namedReference } from "./declared.ts";
import { Evidence } from "./evidence.ts";
import { outlinesOf } from "./matching.ts";
import { type Check, Measuring, REFERENCE_FIGURES, type RunCells, SEEDS } from "./measuring.ts";
import { omissionOf } from "./omission.ts";
import { lineFor, References, type Source } from "./references.ts";
import { withoutSecretFlags } from "./selection.ts";
import { figuresOfNight, writeFigures } from "./stored-figures.ts";
import type { Reference, Trend } from "./trend.ts";
import { slowdownInWords } from "./trend-words.ts";

export interface CheckedLimits {
  readonly declarations: readonly Declaration[];
  /** The tests that say nothing about a limit. */
  readonly omissions?: readonly Omission[];
  readonly trend: Trend;
  /** Further runs that have shown a new violation. They are recorded, and count as trials of the night. */
  readonly failures: readonly Trial[];
}

export interface FurtherRuns {
  readonly runCells: RunCells;
  /** That of the night, in seconds. */
  readonly budget?: number | undefined;
}

/** The result for one metric of one test. A metric without a `limit` is only reported. */
interface Result {
  readonly cell: Cell;
  readonly figure: Watched;
  readonly decision: Decision;
  readonly source: Source | undefined;
  readonly limit?: number;
  readonly step?: string | undefined;
}

/** In seconds: the time for further runs without `--budget`, and the least with it. A budget adds this `share`. */
const TIME = { usual: 1_200, least: 300, share: 0.25 };
/** Tonight is compared with the night before in every metric, so a report needs this many times the usual evidence. */
const STRICTNESS = 20;

export async function checkLimits(
  night: SuiteDirectory,
  cells: readonly Cell[],
  trials: readonly Trial[],
  session: SuiteSession,
  { runCells, budget, isMerge }: FurtherRuns & { readonly isMerge: boolean },
): Promise<CheckedLimits> {
  const { suite, overrides } = night;
  const ran = new Set(trials.flatMap(({ cell, status }) => (status === "broken" ? [] : cell)));
  const tests = cells
    .filter((cell) => isMeasured(cell) && ran.has(cell.id))
    .map((cell) => ({ ...cell, client: unlessThrown(() => resolve(cell.plan, session.project).client) }))
    .map((cell) => ({ cell, limits: limitsOn(cell, suite) }));
  const earlier = night.earlier();
  const evidence = new Map(tests.map(({ cell }) => [cell.id, new Evidence(cell, trials, session)]));
  const evidenceOf = ({ id }: Cell): Evidence => evidence.get(id) as Evidence;
  const references = new References(night, session, evidenceOf);
  const measuring = new Measuring(
    trials,
    earlier.slice(0, NIGHTS).map(({ directory }) => directory),
    {
      runCells,
      evidenceOf,
      limits: tests.flatMap(({ limits }) => limits).length,
      seconds: budget === undefined ? TIME.usual : Math.max(TIME.least, TIME.share * budget),
      signal: session.signal,
    },
  );
  const limited = tests.filter(({ limits }) => limits.length > 0);
  const differing = otherVariables(night, session.project);
  if (isMerge || differing.length > 0)
    await asTask("checking the limits", () =>
      measuring.verifySetup(
        limited.map(({ cell }) => cell),
        differing,
      ),
    );
  if (session.saveReference !== undefined) {
    await asTask("measuring the figures of the reference", () => measuring.fill(tests));
    const byId = new Map(tests.map(({ cell }) => [cell.id, cell]));
    const saved = outlinesOf(suite).map((outline) => {
      const cell = byId.get(outline.id);
      const measured = cell
        ? { dropped: measuring.droppedOf(cell), runs: measuring.runsOf(cell) }
        : { runs: [] };
      return { ...outline, place: cell?.plan.place ?? "simulated", ...measured };
    });
    if (!isInterrupted(session))
      writeFigures(session.saveReference, {
        night: references.tonight,
        methods: METHODS,
        overrides: withoutSecretFlags(overrides),
        tests: saved,
      });
  }
  const checking = () => decided(limited, night, references, measuring, evidenceOf, session);
  const checks = await asTask("checking the limits", checking).finally(() => references.close());
  for (const trial of measuring.failures) night.record(trial);
  const measured = tests.map(
    ({ cell }) => [cell, measuring.runsOf(cell), evidenceOf(cell).code, measuring.droppedOf(cell)] as const,
  );
  night.writeJson(READINGS, readingsOf(measured, suite, session.project));
  if (checks.some(({ source }) => source.checkout))
    night.writeJson(REFERENCE_FIGURES, measuring.figuresOfCommits);
  const results = checks.flatMap((check) =>
    check.limits.map((limit) => resultOf(check, limit, references, measuring)),
  );
  const alike = earlier.filter(
    ({ outcome }) => outcome?.trend && String(outcome.overrides ?? []) === String(overrides ?? []),
  );
  const last = alike.find(({ outcome }) => !isOfOtherBranch(outcome?.commit, night.commit));
  const { path = "" } = last?.directory ?? {};
  const summary = last?.outcome;
  const reported = tests.flatMap(({ cell }) => {
    const source =
      summary && unlessThrown(() => references.inFigures(cell, path, () => figuresOfNight(path, summary)));
    return WATCHED.map((figure): Result => {
      const decision = sinceLastNight(cell, figure, source, measuring, WATCHED.length * tests.length);
      const ofLimit = results.find((each) => each.cell === cell && each.figure === figure);
      // A slowdown since the night before is reported, even if it stays within its limit.
      const isNews = ofLimit?.decision.result === "held" && decision.result === "broken";
      return ofLimit && !isNews ? ofLimit : { cell, figure, decision, source };
    });
  });
  const first = alike.slice(0, NIGHTS - 1).at(-1)?.outcome;
  const untried = cells.filter(({ id, impossible }) => impossible === undefined && !ran.has(id));
  const declarations = declarationsOf(results, untried, night, references);
  const seeds = results.flatMap(({ decision, source }) =>
    decision.result === "held" && (source?.checkout || source?.runs) ? decision.seeds : [],
  );
  // A further run that has failed counts among the night's own.
  const furtherRuns = measuring.runs - measuring.failures.length;
  return {
    declarations,
    omissions: [
      ...results.flatMap(
        ({ cell, figure, decision }) => omissionOf(cell.id, watchedMetric(figure), decision) ?? [],
      ),
      ...rareRunsIn(results),
      ...checks.flatMap(lentOptionsIn),
    ],
    failures: measuring.failures,
    trend: {
      nights: Math.min(alike.length, NIGHTS - 1),
      ...(first && { since: { started: first.started, commit: first.commit } }),
      ...figuresIn(reported, references),
      ...(seeds.length > 0 && { fewestSeeds: Math.min(...seeds) }),
      ...(furtherRuns > 0 && { furtherRuns }),
      unchecked: WATCHED.filter((figure) =>
        declarations.some(({ name, result }) => name === figure && result === "not checked"),
      ),
      references: referencesOf(checks, night, references, evidenceOf),
    },
  };
}

async function decided(
  tests: readonly Pick<Check, "cell" | "limits">[],
  { suite }: SuiteDirectory,
  references: References,
  measuring: Measuring,
  evidenceOf: (cell: Cell) => Evidence,
  { commits }: SuiteSession,
): Promise<readonly Check[]> {
  const checksOf = async (all: typeof tests, find: (cell: Cell) => Source): Promise<readonly Check[]> => {
    const checks = all.map(({ cell, limits }): Check => {
      const check = { cell, limits, decisions: new Map() };
      try {
        const { conflict } = evidenceOf(cell);
        if (conflict) throw conflict;
        return { ...check, source: find(cell) };
      } catch (failure) {
        if (!(failure instanceof Unavailable)) throw failure;
        return { ...check, source: { kind: "night", night: references.tonight }, failure };
      }
    });
    await measuring.decide(checks);
    return checks;
  };
  const first = await checksOf(tests, (cell) => references.of(cell));
  for (const { cell, isUnbuilt } of first) if (isUnbuilt) references.distrustCommits(cell);
  // If a commit gives no figures, the figures that a night has stored at that commit still do.
  const failed = first.filter(
    ({ cell, source, failure, decisions }) =>
      (failure ||
        [...decisions.values()].some(
          (each) => each.result === "open" && each.side === "a" && each.obstacle === "not measured",
        )) &&
      (namedReference(cell, suite) === undefined ||
        (source.kind === "commit" && unlessThrown(() => references.fallbackFor(cell, source)))),
  );
  const fallbackFor = (cell: Cell): Source => {
    const { source } = failed.find((each) => each.cell === cell) as Check;
    return references.fallbackFor(cell, source) ?? source;
  };
  const all = [...first.filter((each) => !failed.includes(each)), ...(await checksOf(failed, fallbackFor))];
  // Later nights fall back on the figures of the first night. They have to if it has no commit that their clones will have.
  const firsts = all.filter(
    ({ cell, source, failure }) =>
      !failure &&
      namedReference(cell, suite) === undefined &&
      !source.runs &&
      (source.kind === "night" || references.isFirstNight),
  );
  const isShallow = commits?.isShallow();
  await measuring.fill(
    firsts.flatMap(({ cell, limits, source }) => {
      if (source.kind === "night" || isShallow || evidenceOf(cell).code.length > 0) return { cell, limits };
      return isSimulated(cell) ? { cell, limits: [] } : [];
    }),
  );
  return tests.flatMap(({ cell }) => all.find((each) => each.cell === cell) ?? []);
}

function resultOf(check: Check, limit: Limit, references: References, measuring: Measuring): Result {
  const { cell, source, failure, isOutOfTime } = check;
  const { metric, percent } = limit;
  const decision: Decision = (!failure && check.decisions.get(limit)) || {
    result: "open",
    obstacle: "no reference",
    side: "a",
    wantsRuns: false,
    why: failure?.message ?? "the night was interrupted",
  };
  const stepFor = ({ obstacle, side, remedy }: Open): string => {
    const renewal = `To take tonight as the reference, ${references.renewalFor(cell)}.`;
    if (failure) return failure.step ?? renewal;
    if (isOutOfTime) return "Give a larger `--budget`, since the limits get a quarter of that time on top.";
    if (side === "a") return renewal;
    if (remedy !== undefined) return remedy;
    if (obstacle === "lower bound")
      return metric.percentile === undefined
        ? "Raise the test's `duration`, or let its faults end sooner."
        : "Raise the test's `timeout` above the length of its faults.";
    if (obstacle === "not measured")
      return measuring.runsOf(cell).length === 0
        ? "Open the report of the test, and fix what keeps its runs from passing."
        : `A run lacks that metric if, for example, a failover outlasts its fault. Look for such a slowdown, or change the test so that more of its runs measure the metric. ${renewal}`;
    const most = isSimulated(cell) ? SEEDS.most : SEEDS.mostReal;
    const made = source.runs?.length ?? Math.max(most, cell.seeds.length);
    const seeds = `\`seeds: ${Math.max(2 * made, SEEDS_FOR_RARE_EVENTS)}\``;
    return source.runs
      ? `The reference has no further runs. Give the test ${seeds}, and ${references.renewalFor(cell)}.`
      : `Give the test ${seeds}, or raise the limit.`;
  };
  const step = decision.result === "open" ? stepFor(decision) : undefined;
  return { cell, figure: metric.name, decision, source, limit: percent, step };
}

function lentOptionsIn({ cell, source }: Check): Omission[] {
  const { lent = [] } = source.checkout?.testOf(cell.id) ?? {};
  const why = "the reference has no such test, so it has run with the options that the test first had";
  return lent.length === 0 ? [] : [{ what: `the cost of ${listed(lent)} in ${nameOfTest(cell.id)}`, why }];
}

/** A limit can hold with few runs: on real nodes, when the time ends, or against a small recorded reference. */
function rareRunsIn(results: readonly Result[]): Omission[] {
  const seeds = results.flatMap(({ decision, source }) =>
    decision.result === "held" && (source?.checkout || source?.runs) ? decision.seeds : [],
  );
  const fewest = Math.min(...seeds);
  return fewest < SEEDS_FOR_RARE_EVENTS
    ? [{ what: "slowdowns of only some runs", why: missedInWords(fewest) }]
    : [];
}

/** `untried` are the tests that should have made runs, and have made none. */
function declarationsOf(
  results: readonly Result[],
  untried: readonly Cell[],
  { suite }: SuiteDirectory,
  references: References,
): readonly Declaration[] {
  const ofTests = results.flatMap((result): Declaration[] => {
    const { cell, figure, decision, step = "" } = result;
    const subject = { kind: "limit", name: figure, test: cell.id } as const;
    if (decision.result === "absent") return [];
    if (decision.result === "open") return [notChecked(subject, decision.why, step)];
    const [slowdown] = figuresIn([result], references).slowdowns;
    return [slowdown ? broken(subject, plain(slowdownInWords(slowdown))) : held(subject)];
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

/** This comparison decides nothing, so it gets no further runs. */
function sinceLastNight(
  cell: Cell,
  figure: Watched,
  source: Source | undefined,
  measuring: Measuring,
  figures: number,
): Decision {
  const [metric, b] = [watchedMetric(figure), measuring.runsOf(cell)];
  if (b.every((run) => run.figures?.[figure] === undefined)) return { result: "absent", seeds: b.length };
  if (source?.runs === undefined || !isComparable(source, figure))
    return {
      result: "open",
      obstacle: source ? "other method" : "no earlier night",
      why: "",
      wantsRuns: false,
    };
  const margin = metric.margin[isSimulated(cell) ? "simulated" : "real"];
  const criteria = { margin, limit: margin, rivals: STRICTNESS * figures, looksOnce: true, isFinal: true };
  return decide(metric, { a: source.runs, b }, criteria, { a: "", b: "" });
}

function figuresIn(
  results: readonly Result[],
  { tonight }: References,
): Pick<Trend, "compared" | "uncompared" | "slowdowns"> {
  const sorted = results.toSorted((x, y) => WATCHED.indexOf(x.figure) - WATCHED.indexOf(y.figure));
  const realOf = (cell: Cell) => !isSimulated(cell) && { isReal: true };
  return {
    compared: sorted.flatMap(({ cell, figure, decision: { result } }) =>
      result === "held" || result === "broken" ? { cell: cell.id, figure } : [],
    ),
    uncompared: sorted.flatMap(({ cell, figure, decision }) =>
      decision.result === "open" ? { cell: cell.id, figure, why: decision.obstacle, ...realOf(cell) } : [],
    ),
    slowdowns: sorted.flatMap(({ cell, figure, decision, source, limit }) =>
      decision.result === "broken" && source
        ? {
            cell: cell.id,
            figure,
            before: decision.before,
            after: decision.after,
            ...(decision.isAtLeast && { isAtLeast: true }),
            ...(decision.wasAtMost && { wasAtMost: true }),
            ...realOf(cell),
            between: [source.night, tonight] as const,
            ...(limit !== undefined && { exceeds: limit, isCumulative: true }),
          }
        : [],
    ),
  };
}

function referencesOf(
  checks: readonly Check[],
  { suite }: SuiteDirectory,
  references: References,
  evidenceOf: (cell: Cell) => Evidence,
): readonly Reference[] {
  const described = checks
    .filter(({ failure }) => failure === undefined)
    .map(({ cell, source: { kind, night, file } }) => {
      const renewal = references.renewalFor(cell);
      const hash = kind === "commit" ? night.commit?.hash : undefined;
      const pin = hash === undefined ? renewal : `put this line into the suite's file: \`${lineFor(hash)}\``;
      const isSetTonight = kind !== "commit" && night.started === references.tonight.started;
      const outside = kind === "commit" ? evidenceOf(cell).shared : [];
      const reference = {
        kind,
        night,
        ...(file && { file }),
        renewal,
        ...(isSetTonight && { isSetTonight }),
        ...(outside.length > 0 && { outside }),
        ...(kind !== "commit" && !isSetTonight && !isSimulated(cell) && { isOfOneMachine: true }),
      };
      return { test: cell.id, reference: namedReference(cell, suite) ? reference : { ...reference, pin } };
    });
  return [...groupBy(described, ({ reference }) => JSON.stringify(reference)).values()].map((same) => ({
    ...same[0].reference,
    tests: same.map(({ test }) => test),
  }));
}
