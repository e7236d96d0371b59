/** What every output says of a night's comparison with earlier nights. */

import { groupBy } from "../../../core/history/group.ts";
import type { Omission } from "../../../core/scope.ts";
import { capital, counted, listed } from "../../../reports/html/format.ts";
import { commitName } from "../../store/commit.ts";
import { minute } from "../output/page.ts";
import { numeric, type Section, span, type Text } from "../output/summary.ts";
import { omitted } from "../scope.ts";
import { FIGURES, measureOf } from "./figures.ts";
import type { NightName, Obstacle, Slowdown, Trend } from "./trend.ts";

const OBSTACLES: { readonly [why in Obstacle]: string } = {
  "no earlier night": "no earlier night has run with these settings",
  "same commit": "the earlier nights tested the same commit",
  "same seeds": "the nights repeat the same few seeds, so give each night another --seed",
  "too few runs": "the nights have made too few runs so far",
};

/** For the headline: "failover time became worse". Nothing without a slowdown. */
export function slowdownTally(slowdowns: readonly Slowdown[] = []): string {
  const names = [...new Set(slowdowns.map(({ figure }) => FIGURES[figure].name))];
  return names.length === 0 ? "" : `${listed(names)} became worse`;
}

/** A line for each pair of commits between which something became worse, or else one that says what was compared. */
export function trendFacts({ nights, since, compared, uncompared, slowdowns }: Trend): Text[] {
  if (slowdowns.length > 0)
    return [...groupBy(slowdowns, ({ between }) => JSON.stringify(between)).values()].map(causeInWords);
  const why = listed([...new Set(uncompared.map((each) => OBSTACLES[each.why]))]);
  if (since === undefined || compared.length === 0)
    return [`speed not compared: ${why || "no cell has a valid run with fixed settings"}`];
  const rest =
    uncompared.length === 0 ? "" : `; not compared in ${counted(uncompared.length, "cell")}, since ${why}`;
  return [
    [
      `no slowdown found: outage and latency of ${counted(compared.length, "cell")} were compared with `,
      `${counted(nights, "earlier night")}, back to `,
      nightInWords(since),
      rest,
    ],
  ];
}

function causeInWords(all: readonly [Slowdown, ...Slowdown[]]): Text {
  const [{ between, atWidest }] = all;
  const changes = [...groupBy(all, ({ figure }) => figure)].map(([figure, own]) => {
    const sorted = own.toSorted((a, b) => a.after / a.before - b.after / b.before);
    const range = [...new Set([sorted[0], sorted.at(-1)].map((each) => percentOf(each as Slowdown)))];
    const where = own.length === 1 ? own[0].cell : counted(own.length, "cell");
    return `${FIGURES[figure].name} ${range.join(" to ")} in ${where}`;
  });
  const fails = all.some(({ exceeds }) => exceeds !== undefined);
  return [
    span(fails ? "invalid" : "unknown", "slower"),
    atWidest ? " most likely " : " ",
    rangeInWords(between),
    atWidest && [" (at the widest, ", rangeInWords(atWidest), ")"],
    `: ${changes.join("; ")}`,
    fails ? ". That exceeds the suite's maxSlowdown" : undefined,
  ];
}

function rangeInWords([before, after]: Slowdown["between"]): Text {
  return ["between ", nightInWords(before), " and ", nightInWords(after)];
}

/** Two nights with uncommitted changes may have the same commit, so their time is given too. */
function nightInWords({ started, commit }: NightName): Text {
  const night = `the night of ${minute(started)}`;
  if (commit === undefined) return night;
  return ["commit ", span("code", commitName(commit)), commit.isDirty ? ` in ${night}` : ""];
}

export function percentOf({ before, after }: Slowdown): string {
  return `+${Math.round(100 * (after / before - 1))}%`;
}

/** For a build server. */
export function slowdownInWords(slowdown: Slowdown): Text {
  const { figure, between, exceeds } = slowdown;
  const change = `${FIGURES[figure].name} ${percentOf(slowdown)} `;
  return [change, rangeInWords(between), `, which exceeds the maxSlowdown of ${exceeds}%`];
}

export function slowdownSection(slowdowns: readonly Slowdown[] = []): Section {
  const rows = slowdowns.map((slowdown): Text[] => {
    const { cell, figure, before, after, between, exceeds, isReal, mayBeOver } = slowdown;
    const remarks = [
      exceeds === undefined ? [] : `exceeds the limit of ${exceeds}%, and fails the night`,
      isReal ? "measured in real time, so the machine may be the cause" : [],
      mayBeOver ? "exceeds its limit, but tonight's runs were as fast as before" : [],
    ];
    return [
      cell,
      FIGURES[figure].name,
      ...[before, after].map((value) => measureOf(figure, value)),
      percentOf(slowdown),
      rangeInWords(between),
      capital(remarks.flat().join("; ")),
    ];
  });
  const hasRemarks = rows.some((row) => row.at(-1) !== "");
  const isShown = (_: unknown, i: number, all: readonly unknown[]): boolean =>
    hasRemarks || i < all.length - 1;
  const fails = slowdowns.some(({ exceeds }) => exceeds !== undefined);
  const note = fails
    ? "To accept a slowdown, set the suite's compareSince to the date of the first slower night."
    : "A slowdown fails the night only if it exceeds the suite's maxSlowdown.";
  return {
    title: "Slowdowns",
    from: "markdown",
    isProminent: true,
    columns: ["Cell", "Figure", ...numeric("Before", "Since", "Change"), "When", "Remark"].filter(isShown),
    rows: rows.map((row) => row.filter(isShown)),
    notes: rows.length === 0 ? [] : [`The figures are medians of the runs of several nights. ${note}`],
  };
}

/** A limit that could not be checked must not pass for one that was kept. */
export function uncheckedLimits({ unchecked, uncompared }: Trend): Omission[] {
  const why = uncompared[0] ? OBSTACLES[uncompared[0].why] : "no cell has enough runs with that figure";
  return omitted(
    unchecked.map((figure) => `the maxSlowdown of ${figure}`),
    why,
  );
}
