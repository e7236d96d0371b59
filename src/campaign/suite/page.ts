/** Maps a night, and the nights before it, to the data of its page. */

import { join } from "node:path";
import type { Omission, Omissions } from "../../../core/scope.ts";
import { amount, capital, counted, lasting, listed, minute } from "../../../reports/html/format.ts";
import type { Tile } from "../../../reports/html/frame.ts";
import { type Html, html } from "../../../reports/html/html.ts";
import { abridged } from "../../../reports/html/remedy.ts";
import type { FigureHistory, NightTest, Slowdowns } from "../../../reports/night/night.ts";
import { nightBody } from "../../../reports/night/page.ts";
import { NIGHT_STYLE } from "../../../reports/night/style.ts";
import { SITUATIONS_STYLE } from "../../../reports/summary/situations.ts";
import { hardlyUsed, usesFigure } from "../../../reports/summary/uses.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { WATCHED, type Watched, watchedMetric } from "../../metrics/table.ts";
import { nanosOf } from "../../metrics/words.ts";
import type { Kept } from "../../store/campaign-files.ts";
import { commitName, shortHash } from "../../store/commit.ts";
import { strategySection } from "../hunt/accounts-output.ts";
import { historySection, PAGE } from "../output/files.ts";
import { type Summary, span, type Text, toneOf } from "../output/summary.ts";
import { plain } from "../output/table.ts";
import { hasOutageFigure, isInconclusive, remarkOn, resultOf, TESTS, whyInconclusive } from "./cell-table.ts";
import { countsInWords, countsOf, outageInWords } from "./figures.ts";
import type { Slowdown, Trend } from "./limits/trend.ts";
import {
  causeInWords,
  causesIn,
  changeOf,
  increasesInWords,
  isExcessive,
  rangeInWords,
  renewalsIn,
} from "./limits/trend-words.ts";
import { caveatsOfNight, commitInWords, isUnfinished, SUITES, savingFact, summaryOfSuite } from "./output.ts";
import { nameOfTest } from "./scope.ts";
import { NIGHTS } from "./suite.ts";
import type { CellSummary, SuiteSummary } from "./summary.ts";
import { testedInWords } from "./tested.ts";

interface PastNight {
  readonly summary: SuiteSummary;
  readonly cells: ReadonlyMap<string, CellSummary>;
  /** Tonight has no link to itself. */
  readonly page?: string | undefined;
}

/** A test's line shows the trend of the first of these figures that the test has, unless another has become worse. */
const TRENDS: readonly Watched[] = [...WATCHED.filter((metric) => metric !== "outage"), "outage"];

/** The most characters of an error on the first screen. */
const LONGEST_ERROR = 300;
/** How many inconclusive tests are explained above the list. */
const MOST_EXPLAINED = 2;

