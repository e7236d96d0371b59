/** What every output says of a night's comparison with earlier nights. */

import { groupBy } from "../../../core/history/group.ts";
import type { Omission } from "../../../core/scope.ts";
import { capital, counted, listed, minute } from "../../../reports/html/format.ts";
import { WATCHED, watchedMetric } from "../../metrics/table.ts";
import { measureOf } from "../../metrics/words.ts";
import { commitName } from "../../store/commit.ts";
import { numeric, type Section, span, type Text } from "../output/summary.ts";
import {
  type CellFigure,
  type Increase,
  isSameCode,
  type NightName,
  type Obstacle,
  type Slowdown,
  type Trend,
  type Uncompared,
} from "./trend.ts";

const OBSTACLES: { readonly [why in Obstacle]: string } = {
  "no earlier night": "there is no earlier result with the same test settings",
  "before compareSince": "the suite's compareSince excludes all earlier nights",
  "same commit": "the earlier runs of the suite tested the same commit",
  "same seeds": "this run only repeated the random seeds of earlier runs",
  "other method": "the earlier nights ran a release of Faultline that measured in another way",
  "too few runs": "the nights have too few runs to tell a slowdown from chance",
  "lower bound": "timeouts or the end of the load cut the measurement short, so it cannot show a slowdown",
};

/** For the headline: "failover time became worse", or why a limit cannot be said to be kept. Otherwise nothing. */
export function slowdownTally({ slowdowns = [], unchecked = [] }: Partial<Trend> = {}): string {
  if (slowdowns.length > 0) return `${namesOf(slowdowns)} became worse`;
  if (unchecked.length === 0) return "";
  const names = namesOf(unchecked.map((figure) => ({ figure })));
  return `the ${unchecked.length === 1 ? "limit" : "limits"} on ${names} could not be checked`;
}

function namesOf(all: readonly Pick<CellFigure, "figure">[]): string {
  const figures = WATCHED.filter((figure) => all.some((each) => each.figure === figure));
  return listed(figures.map((figure) => watchedMetric(figure).noun));
}

/** Groups the slowdowns that came between the same two nights. The groups that fail the night come first. */
export function causesIn(slowdowns: readonly Slowdown[]): readonly (readonly [Slowdown, ...Slowdown[]])[] {
  const causes = groupBy(slowdowns, ({ between, isCumulative }) => JSON.stringify([between, isCumulative]));
  return [...causes.values()].sort((a, b) => Number(isExcessive(b)) - Number(isExcessive(a)));
}

export function isExcessive(slowdowns: readonly Slowdown[]): boolean {
  return slowdowns.some(({ exceeds }) => exceeds !== undefined);
}

/** A line for each pair of commits between which something became worse, or else one line if anything was compared. */
export function trendFacts({ compared, uncompared, slowdowns }: Trend, started: string): Text[] {
  const remedy: Text = [
    "to accept this night's figures as the new baseline, add this line to the suite's file: ",
    span("code", `compareSince: ${started}`),
  ];
  if (slowdowns.length > 0)
    return [...causesIn(slowdowns).map(causeInWords), ...(isExcessive(slowdowns) ? [remedy] : [])];
  const rest = uncompared.length === 0 ? "" : `; ${uncompared.length} more cannot be compared yet`;
  return compared.length === 0
    ? []
    : [`no slowdown detected in ${counted(compared.length, "figure")}${rest}`];
}

/** What was compared with earlier nights, and why the rest was not. */
export function comparisonNotes({ nights, since, compared, uncompared }: Trend): Text[] {
  if (compared.length === 0)
    return uncompared.length === 0
      ? ["Not checked for slowdowns: that needs a passing run of a test with fixed settings"]
      : [`Not checked for slowdowns yet: ${obstaclesInWords(uncompared)}`];
  const comparison: Text = [
    `Compared ${figuresInCells(compared)} with `,
    since === undefined
      ? "the baseline"
      : [`${counted(nights, "earlier night")}, back to `, nightInWords(since)],
  ];
  const rest =
    uncompared.length === 0
      ? []
      : [`Not compared yet: ${figuresInCells(uncompared)}. ${capital(obstaclesInWords(uncompared))}`];
  return [comparison, ...rest];
}

