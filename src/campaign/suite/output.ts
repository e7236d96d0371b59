/** The summary of a suite, for people and for build servers. */

import { groupBy } from "../../../core/history/group.ts";
import { counted, listed } from "../../../reports/html/format.ts";
import type { Html } from "../../../reports/html/html.ts";
import { abridged } from "../../../reports/html/remedy.ts";
import type { TestResult } from "../../../reports/night/night.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { tallyOf, whyUndecided } from "../../findings/words.ts";
import { type Commit, shortHash } from "../../store/commit.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import type { Listing } from "../output/files.ts";
import { fieldsOf } from "../output/layout.ts";
import {
  errorSection,
  exitCodeOf,
  type Section,
  type Summary,
  span,
  type TestCase,
  type Text,
  withPictures,
} from "../output/summary.ts";
import { plain } from "../output/table.ts";
import { INTERRUPTED } from "../scope.ts";
import { cellSection, isInconclusive, resultOf, whyInconclusive } from "./cell-table.ts";
import { type Declaration, type Unchecked, uncheckedIn } from "./declarations.ts";
import { amountOf, countsInWords, countsOf } from "./figures.ts";
import { isolationSection } from "./isolation-table.ts";
import type { Slowdown } from "./limits/trend.ts";
import {
  slowdownInWords,
  slowdownSection,
  slowdownTally,
  trendFacts,
  trendFields,
} from "./limits/trend-words.ts";
import { nameOfTest } from "./scope.ts";
import { type CellSummary, findingsIn, SuiteSummary, type Unreadable } from "./summary.ts";

/** The most characters of a commit's subject. */
const LONGEST_SUBJECT = 80;

export const SUITES: Listing<SuiteSummary> = {
  folder: "suites",
  file: "summary.json",
  schema: withFormats(SuiteSummary, MIGRATIONS.night),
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

/** What a night had when it was interrupted. Its findings count, but its figures do not. */
export const INTERRUPTED_NIGHTS: Listing<SuiteSummary> = { ...SUITES, file: "interrupted.json" };

/** `resume` is the command that resumes the night. `pageOfNight` adds the page. */
export function summaryOfSuite(
  suite: SuiteSummary,
  resume: string,
  pictures?: ReadonlyMap<string, Html>,
): Summary {
  const { name, started, state, cells, broken, isolation = [], overrides = [] } = suite;
  const matrices = [...groupBy(cells, ({ matrix }) => matrix)];
  const findings = withPictures(findingsIn(suite), pictures);
  const { commit, trend, unsaved, unreadable = [], declarations = [] } = suite;
  // Beside a failure, the speed matters only if it has changed.
  const isSpeedShown =
    trend !== undefined && (trend.slowdowns.length > 0 || !findings.some(({ fails }) => fails));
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
      countsInWords(countsOf(cells)) +
        (state === "valid" ? "" : ` in ${counted(cells.length, "test")}`) +
        (trend?.furtherRuns ? `; ${counted(trend.furtherRuns, "further run")} measured the speed` : ""),
      ...(commit ? [["commit ", commitInWords(commit)]] : []),
      ...(isSpeedShown ? trendFacts(trend) : []),
      ...scriptFacts(suite),
      ...caveatsOfNight(suite),
      ...(unsaved ? [savingFact(unsaved)] : []),
      ...(isUnfinished(suite) ? [["resume: ", span("code", resume)]] : []),
    ],
    brief: {
      headline: briefHeadlineOf(suite),
      fields: [
        ...(isSpeedShown ? trendFields(trend) : []),
        ...fieldsOf("Warning", caveatsOfNight(suite, Infinity, true)),
        ["Keep", unsaved && (unsaved.purpose ? savingFact(unsaved) : span("code", unsaved.command))],
        ["Resume", isUnfinished(suite) ? span("code", resume) : undefined],
      ],
    },
    findings,
    sections: [
      unreadableSection(unreadable),
      uncheckedSection(declarations),
      { ...retrySection(cells), isFolded: true },
      isolationSection(isolation),
      {
        ...errorSection(broken.map(({ cell, seed, summary }) => `${cell}, seed ${seed}: ${summary}`)),
        isFolded: true,
      },
      ...(trend ? [slowdownSection(trend)] : []),
      cellSection(suite),
    ],
    scope: suite.scope,
    tests: [
      ...matrices.map(
        ([matrix, own]) =>
          [
            matrix,
            own.map((cell) => ({
              ...testOf(cell, suite, findings),
              output: retriesIn(cell),
              ...(cell.elapsed !== undefined && { seconds: cell.elapsed / 1_000 }),
            })),
          ] as const,
      ),
      [
        "slowdowns",
        (trend?.slowdowns ?? []).filter(({ exceeds }) => exceeds === undefined).map(slowdownTest),
      ],
      ["store", unreadable.map(unreadableTest)],
      [
        "not checked",
        uncheckedIn(declarations)
          .filter(({ kind }) => kind === "limit" || kind === "bug")
          .map(uncheckedTest),
      ],
    ],
  };
}