/** `resume` is the command that resumes the night, and `earlier` are the suite's earlier nights, newest first. */
export async function pageOfNight(
  suite: SuiteSummary,
  resume: string,
  earlier: readonly Kept<SuiteSummary>[] = [],
  pictures?: ReadonlyMap<string, Html>,
): Promise<Summary> {
  // The caveats above the list already have the remedies of these tests.
  const explained = explainedIn(suite).map(({ id }) => id);
  const declarations = suite.declarations?.filter(
    ({ kind, name }) => kind !== "test" || !explained.includes(name),
  );
  const summary = summaryOfSuite({ ...suite, declarations: declarations ?? [] }, resume, pictures);
  const { name, started, state, commit, elapsed, broken, trend, scope } = suite;
  const { headline, findings = [], sections = [] } = summary;
  const nights = lastNights(suite, earlier);
  const previous = nights.at(-2)?.page;
  const tests = suite.cells.map((cell) => testOf(cell, suite, nights, findings));
  const errors = broken
    .slice(0, 1)
    .map((first) => `The test ${first.cell} could not be run: ${abridged(first.summary, LONGEST_ERROR)}`);
  const body = await nightBody({
    tone: toneOf(state),
    verdict: state,
    headline,
    origin: [
      commit && ["Commit ", commitInWords(commit)],
      `${commit ? "the" : "The"} runs took ${lasting(elapsed * 1e6)}`,
      previous && { text: "previous night", path: previous },
    ],
    resume: isUnfinished(suite) ? resume : undefined,
    totals: totalsOf(suite),
    caveats: [
      ...errors,
      ...caveatsOfNight(suite, MOST_EXPLAINED)
        .concat(suite.unsaved ? [savingFact(suite.unsaved)] : [])
        .map(([first, ...rest]) => [capital(first), rest]),
    ],
    unstated: unstatedIn(suite),
    slowdowns: trend && slowdownsOf(trend, nights, tests),
    nights: nights.map(({ summary: each }) => ({
      time: minute(each.started),
      commit: each.commit && commitName(each.commit),
    })),
    tests,
    sections: [
      ...sections.filter(({ title }) => title !== TESTS),
      ...suite.cells.flatMap(({ id, accounts }) =>
        accounts
          ? {
              ...strategySection(accounts),
              title: `How ${nameOfTest(id)} searched`,
              figure: usesFigure(accounts.uses),
              isFolded: true,
            }
          : [],
      ),
      { ...historySection("Earlier nights", SUITES, earlier.slice(0, NIGHTS)), isFolded: true },
    ],
    scope,
  });
  return {
    ...summary,
    body,
    style: NIGHT_STYLE + SITUATIONS_STYLE,
    crumbs: [name, `night of ${minute(started)} UTC`],
  };
}

function explainedIn({ cells }: SuiteSummary): CellSummary[] {
  return cells.filter(isInconclusive).slice(0, MOST_EXPLAINED);
}

/** The omissions without those that only repeat why a test is inconclusive. */
function unstatedIn(suite: SuiteSummary): Omissions {
  const [{ cells, scope }, explained] = [suite, explainedIn(suite)];
  const isOf = ({ id }: CellSummary, what: string): boolean =>
    cells.length === 1 || what.endsWith(` in ${nameOfTest(id)}`);
  const isNew = ({ what, why, detail = why }: Omission): boolean =>
    !explained.some((cell) => isOf(cell, what) && whyInconclusive(cell).includes(detail));
  return {
    notCompared: scope.notCompared.filter(isNew),
    notTried: scope.notTried.filter(isNew),
  };
}

/** The last nights that had tonight's overrides, oldest first and ending with tonight. */
function lastNights(suite: SuiteSummary, earlier: readonly Kept<SuiteSummary>[]): PastNight[] {
  const flagsOf = ({ overrides = [] }: SuiteSummary): string => overrides.join(" ");
  const alike = earlier.flatMap(({ directory, outcome }) =>
    outcome && flagsOf(outcome) === flagsOf(suite)
      ? { summary: outcome, page: join(directory.path, PAGE) }
      : [],
  );
  return [{ summary: suite }, ...alike.slice(0, NIGHTS - 1)]
    .map((night) => ({ ...night, cells: new Map(night.summary.cells.map((cell) => [cell.id, cell])) }))
    .reverse();
}

