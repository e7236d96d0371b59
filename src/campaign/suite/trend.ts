/** Compares the figures of a night with those of earlier nights, and finds the commits between which one became worse. */

import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import { median } from "../../../core/statistics.ts";
import { Commit } from "../../store/commit.ts";
import { LEVEL } from "../tune/paired.ts";
import {
  apparentRise,
  canShowRise,
  type History,
  nightsUntilTelling,
  type Reading,
  type Rise,
  risesIn,
} from "./change-points.ts";
import type { CellReadings } from "./readings.ts";
import { NIGHTS, type Suite, WATCHED, type Watched } from "./suite.ts";

/** A night, by when it started and what it tested. */
export const NightName = z.object({ started: z.string(), commit: Commit.optional() }).readonly();
export type NightName = z.infer<typeof NightName>;

export interface MeasuredNight extends NightName {
  readonly cells: readonly CellReadings[];
}

/** One figure of one cell. */
export const CellFigure = z.object({ cell: z.string(), figure: z.enum(WATCHED) }).readonly();
export type CellFigure = z.infer<typeof CellFigure>;

/** A figure that is higher than it was. */
export const Increase = z
  .object({
    ...CellFigure.unwrap().shape,
    /** The medians of the runs before and since, in the figure's unit. */
    before: z.number(),
    after: z.number(),
  })
  .readonly();
export type Increase = z.infer<typeof Increase>;

/** A figure of a cell that has become worse, and has stayed so. */
export const Slowdown = z
  .object({
    ...Increase.unwrap().shape,
    /**
     * The last night before the slowdown and the first night with it, as is most likely. A night with uncommitted changes
     * gives way to the nearest one without, if there is one.
     */
    between: z.tuple([NightName, NightName]).readonly(),
    /** The range that the runs leave open, if it is wider. */
    atWidest: z.tuple([NightName, NightName]).readonly().exactOptional(),
    /** True if the cell runs in real time, so that the machine may be the cause. */
    isReal: z.boolean().exactOptional(),
    /** True if it exceeds its limit but fails nothing, because tonight's own runs were as fast as those before it. */
    mayBeOver: z.boolean().exactOptional(),
    /** The suite's `maxSlowdown` for this figure, if the slowdown exceeds it and so fails the night. */
    exceeds: z.number().exactOptional(),
  })
  .readonly();
export type Slowdown = z.infer<typeof Slowdown>;

/** Why the figures of a cell could not be compared with earlier nights. */
export const Obstacle = z.enum(["no earlier night", "same commit", "same seeds", "too few runs"]);
export type Obstacle = z.infer<typeof Obstacle>;

export const Uncompared = z
  .object({
    ...CellFigure.unwrap().shape,
    why: Obstacle,
    /** After about how many more nights it can be compared. Missing if nights with so few runs never suffice. */
    moreNights: z.number().optional(),
  })
  .readonly();
export type Uncompared = z.infer<typeof Uncompared>;

const TrendFields = z.object({
  /** How many earlier nights had a cell with tonight's settings, and the oldest of those nights. */
  nights: z.number(),
  since: NightName.exactOptional(),
  /** The figures that had enough runs to show a slowdown, and the other figures that tonight has measured. */
  compared: z.array(CellFigure).readonly(),
  uncompared: z.array(Uncompared).readonly(),
  /** The figures that have a `maxSlowdown`, but were compared in no cell. */
  unchecked: z.array(z.enum(WATCHED)).readonly(),
  slowdowns: z.array(Slowdown).readonly(),
  /** The large increases that are not significant, and whether each exceeds its `maxSlowdown`. They fail nothing. */
  unconfirmed: z
    .array(z.object({ ...Increase.unwrap().shape, isOverLimit: z.boolean() }).readonly())
    .readonly()
    .exactOptional(),
});
/** What the comparison with earlier nights has shown. */
export interface Trend extends Readonly<z.infer<typeof TrendFields>> {}
export const Trend: z.ZodType<Trend> = TrendFields;