/** The findings have a line each, so only the bugs without any news are counted here. */
function scriptFacts({ declarations = [], scripts = [], tracked = [] }: SuiteSummary): string[] {
  const listedIds = tracked.flatMap((each) => [each, ...(each.onRealBackends ?? [])]).map(({ id }) => id);
  const waited = scripts.flatMap(({ id, passes }) => (passes === 0 ? id : []));
  const { length } = declarations.filter(
    ({ kind, name }) => kind === "bug" && ![...listedIds, ...waited].includes(name),
  );
  return length === 0
    ? []
    : [`${length === 1 ? "the script" : "the scripts"} of ${counted(length, "earlier bug")} passed`];
}

export function savingFact({ ids, command, purpose }: NonNullable<SuiteSummary["unsaved"]>): Caveat {
  const bugs = ids.length === 1 ? "the bug as a test" : `${ids.length} bugs as tests`;
  return [`${purpose ?? `to keep ${bugs} even if the store is lost`}: `, span("code", command)];
}

/** A bug says in its own lines what settles it, and the facts say why a test is inconclusive. */
function uncheckedSection(declarations: readonly Declaration[]): Section {
  const open = uncheckedIn(declarations).filter(({ kind }) => kind === "test" || kind === "limit");
  const alike = groupBy(open, ({ kind, why, step }) => JSON.stringify([kind === "limit" && why, step]));
  const notes = [...alike.values()].map((all) => {
    const [{ kind, why, step }] = all;
    const tests = [...new Set(all.map(({ name, test = name }) => test))];
    const where = tests.length > 1 ? counted(tests.length, "test") : nameOfTest(tests[0] ?? "");
    const metrics = listed([...new Set(all.map(({ name }) => name))]);
    return `${kind === "limit" ? `the limit on ${metrics} in ${where}: ${why}` : where}. ${step}`;
  });
  return { title: "Not checked, and what to do", from: "terminal", notes, isWhole: true };
}

/** A slowdown that fails nothing counts as skipped, because GitLab shows no text for a test that passes. */
function slowdownTest(slowdown: Slowdown): TestCase {
  const results = [{ type: "slowdown", message: plain(slowdownInWords(slowdown)) }];
  return { name: `${slowdown.figure} in ${slowdown.cell}`, element: "skipped", results };
}

function uncheckedTest({ name, test, why, step }: Unchecked): TestCase {
  const results = [{ type: "not checked", message: `${why}. ${step}` }];
  return { name: test === undefined ? name : `${name} in ${test}`, element: "error", results };
}

const SECOND_RUN = {
  valid: "passed",
  invalid: "failed",
  unknown: "was inconclusive too",
  unfinished: "did not finish",
};

function retriesIn({ retried = [] }: CellSummary): string[] {
  return retried.map(
    ({ seed, why, run, second }) =>
      `seed ${seed} ran once more, and the second run ${SECOND_RUN[second]}. The first run (${run}) was inconclusive: ${why}`,
  );
}