function totalsOf({ cells, trend }: SuiteSummary): Tile[] {
  const { runs, operations, faults } = countsOf(cells);
  const real = countsOf(cells.filter(({ tested }) => tested && tested.place !== "simulated")).runs;
  const where = real > 0 ? `, ${amount(real)} on real nodes` : ", all simulated";
  const tile = (count: number, noun: string, rest: string): Tile => ({
    value: amount(count),
    label: `${noun}${count === 1 ? "" : "s"}${rest}`,
  });
  const passed = cells.filter((cell) => resultOf(cell) === "passed");
  const slower = passed.filter(({ id }) => trend?.slowdowns.some(({ cell }) => cell === id)).length;
  const counts = [
    {
      value: `${passed.length} of ${cells.length}`,
      label: `tests passed${slower > 0 ? `, ${slower} of them slower` : ""}`,
    },
    tile(runs, "run", runs > 0 && cells.some(({ tested }) => tested) ? where : ""),
    tile(operations, "operation", ""),
    ...(faults === undefined ? [] : [tile(faults, "fault", " took effect")]),
  ];
  if (trend === undefined || trend.slowdowns.length > 0) return counts;
  const [compared, all] = [trend.compared.length, trend.compared.length + trend.uncompared.length];
  if (compared === 0) return counts;
  const [value, label] =
    compared === all && trend.unchecked.length === 0
      ? ["No slowdown", `in ${counted(all, "timing")}`]
      : [
          `${compared} of ${all}`,
          `timings compared${compared === all ? ", but a limit was not checked" : ""}`,
        ];
  return [...counts, { value, label: html`<a href="#slowdowns">${label}</a>` }];
}

function testOf(
  cell: CellSummary,
  suite: SuiteSummary,
  nights: readonly PastNight[],
  all: readonly TrackedFinding[],
): NightTest {
  const { id, tested, figures } = cell;
  const findings = all.filter((each) => each.cells?.includes(id) && each.state !== "gone");
  // The runs of a search differ too much to have a typical one.
  const medians = tested?.kind === "plan" ? figures?.medians : undefined;
  return {
    name: id,
    result: resultOf(cell),
    report: cell.report ?? findings.flatMap(({ shrunk, stored }) => shrunk ?? stored ?? [])[0]?.report,
    faults: tested?.faults ?? [],
    runs: countsOf([cell]).runs,
    latency: nanosOf("latency", medians?.latency),
    failover: nanosOf("failover", medians?.failover),
    lowerBounds: figures?.lowerBounds,
    longestOutage: hasOutageFigure(cell) ? nanosOf("outage", figures?.longestOutage) : undefined,
    isOutageLowerBound: figures?.isOutageLowerBound,
    figures: medians ? historiesOf(cell, suite, nights) : [],
    history: nights.map(({ cells }) => cells.get(id)).map((past) => past && resultOf(past)),
    findings,
    details: detailsOf(cell, suite, nights),
    keywords: [tested?.workload ?? [], tested?.place ?? [], findings.map((each) => each.id)].flat(),
  };
}