/** The probability that a night reports a slowdown although there is none. It is a tenth of a study's, since nights are many. */
const NIGHTLY_LEVEL = LEVEL / 10;
/** The least slowdown that is reported, in percent. In the simulator it is a study's usual margin. */
const MARGINS = { simulated: 10, real: 25 };
/** An increase by this many percent, or by more than its limit, is named even if it is not significant. */
const LARGE = 50;
/** A commit is ruled out if its log-likelihood is lower than the best by this much (Siegmund, 1988, for 95 %). */
const RULED_OUT = 3.67;

interface Series extends History {
  readonly cell: CellReadings;
  readonly figure: Watched;
  readonly limit: number | undefined;
}

type Found = Rise & { readonly series: Series };

/** `all` are the nights to compare, oldest first. The last one is tonight. */
export function trendOf(all: readonly MeasuredNight[], maxSlowdown: Suite["maxSlowdown"] = {}): Trend {
  const cells = all.at(-1)?.cells ?? [];
  const nights = all
    .map((night) => ({ night, byKey: new Map(night.cells.map((cell) => [keyOf(cell), cell])) }))
    .filter(({ byKey }) => cells.some((cell) => byKey.has(keyOf(cell))));
  const names = nights.map(
    ({ night: { started, commit } }): NightName => ({ started, ...(commit && { commit }) }),
  );
  const changes = [...names.keys()].filter(
    (i) => i > 0 && !isSameCode(names[i - 1]?.commit, names[i]?.commit),
  );
  const series = cells.flatMap((cell) =>
    WATCHED.filter((figure) => cell.figures[figure]?.length).map((figure): Series => {
      const limit = maxSlowdown[figure];
      const margin = 1 + Math.min(limit ?? Infinity, cell.isReal ? MARGINS.real : MARGINS.simulated) / 100;
      const readings = nights.map(({ byKey }, i) => {
        const own = byKey.get(keyOf(cell))?.figures[figure] ?? [];
        // The runs of a real cluster share the state of that night's machine, so together they are one reading.
        return cell.isReal && own.length > 0 ? [[i, medianOf(own)] as const] : own;
      });
      return { cell, figure, limit, margin, changes, nights: readings };
    }),
  );
  const level = NIGHTLY_LEVEL / series.length;
  const telling = series.filter((each) => canShowRise(each, level));
  const found = telling.flatMap((each) => risesIn(each, level).map((rise) => ({ ...rise, series: each })));
  const unconfirmed = series
    .filter((each) => found.every((rise) => rise.series !== each))
    .flatMap((each) => {
      const { cell, figure, limit = Infinity } = each;
      const rise = apparentRise(each, 1 + Math.min(limit, LARGE) / 100);
      if (rise === undefined) return [];
      return { cell: cell.id, figure, ...rise, isOverLimit: rise.after > rise.before * (1 + limit / 100) };
    });
  return {
    nights: Math.max(0, names.length - 1),
    ...(names.length > 1 && { since: names[0] }),
    compared: telling.map(({ cell, figure }) => ({ cell: cell.id, figure })),
    uncompared: series
      .filter((each) => !telling.includes(each))
      .map((each) => ({
        cell: each.cell.id,
        figure: each.figure,
        why: obstacleTo(each),
        moreNights: nightsUntilTelling(each, level, NIGHTS),
      })),
    unchecked: WATCHED.filter(
      (figure) => maxSlowdown[figure] !== undefined && telling.every((each) => each.figure !== figure),
    ),
    slowdowns: byCause(found)
      .flatMap((group) => group.map((each) => slowdownOf(each, group, names)))
      .sort((a, b) => WATCHED.indexOf(a.figure) - WATCHED.indexOf(b.figure)),
    ...(unconfirmed.length > 0 && { unconfirmed }),
  };
}

function keyOf({ id, settings }: CellReadings): string {
  return `${settings} ${id}`;
}

function medianOf(readings: readonly Reading[]): number {
  return median(readings.map(([, value]) => value));
}

function isSameCode(a: Commit | undefined, b: Commit | undefined): boolean {
  return a !== undefined && a.hash === b?.hash && !a.isDirty && !b.isDirty;
}