/** "failover time in 1 test, and median latency and p99 latency in 2 tests" */
function figuresInCells(all: readonly CellFigure[]): string {
  const byCount = groupBy([...groupBy(all, ({ figure }) => figure).values()], ({ length }) => length);
  return [...byCount]
    .map(([count, own]) => `${namesOf(own.flat())} in ${counted(count, "test")}`)
    .join(", and ");
}

const BRIEF_OBSTACLES: typeof OBSTACLES = {
  "no earlier night": "no earlier night to compare with",
  "before compareSince": "compareSince excludes earlier nights",
  "same commit": "earlier nights had the same commit",
  "same seeds": "earlier nights had the same seeds",
  "other method": "earlier nights measured differently",
  "too few runs": "too few runs so far",
  "lower bound": "only lower bounds were measured",
};

/** In a few words, the most common reason why figures were not compared. */
export function mainObstacle({ uncompared }: Trend): string | undefined {
  const [most] = [...groupBy(uncompared, ({ why }) => why).values()].sort((a, b) => b.length - a.length);
  return most && BRIEF_OBSTACLES[most[0].why];
}

/** Why these figures were not compared, and when they will be. */
function obstaclesInWords(all: readonly Uncompared[]): string {
  const reasons = [...new Set(all.map((each) => OBSTACLES[each.why]))];
  const why = `${reasons.length > 1 ? "for some measurements, " : ""}${reasons.join("; for others, ")}`;
  return `${why}. ${waitInWords(all)}`;
}

function waitInWords(all: readonly Uncompared[]): string {
  const waits = all.flatMap(({ moreNights }) => moreNights ?? []);
  if (all.every(({ why }) => why === "lower bound"))
    return "Raise the test's timeout for a latency, or its duration for an outage";
  if (waits.length === 0) return "Give the tests more seeds, and each night another --seed";
  const [least, most] = [Math.min(...waits), Math.max(...waits)];
  const nights = `${least < most ? `${least} to ` : ""}${counted(most, "more nightly run")}`;
  const slow = all.filter(({ moreNights = 0 }) => moreNights > 1);
  const rest = [
    waits.length < all.length ? "; some figures need more seeds" : "",
    slow.some(({ isReal }) => !isReal) ? ". More seeds shorten the wait for a simulated test" : "",
    slow.some(({ isReal }) => isReal)
      ? ". On real nodes a night counts as one measurement, so run the suite more often"
      : "",
  ].join("");
  return `A comparison needs about ${nights}${most > 1 ? ", each" : ""} with another --seed${rest}`;
}

/** "failover time +31% in leaders; p99 latency +20% to +45% in 3 tests" */
export function increasesInWords(all: readonly Increase[]): string {
  const changes = [...groupBy(all, ({ figure }) => figure)].map(([figure, own]) => {
    const sorted = own.toSorted((a, b) => a.after / a.before - b.after / b.before);
    const range = [...new Set([sorted[0], sorted.at(-1)].map((each) => changeOf(each as Increase)))];
    const where = own.length === 1 ? own[0].cell : counted(own.length, "test");
    return `${watchedMetric(figure).noun} ${range.join(sorted.some(isManifold) ? ", and at worst " : " to ")} in ${where}`;
  });
  return changes.join("; ");
}

export function causeInWords(all: readonly [Slowdown, ...Slowdown[]]): Text {
  return [
    span(isExcessive(all) ? "invalid" : "unknown", "slower"),
    " ",
    whenInWords(all[0]),
    `: ${increasesInWords(all)}`,
    isExcessive(all) ? ". That exceeds the suite's maxSlowdown" : undefined,
  ];
}

