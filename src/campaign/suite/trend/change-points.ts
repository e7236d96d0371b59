/** Finds the nights at which one figure of one cell has changed, by binary segmentation. */

import { groupBy } from "../../../../core/history/group.ts";
import { median } from "../../../../core/statistics.ts";
import { pValueOf, ranking, scoreOf } from "../../../metrics/statistics/rank-sum.ts";

/** What the run with this seed measured. */
export type Reading = readonly [seed: number, value: number];

export interface History {
  /** The readings of each night, oldest first. A night that lacks the figure has none. */
  readonly nights: readonly (readonly Reading[])[];
  /** The least factor by which a figure must change to count. */
  readonly margin: number;
}

/** A rise of the figure that has lasted until the last night. */
export interface Rise {
  /** The medians of the runs before and since. */
  readonly before: number;
  readonly after: number;
  /** For each night, the log-likelihood that the rise came with it. The greatest is 0. */
  readonly support: readonly number[];
}

/** Figures are compared by their ratio, so anything below this counts as this. */
const LEAST = 1e-3;
/** The least standard deviation of a figure's logarithm, since runs with one seed may not differ at all. */
const LEAST_NOISE = 0.01;

/** `level` is the probability of reporting a rise in a history that has none. */
export function risesIn(history: History, level: number): readonly Rise[] {
  const { nights, margin } = history;
  const bounds = [0, ...changePoints(history, 0, nights.length, level), nights.length];
  const levels = bounds.slice(1).map((end, i) => median(valuesIn(nights.slice(bounds[i], end))));
  return levels.slice(0, -1).flatMap((before, i) => {
    const after = Math.min(...levels.slice(i + 1));
    if (after <= before * margin) return [];
    const [from, at, to] = bounds.slice(i, i + 3) as [number, number, number];
    return { before, after, support: supportFor(history, from, at, to) };
  });
}

/** Whether the history has enough runs that any rise, however large, could be significant. */
export function canShowRise(history: History, level: number): boolean {
  const splits = splitsOf(history, 0, history.nights.length);
  return splits.some(
    ({ before, after }) =>
      pValueOf({ sizes: [before.length, after.length], against: 0 }) * splits.length < level,
  );
}

/**
 * After how many more nights `canShowRise` holds, if each has as many runs as the last one, with new
 * seeds. Undefined if `most` nights, which is as many as are compared, are not enough.
 */
export function nightsUntilTelling(history: History, level: number, most: number): number | undefined {
  const last = history.nights.at(-1) ?? [];
  let { nights } = history;
  for (let more = 1; more < most; more++) {
    const dropped = nights.length < most ? 0 : 1;
    // No real seed is negative.
    nights = [
      ...nights.slice(dropped),
      last.map(([, value], i) => [-more * last.length - i, value] as const),
    ];
    if (canShowRise({ ...history, nights }, level)) return more;
  }
  return undefined;
}

/** The significant changes in either direction between two nights, in order. Bonferroni's correction counts all splits. */
function changePoints(history: History, from: number, to: number, level: number): readonly number[] {
  const splits = splitsOf(history, from, to);
  const [best] = splits
    .flatMap(({ at, before, after }) => {
      const ratio = median(after) / median(before);
      if (Math.max(ratio, 1 / ratio) <= history.margin) return [];
      return { at, ranked: ratio > 1 ? ranking(before, after) : ranking(after, before) };
    })
    .sort((a, b) => scoreOf(b.ranked) - scoreOf(a.ranked));
  if (best === undefined || pValueOf(best.ranked) * splits.length >= level) return [];
  return [
    ...changePoints(history, from, best.at, level),
    best.at,
    ...changePoints(history, best.at, to, level),
  ];
}

interface Split {
  readonly at: number;
  readonly before: readonly number[];
  readonly after: readonly number[];
}

function splitsOf({ nights }: History, from: number, to: number): readonly Split[] {
  return [...nights.keys()]
    .filter((at) => from < at && at < to)
    .map((at) => ({ at, before: valuesIn(nights.slice(from, at)), after: valuesIn(nights.slice(at, to)) }))
    .filter(({ before, after }) => before.length > 0 && after.length > 0);
}

/** One value for each seed. A simulated run that is repeated on another night is no new evidence. */
export function valuesIn(nights: History["nights"]): readonly number[] {
  const readings = nights.flat();
  const values =
    new Set(readings.map(([seed]) => seed)).size === readings.length
      ? readings.map(([, value]) => value)
      : [...groupBy(readings, ([seed]) => seed).values()].map((same) =>
          median(same.map(([, value]) => value)),
        );
  return values.map((value) => Math.max(LEAST, value));
}

/** The likelihoods are those of two log-normal distributions, which are fitted to the nights on either side of `at`. */
function supportFor({ nights }: History, from: number, at: number, to: number): readonly number[] {
  const sides = [nights.slice(from, at), nights.slice(at, to)].map((side) => valuesIn(side).map(Math.log));
  const [low, high] = sides.map(median) as [number, number];
  const deviations = sides.flatMap((side, i) =>
    side.map((value) => Math.abs(value - (i === 0 ? low : high))),
  );
  // For a normal distribution, this factor turns the median deviation into the standard deviation.
  const noise = Math.max(LEAST_NOISE, 1.4826 * median(deviations));
  const evidence = nights.map((readings) =>
    readings.reduce((sum, [, value]) => {
      // An outlier says no more than a run that is typical of its side.
      const bounded = Math.min(high + noise / 2, Math.max(low - noise / 2, Math.log(Math.max(LEAST, value))));
      return sum + ((high - low) * (bounded - (low + high) / 2)) / (noise * noise);
    }, 0),
  );
  const support = nights.map((_, change) =>
    from < change && change < to
      ? evidence.slice(change, to).reduce((sum, each) => sum + each, 0)
      : -Infinity,
  );
  return support.map((each) => each - Math.max(...support));
}