function retrySection(cells: readonly CellSummary[]): Section {
  const notes = cells.flatMap((cell) => retriesIn(cell).map((retry) => `${cell.id}, ${retry}`));
  return {
    title: `${counted(notes.length, "inconclusive run was", "inconclusive runs were")} repeated`,
    from: "terminal",
    notes,
  };
}

function unreadableSection(unreadable: readonly Unreadable[]): Section {
  const notes = unreadable.map(({ problem, remedy }) => [
    span("unknown", "unreadable"),
    ` ${problem}. ${remedy}`,
  ]);
  return {
    title: "No night can pass while these stored files cannot be read",
    from: "terminal",
    notes,
    isWhole: true,
  };
}

function unreadableTest({ path, problem, remedy }: Unreadable): TestCase {
  return { name: path, element: "error", results: [{ type: "unreadable", message: problem, text: remedy }] };
}

export function commitInWords({ hash, isDirty, subject }: Commit): Text {
  return [
    span("code", shortHash(hash)),
    subject && ` "${abridged(subject, LONGEST_SUBJECT)}"`,
    isDirty ? ", with uncommitted changes" : "",
  ];
}

export function isUnfinished({ done, planned, isInterrupted = false, broken }: SuiteSummary): boolean {
  return done < planned || isInterrupted || broken.length > 0;
}

/** A sentence that begins with plain words. */
type Caveat = readonly [string, ...Text[]];

/** What a reader must know besides the scope. Only the first `most` inconclusive tests are explained. */
export function caveatsOfNight(
  { cells, stale, trend, overrides = [] }: SuiteSummary,
  most = Infinity,
  isBrief = false,
): Caveat[] {
  // A night records --attach and --endpoints only as their backend, which the user has not typed.
  const typed = overrides.filter((flag) => flag !== "--place attached");
  const flags: Caveat = [
    `the suite ran${typed.length < overrides.length ? " on an attached cluster" : ""}${typed.length > 0 ? " with " : ""}`,
    ...(typed.length > 0 ? [span("code", typed.join(" "))] : []),
    trend?.references?.some(({ kind }) => kind === "commit")
      ? ", and so did its reference; if the flags select the code under test, use --save-reference"
      : isBrief
        ? ""
        : ", and the charts of its trends leave out nights with other flags",
  ];
  return [
    ...(stale === undefined ? [] : [staleFact(stale)]),
    ...(overrides.length > 0 ? [flags] : []),
    ...cells
      .filter(isInconclusive)
      .slice(0, most)
      .map(
        (cell): Caveat => [
          `${nameOfTest(cell.id)} is inconclusive${cell.incomplete ? ":" : ", because"} ${whyInconclusive(cell)}`,
        ],
      ),
    ...cells.flatMap(({ id, variation }): Caveat[] =>
      variation ? [[`the test ${id} failed in a run that differs from its file: ${variation}`]] : [],
    ),
  ];
}

function staleFact(reason: string): Caveat {
  return [
    `no commit was tested: ${reason}, so the old code ran. Run `,
    span("code", "npm run build"),
    " first",
  ];
}

function headlineOf(suite: SuiteSummary): string {
  const { broken, cells, done, unreadable = [] } = suite;
  const counts = {
    "usage error": broken.filter(({ refused }) => refused),
    "internal error": broken.filter(({ refused }) => !refused),
    "unreadable night": unreadable.filter(({ kind }) => kind === "night"),
    "unreadable finding": unreadable.filter(({ kind }) => kind === "finding"),
    "inconclusive test": cells.filter(isInconclusive),
  };
  const parts = Object.entries(counts).flatMap(([noun, { length }]) =>
    length > 0 ? counted(length, noun) : [],
  );
  const untried = cells.filter(({ state }) => state === "not run").length;
  if (done > 0 && untried > 0) parts.push(`${counted(untried, "test")} never run`);
  if (suite.stale !== undefined) parts.push("a stale build");
  const undecided = whyUndecided(findingsIn(suite));
  if (undecided !== undefined && parts.length === 0) parts.push(undecided);
  const isExplained = parts.length > 0 || Boolean(suite.trend?.unchecked.length);
  if (done > 0 && (suite.isInterrupted || (suite.state === "unknown" && !isExplained)))
    parts.push(INTERRUPTED);
  const findings = findingsIn(suite);
  const [tally, slower] = [findingsInWords(findings), slowdownTally(suite.trend)];
  // What has kept the night from passing comes first.
  const isHarmless = findings.every(({ fails, isUndecided }) => !fails && !isUndecided);
  const isLast = isHarmless && suite.state !== "valid";
  const all = isLast ? [listed(parts), slower, tally] : [tally, listed(parts), slower];
  if (tally !== "" || parts.length > 0) return all.filter((part) => part !== "").join("; ");
  if (done === 0) return "nothing was run";
  return slower === "" ? passesInWords(cells) : `no violation, but ${slower}`;
}