export function whenInWords({ between, atWidest, isCumulative }: Slowdown): Text {
  return [
    isCumulative ? "through all changes " : undefined,
    atWidest && "most likely ",
    rangeInWords(between),
    atWidest && [" (at the widest, ", rangeInWords(atWidest), ")"],
  ];
}

export function rangeInWords([before, after]: Slowdown["between"]): Text {
  if (before.commit && isSameCode(before.commit, after.commit))
    return [
      `between the nights of ${minute(before.started)} and ${minute(after.started)}, both at commit `,
      span("code", commitName(before.commit)),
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
export function changeOf(increase: Increase): string {
  const { figure, before, after } = increase;
  return isManifold(increase)
    ? `from ${measureOf(figure, before)} to ${measureOf(figure, after)}`
    : percentOf(increase);
}

function isManifold({ before, after }: Increase): boolean {
  return after > 10 * before;
}

function percentOf({ before, after }: Increase): string {
  return `+${Math.round(100 * (after / before - 1))}%`;
}

/** For a build server. */
export function slowdownInWords(slowdown: Slowdown): Text {
  const { figure, between, exceeds } = slowdown;
  const change = `${watchedMetric(figure).noun} ${changeOf(slowdown)} `;
  return [change, rangeInWords(between), `, which exceeds the maxSlowdown of ${exceeds}%`];
}

export function slowdownSection(trend: Trend): Section {
  const rows = trend.slowdowns.map((slowdown): Text[] => {
    const { cell, figure, before, after, between, exceeds, isReal, mayBeOver } = slowdown;
    const remarks = [
      slowdown.isCumulative ? "the total since the baseline" : [],
      exceeds === undefined ? [] : `exceeds the limit of ${exceeds}%, and fails the night`,
      isReal ? "measured in real time, so the machine may be the cause" : [],
      mayBeOver ? "exceeds its limit, but tonight's runs were within the limit" : [],
    ];
    return [
      cell,
      watchedMetric(figure).noun,
      ...[before, after].map((value) => measureOf(figure, value)),
      isManifold(slowdown) ? "over 10 times" : percentOf(slowdown),
      rangeInWords(between),
      capital(remarks.flat().join("; ")),
    ];
  });
  const hasRemarks = rows.some((row) => row.at(-1) !== "");
  const isShown = (_: unknown, i: number, all: readonly unknown[]): boolean =>
    hasRemarks || i < all.length - 1;
  const note = "A slowdown fails the night only if it exceeds the suite's maxSlowdown.";
  return {
    title: "Slowdowns",
    from: "markdown",
    isProminent: rows.length > 0,
    isFolded: true,
    columns:
      rows.length === 0
        ? []
        : ["Test", "Figure", ...numeric("Before", "Since", "Change"), "When", "Remark"].filter(isShown),
    rows: rows.map((row) => row.filter(isShown)),
    notes: [
      ...(rows.length === 0 ? [] : [`The figures are medians of the runs of one or more nights. ${note}`]),
      ...comparisonNotes(trend).map((each) => [each, "."]),
    ],
  };
}

/** A limit that could not be checked must not pass for one that was kept. */
export function uncheckedLimits({ unchecked, uncompared }: Trend): Omission[] {
  const reasons = groupBy(unchecked, (figure) => {
    const own = uncompared.filter((each) => each.figure === figure);
    const obstacle = (own.find(({ why }) => why === "lower bound") ?? own[0])?.why;
    return obstacle === undefined ? "not measured in any valid run" : OBSTACLES[obstacle];
  });
  return [...reasons].map(([why, figures]) => {
    const waiting = uncompared.filter(({ figure }) => figures.includes(figure));
    const remedy = waiting.length > 0 && { remedy: `${waitInWords(waiting)}.` };
    return { what: `maxSlowdown for ${listed(figures)}`, why, ...remedy };
  });
}
