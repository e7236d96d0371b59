/** What every output says of a night's slowdowns, and of what its figures were compared with. */

import { groupBy } from "../../../../core/history/group.ts";
import { counted, listed, minute } from "../../../../reports/html/format.ts";
import { missedInWords } from "../../../decide/rare.ts";
import { WATCHED, watchedMetric } from "../../../metrics/table.ts";
import { measureOf } from "../../../metrics/words.ts";
import { commitName } from "../../../store/commit.ts";
import { type Field, fieldsOf } from "../../output/layout.ts";
import { numeric, type Section, span, type Text } from "../../output/summary.ts";
import type { CellFigure, NightName, Slowdown, Trend } from "./trend.ts";

/** For the headline: "failover time became worse", or why a limit cannot be said to be kept. Otherwise nothing. */
export function slowdownTally({ slowdowns = [], unchecked = [] }: Partial<Trend> = {}): string {
  const names = namesOf(unchecked.map((figure) => ({ figure })));
  if (unchecked.length > 0 && !isExcessive(slowdowns))
    return `the ${unchecked.length === 1 ? "limit" : "limits"} on ${names} could not be checked`;
  const worst = slowdowns.filter((each) => isExcessive([each]) === isExcessive(slowdowns));
  return worst.length > 0 ? `${namesOf(worst)} became worse` : "";
}

function namesOf(all: readonly Pick<CellFigure, "figure">[]): string {
  const figures = WATCHED.filter((figure) => all.some((each) => each.figure === figure));
  return listed(figures.map((figure) => watchedMetric(figure).noun));
}

/** Groups the slowdowns that came between the same two nights. The groups that fail the night come first. */
export function causesIn(slowdowns: readonly Slowdown[]): readonly (readonly [Slowdown, ...Slowdown[]])[] {
  const causes = groupBy(slowdowns, ({ between, exceeds }) =>
    JSON.stringify([between, exceeds === undefined]),
  );
  return [...causes.values()].sort((a, b) => Number(isExcessive(b)) - Number(isExcessive(a)));
}

export function isExcessive(slowdowns: readonly Slowdown[]): boolean {
  return slowdowns.some(({ exceeds }) => exceeds !== undefined);
}

/** A line for each pair of commits between which something became worse, and what the limits refer to. */
export function trendFacts(trend: Trend): Text[] {
  return trendFields(trend).map(([, text]) => text);
}

export function trendFields(trend: Trend): Field[] {
  const missed = trend.fewestSeeds && !isExcessive(trend.slowdowns) ? [missedInWords(trend.fewestSeeds)] : [];
  return [
    ...fieldsOf("Speed", causesIn(trend.slowdowns).map(causeInWords)),
    ...fieldsOf(
      "Next",
      renewalsIn(trend).map((renewal) => ["to accept the slowdown, ", withCode(renewal)]),
    ),
    ...fieldsOf("Limits", [...referencesInWords(trend), ...missed]),
  ];
}

/** How to accept the slowdowns that fail the night. */
export function renewalsIn({ slowdowns, references = [] }: Trend): readonly string[] {
  const failing = references.filter(({ tests }) =>
    isExcessive(slowdowns.filter(({ cell }) => tests.includes(cell))),
  );
  return [...new Set(failing.map(({ renewal }) => renewal))];
}

function referencesInWords({ references = [] }: Trend): Text[] {
  return references.map(({ kind, night, file, tests, isSetTonight, outside, isOfOneMachine }): Text => {
    const whose =
      references.length > 1 ? ` of ${tests.length === 1 ? tests[0] : counted(tests.length, "test")}` : "";
    const stored = [`the night of ${minute(night.started)}`, file && [" in ", span("code", file)]];
    return [
      isSetTonight
        ? [`this night only sets the reference for the limits${whose}`, file && [" in ", span("code", file)]]
        : [`the limits${whose} refer to `, kind === "commit" ? nightInWords(night) : stored],
      isOfOneMachine ? ", whose measurements hold only on the machine that has made them" : undefined,
      outside && `, and miss any change of ${listed(outside)} that no commit has made`,
    ];
  });
}

function withCode(markdown: string): Text {
  return markdown.split("`").map((part, i) => (i % 2 === 1 ? span("code", part) : part));
}

/** "failover time +31% in leaders; p99 latency +20% to +45% in 3 tests" */
export function increasesInWords(all: readonly Slowdown[]): string {
  const changes = [...groupBy(all, ({ figure }) => figure)].map(([figure, own]) => {
    const sorted = own.toSorted((a, b) => a.after / a.before - b.after / b.before);
    const range = [...new Set([sorted[0], sorted.at(-1)].map((each) => changeOf(each as Slowdown)))];
    const where = own.length === 1 ? own[0].cell : counted(own.length, "test");
    return `${watchedMetric(figure).noun} ${range.join(sorted.some(isManifold) ? ", and at worst " : " to ")} in ${where}`;
  });
  return changes.join("; ");
}