/** A log may hold many suites, so the terminal also names the suite and its commit. */
function briefHeadlineOf(suite: SuiteSummary): string {
  const { name, cells, commit } = suite;
  const at = commit ? ` at commit ${shortHash(commit.hash)}${commit.isDirty ? " with changes" : ""}` : "";
  const [headline, failed] = [headlineOf(suite), cells.filter(({ state }) => state === "invalid").length];
  if (failed > 0 && findingsIn(suite).some(({ fails }) => fails))
    return `${failed} of ${counted(cells.length, "test")} of ${name} failed${at}, with ${headline}`;
  const [, tests, rest] = /^((?:all )?\d+ tests?) passed(.*)/.exec(headline) ?? [];
  return tests ? `${tests} of ${name} passed${at}${rest}` : `${headline} (${name}${at})`;
}

function passesInWords(cells: readonly CellSummary[]): string {
  const count = (wanted: TestResult): number => cells.filter((cell) => resultOf(cell) === wanted).length;
  const [passed, short, skipped] = [count("passed"), count("too short"), count("skipped")];
  const hunts = `${counted(short, "hunt")} found nothing but ${short === 1 ? "was" : "were"} too short`;
  const others = [
    ...(short > 0 ? [hunts] : []),
    ...(skipped > 0 ? [`${counted(skipped, "was", "were")} skipped`] : []),
  ];
  if (passed === 0 && short > 0) return others.join(", and ");
  const rest = others.map((each, i) => `, ${i === others.length - 1 ? "and " : ""}${each}`).join("");
  return `${passed > 1 && passed === cells.length ? "all " : ""}${counted(passed, "test")} passed${rest}`;
}

function findingsInWords(findings: readonly TrackedFinding[]): string {
  const tally = tallyOf(findings);
  if (findings.length === 0 || findings.some(({ state }) => state !== "gone")) return tally;
  if (findings.some(({ raisedLimit }) => raisedLimit)) return `${tally}, after a limit was raised`;
  return `${tally}: ${findings.length === 1 ? "an earlier bug no longer shows" : "earlier bugs no longer show"}`;
}

function extentOf({ cells, done, planned }: SuiteSummary): string {
  return `${amountOf(countsOf(cells).runs, "run")} in ${counted(cells.length, "test")}${done < planned ? ", unfinished" : ""}`;
}

/** A cell fails for its findings, and for slowdowns beyond a limit. An optional one that cannot run is skipped. */
function testOf(
  cell: CellSummary,
  { broken, trend }: SuiteSummary,
  findings: readonly TrackedFinding[],
): TestCase {
  const { id: name, state, impossible = "" } = cell;
  const here = findings.filter(({ cells }) => cells?.includes(name));
  const skipped = (message: string): TestCase => ({ name, element: "skipped", results: [{ message }] });
  if (state === "valid") return { name };
  if (state === "invalid") {
    const slower = (trend?.slowdowns ?? [])
      .filter((each) => each.cell === name && each.exceeds !== undefined)
      .map((each) => ({ type: "slowdown", message: plain(slowdownInWords(each)) }));
    return { name, element: "failure", results: slower, findings: here.filter(({ fails }) => fails) };
  }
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