function obstacleTo({ nights, changes }: Series): Obstacle {
  const earlier = nights.slice(0, -1).flat();
  if (earlier.length === 0) return "no earlier night";
  if (changes.length === 0) return "same commit";
  const seeds = new Set(earlier.map(([seed]) => seed));
  return nights.at(-1)?.every(([seed]) => seeds.has(seed)) ? "same seeds" : "too few runs";
}

/** Rises of one cell or of one figure are taken to have one cause if the same commit can explain them. The sharpest comes first. */
function byCause(found: readonly Found[]): readonly (readonly Found[])[] {
  const groups: Found[][] = [];
  for (const rise of found.toSorted((a, b) => doubtOf(a) - doubtOf(b))) {
    const isRelated = ({ series }: Found): boolean =>
      series.cell === rise.series.cell || series.figure === rise.series.figure;
    const fits = (group: readonly Found[]): boolean =>
      jointSupport(group).some((each, i) => each > -RULED_OUT && (rise.support[i] as number) > -RULED_OUT);
    const group = groups.find((each) => each.some(isRelated) && fits(each));
    if (group === undefined) groups.push([rise]);
    else group.push(rise);
  }
  return groups;
}

/** About how many commits could have brought the rise. */
function doubtOf({ support }: Rise): number {
  return support.reduce((sum, each) => sum + Math.exp(each), 0);
}

/** The figures of one cell come from the same runs, so only the first rise of each cell counts. */
function jointSupport(group: readonly Found[]): readonly number[] {
  const independent = [...groupBy(group, ({ series }) => series.cell.id).values()].map(([first]) => first);
  const sums = (group[0] as Found).support.map((_, i) =>
    independent.reduce((sum, { support }) => sum + (support[i] as number), 0),
  );
  return sums.map((each) => each - Math.max(...sums));
}

/**
 * The nights at these two positions. Uncommitted changes cannot be checked out, so the range grows to the nearest nights
 * without any, provided that their own runs were as fast, or as slow.
 */
function committedRange(
  lastFast: number,
  firstSlow: number,
  { before, after, series }: Found,
  names: readonly NightName[],
): Slowdown["between"] {
  const middle = Math.sqrt(before * after);
  const committed = names
    .map((name, at) => ({ name, at, value: medianOf(series.nights[at] ?? []) }))
    .filter(({ name }) => name.commit?.isDirty === false);
  const [fast, slow] = [names[lastFast], names[firstSlow]] as [NightName, NightName];
  const earlier = committed.findLast(({ at, value }) => at < lastFast && value < middle);
  const from = (fast.commit?.isDirty && earlier?.name) || fast;
  const later = committed.find(
    ({ name, at, value }) => at > firstSlow && value > middle && !isSameCode(from.commit, name.commit),
  );
  const to = (slow.commit?.isDirty && later?.name) || slow;
  return [isSameCode(from.commit, to.commit) ? fast : from, to];
}

function slowdownOf(
  { before, after, series }: Found,
  group: readonly Found[],
  names: readonly NightName[],
): Slowdown {
  const { cell, figure, limit, margin, changes, nights } = series;
  const support = jointSupport(group);
  const rangeWithin = (loss: number): Slowdown["between"] => {
    const likely = changes.filter((_, i) => (support[i] as number) >= -loss);
    return committedRange((likely[0] as number) - 1, likely.at(-1) as number, group[0] as Found, names);
  };
  // Around a night on which the cell did not run, two commits are equally likely.
  const [between, atWidest] = [rangeWithin(1e-9), rangeWithin(RULED_OUT)];
  const isExcessive = limit !== undefined && after > before * (1 + limit / 100);
  const mayBeOver = isExcessive && medianOf(nights.at(-1) ?? []) <= before * margin;
  return {
    cell: cell.id,
    figure,
    before,
    after,
    between,
    ...(atWidest.some((name, i) => name !== between[i]) && { atWidest }),
    ...(cell.isReal && { isReal: true }),
    ...(mayBeOver && { mayBeOver }),
    ...(isExcessive && !mayBeOver && { exceeds: limit }),
  };
}