export function causeInWords(all: readonly [Slowdown, ...Slowdown[]]): Text {
  const limits = [...new Set(all.map(limitOf))];
  return [
    span(isExcessive(all) ? "invalid" : "unknown", "slower"),
    " ",
    rangeInWords(all[0].between),
    `: ${increasesInWords(all)}`,
    isExcessive(all) ? `. That exceeds the suite's maxSlowdown of ${listed(limits)}` : undefined,
  ];
}

/** In the unit in which `changeOf` gives the slowdown. */
function limitOf(slowdown: Slowdown): string {
  const { figure, before, exceeds = 0 } = slowdown;
  const allowed = measureOf(figure, before * (1 + exceeds / 100));
  return isManifold(slowdown) ? `${allowed} (+${exceeds}%)` : `+${exceeds}%`;
}

export function rangeInWords([before, after]: Slowdown["between"]): Text {
  const [one, other] = [before.commit, after.commit];
  if (one && one.hash === other?.hash && !one.isDirty && !other.isDirty)
    return [
      `between the nights of ${minute(before.started)} and ${minute(after.started)}, both at commit `,
      span("code", commitName(one)),
    ];
  return ["between ", nightInWords(before), " and ", nightInWords(after)];
}

/** Two nights with uncommitted changes may have the same commit, so their time is given too. */
function nightInWords({ started, commit }: NightName): Text {
  const night = `the night of ${minute(started)}`;
  if (commit === undefined) return night;
  return ["commit ", span("code", commitName(commit)), commit.isDirty ? ` in ${night}` : ""];
}

/** "+31%", or "from 1.0 ms to 10 s" where a percentage would be too large to read. */
export function changeOf(slowdown: Slowdown): string {
  const { figure, before, after, isAtLeast, wasAtMost } = slowdown;
  return isManifold(slowdown)
    ? `from ${atMost(slowdown)}${measureOf(figure, before)} to ${atLeast(slowdown)}${measureOf(figure, after)}`
    : `${isAtLeast || wasAtMost ? "at least " : ""}+${Math.round(100 * (after / before - 1))}%`;
}

function atLeast({ isAtLeast }: Slowdown): string {
  return isAtLeast ? "at least " : "";
}

function atMost({ wasAtMost }: Slowdown): string {
  return wasAtMost ? "at most " : "";
}

function isManifold({ before, after }: Slowdown): boolean {
  return after > 10 * before;
}

/** For a build server. */
export function slowdownInWords(slowdown: Slowdown): Text {
  const { figure, between, exceeds } = slowdown;
  const change = `${watchedMetric(figure).noun} ${changeOf(slowdown)} `;
  const effect = exceeds === undefined ? "does not fail the night" : `exceeds the maxSlowdown of ${exceeds}%`;
  return [change, rangeInWords(between), `, which ${effect}`];
}

export function slowdownSection(trend: Trend): Section {
  const { slowdowns, compared, uncompared, fewestSeeds } = trend;
  const rows = slowdowns.map((slowdown): Text[] => {
    const { cell, figure, before, after, between, exceeds, isReal } = slowdown;
    const effect = exceeds === undefined ? "Does not fail the night" : `Exceeds the limit of ${exceeds}%`;
    return [
      cell,
      watchedMetric(figure).noun,
      `${atMost(slowdown)}${measureOf(figure, before)}`,
      `${atLeast(slowdown)}${measureOf(figure, after)}`,
      isManifold(slowdown) ? "over 10 times" : changeOf(slowdown),
      rangeInWords(between),
      `${effect}${isReal ? "; measured in real time, so the machine may be the cause" : ""}`,
    ];
  });
  const note = (title: string, all: readonly CellFigure[]): string[] =>
    all.length === 0 ? [] : [`${title}: ${figuresInCells(all)}.`];
  return {
    title: "Slowdowns",
    from: "markdown",
    isProminent: rows.length > 0,
    isFolded: true,
    columns:
      rows.length === 0 ? [] : ["Test", "Figure", ...numeric("Before", "Since", "Change"), "When", "Remark"],
    rows,
    notes: [
      ...note("Compared", compared),
      ...note("Not compared", uncompared),
      ...(fewestSeeds
        ? [`A limit covers only what its runs have shown: ${missedInWords(fewestSeeds)}.`]
        : []),
      ...referencesInWords(trend).map((each): Text => ["In this night, ", each]),
    ],
  };
}

/** "failover time in 1 test, and median latency and p99 latency in 2 tests" */
function figuresInCells(all: readonly CellFigure[]): string {
  const byCount = groupBy([...groupBy(all, ({ figure }) => figure).values()], ({ length }) => length);
  return [...byCount]
    .map(([count, own]) => `${namesOf(own.flat())} in ${counted(count, "test")}`)
    .join(", and ");
}