function historiesOf(
  { id, tested }: CellSummary,
  { methods, trend }: SuiteSummary,
  nights: readonly PastNight[],
): FigureHistory[] {
  const histories = TRENDS.map((figure): FigureHistory => {
    const slowdown = trend?.slowdowns.find((each) => each.cell === id && each.figure === figure);
    const values = nights.map(({ summary, cells }) => {
      const past = cells.get(id);
      const isAlike =
        past?.tested?.place === tested?.place && summary.methods?.[figure] === methods?.[figure];
      const isMeasured = !past?.figures?.lowerBounds?.includes(figure);
      return isAlike && isMeasured ? nanosOf(figure, past?.figures?.medians[figure]) : undefined;
    });
    const { noun: name, shortName } = watchedMetric(figure);
    return { name, shortName, values, slowdown: slowdown && changeOf(slowdown) };
  });
  const rankOf = ({ slowdown, values }: FigureHistory): number =>
    slowdown ? 0 : values.at(-1) === undefined ? 2 : 1;
  return histories
    .filter(({ values }) => values.some((value) => value !== undefined))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

function detailsOf(
  cell: CellSummary,
  suite: SuiteSummary,
  nights: readonly PastNight[],
): NightTest["details"] {
  const { id, tested, figures, elapsed, valid } = cell;
  const failed = nights.findLast(({ page, cells }) => page && cells.get(id)?.state === "invalid");
  const counts = countsOf([cell]);
  const details: Record<string, Text> = {
    Result: remarkOn(cell, suite),
    [valid + cell.invalid > 0 ? "Tested" : "Setup"]: tested && testedInWords(tested),
    Guarantees: tested && listed(tested.guarantees),
    Settings: tested?.settings.length && span("code", tested.settings.join(" ")),
    Extent: counts.runs && `${countsInWords(counts)}${elapsed ? `, in ${lasting(elapsed * 1e6)}` : ""}`,
    Operations:
      figures?.unserved === undefined
        ? undefined
        : `${figures.lowerBounds?.includes("unserved") ? "at least " : ""}${Number(figures.unserved.toPrecision(3))}% without success${counts.runs > 1 ? ", in an average run" : ""}`,
    "Hardly used": cell.accounts && hardlyUsed(cell.accounts.uses),
    // A failover is measured only if clients saw its end, so the figure may rest on few of the faults.
    Failovers:
      figures?.failovers && `${figures.failovers < valid ? "only " : ""}${figures.failovers} measured`,
    Outage:
      figures?.longestOutage && hasOutageFigure(cell)
        ? `the longest took ${outageInWords(figures)}`
        : undefined,
    "Failed before": failed && { text: `on ${minute(failed.summary.started)}`, path: failed.page },
  };
  return Object.entries(details).filter(([, text]) => text);
}

function slowdownsOf(
  trend: Trend,
  nights: readonly PastNight[],
  tests: readonly NightTest[],
): Slowdowns | undefined {
  const all = trend.slowdowns;
  const sorted = all.toSorted(
    (a, b) => Number(isExcessive([b])) - Number(isExcessive([a])) || b.after / b.before - a.after / a.before,
  );
  const [worst] = sorted;
  if (worst === undefined) return undefined;
  const causes = causesIn(sorted);
  const fails = isExcessive(all);
  const logs = [...new Set(causes.flatMap(([first]) => logCommandOf([first]) ?? []))];
  const spans = new Set(all.map(({ between }) => plain(rangeInWords(between))));
  const ranges = `${counted(spans.size, "range")} of ${logs.length > 0 ? "commits" : "nights"}`;
  const accept = renewalsIn(trend).map((renewal) => `To accept the slowdown, ${renewal.replaceAll("`", "")}`);
  return {
    headline: increasesInWords(all),
    when: [
      spans.size > 1 ? `The details name ${ranges}` : plain(rangeInWords(worst.between)),
      ...(all.every(({ isReal }) => isReal) ? ["The machine may be the cause"] : []),
      fails ? "That exceeds the suite's maxSlowdown" : "That does not fail the night",
    ].join(". "),
    fails,
    ranges: [...(causes.length > 1 ? causes.map((cause) => plain(causeInWords(cause))) : []), ...accept],
    figures: sorted.flatMap(({ cell: test, figure, between }) =>
      (tests.find(({ name }) => name === test)?.figures ?? [])
        .filter(({ name }) => name === watchedMetric(figure).noun)
        .map((history) => ({
          test,
          figure: history,
          between: between.map((night) =>
            nights.findLastIndex(
              ({ summary: { started, commit } }) =>
                started === night.started ||
                (night === between[0] && commit?.isDirty === false && commit.hash === night.commit?.hash),
            ),
          ),
        })),
    ),
    command: logCommandOf(causes.map(([first]) => first)),
    commands: logs.map((line) => ["the commits", line] as const),
  };
}

/** The command that lists every commit that may have caused one of these slowdowns. */
function logCommandOf(all: readonly Slowdown[]): string | undefined {
  const ends = all.flatMap(({ between }) => [...between]).sort((a, b) => (a.started < b.started ? -1 : 1));
  const [from, to] = [ends[0], ends.at(-1)].map((night) => night?.commit && shortHash(night.commit.hash));
  return from && to && from !== to ? `git log ${from}..${to}` : undefined;
}
