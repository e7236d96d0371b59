/** Compares the figures of a night with those of earlier nights, and finds the commits between which one became worse. */

import { z } from "zod";
import { groupBy } from "../../../core/history/group.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { median } from "../../../core/statistics.ts";
import { isComparable, type Methods } from "../../metrics/methods.ts";
import { isMostlyBounds } from "../../metrics/metric.ts";
import { LEVEL } from "../../metrics/statistics/paired.ts";
import { WATCHED, type Watched, watchedMetric } from "../../metrics/table.ts";
import { Commit } from "../../store/commit.ts";
import type { CellReadings } from "./readings.ts";
import { NIGHTS, type Suite } from "./suite.ts";
import { advanced, type Baseline, canShowDrift, driftOf, type Sample } from "./trend/baseline.ts";
import {
  canShowRise,
  type History,
  nightsUntilTelling,
  type Reading,
  type Rise,
  risesIn,
} from "./trend/change-points.ts";

/** A night, by when it started and what it tested. */
export const NightName = z.object({ started: z.string(), commit: Commit.optional() }).readonly();
export type NightName = z.infer<typeof NightName>;

export interface MeasuredNight extends NightName {
  readonly cells: readonly CellReadings[];
  readonly methods?: Methods | undefined;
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
    /** True if `before` is the baseline, so that all changes between the two nights add up to the slowdown. */
    isCumulative: z.boolean().exactOptional(),
    /** True if the cell runs in real time, so that the machine may be the cause. */
    isReal: z.boolean().exactOptional(),
    /** True if it exceeds its limit but fails nothing, because tonight's own runs were within that limit. */
    mayBeOver: z.boolean().exactOptional(),
    /** The suite's `maxSlowdown` for this figure, if the slowdown exceeds it and so fails the night. */
    exceeds: z.number().exactOptional(),
  })
  .readonly();
export type Slowdown = z.infer<typeof Slowdown>;

/** Why the figures of a cell could not be compared with earlier nights. Only release 0.7 gave "same commit". */
export const Obstacle = z.enum([
  "no earlier night",
  "same commit",
  "same seeds",
  "too few runs",
  "other method",
  "before compareSince",
  "lower bound",
]);
export type Obstacle = z.infer<typeof Obstacle>;

export const Uncompared = z
  .object({
    ...CellFigure.unwrap().shape,
    why: Obstacle,
    /** After about how many more nights it can be compared. Missing if nights with so few runs never suffice. */
    moreNights: z.number().optional(),
    /** True if the cell runs in real time, so that a night is one measurement however many seeds it has. */
    isReal: z.boolean().exactOptional(),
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
  /** The figures that have a `maxSlowdown`, but were compared in no cell, or not in a cell whose runs exceed that limit. */
  unchecked: z.array(z.enum(WATCHED)).readonly(),
  slowdowns: z.array(Slowdown).readonly(),
  /** Only in the results of release 0.7: large increases that were not significant. */
  unconfirmed: z
    .array(z.object({ ...Increase.unwrap().shape, isOverLimit: z.boolean() }).readonly())
    .readonly()
    .exactOptional(),
});
/** What the comparison with earlier nights has shown. */
export interface Trend extends Readonly<z.infer<typeof TrendFields>> {}
export const Trend: z.ZodType<Trend> = TrendFields;

/** The probability of a false step, and that of a false drift, in one night. It is a tenth of a study's, since nights are many. */
const NIGHTLY_LEVEL = LEVEL / 10;
/** A commit is ruled out if its log-likelihood is lower than the best by this much (Siegmund, 1988, for 95 %). */
const RULED_OUT = 3.67;

interface Series extends History {
  readonly cell: CellReadings;
  readonly figure: Watched;
  readonly limit: number | undefined;
  /** The nights that have measured the figure, and its baseline. */
  readonly recent: readonly Sample[];
  readonly baseline: readonly Sample[];
}

type Found = Rise & { readonly series: Series };

/** The baselines after the last of these nights, given those `before` it. */
export function baselinesAfter(
  nights: readonly MeasuredNight[],
  before: readonly Baseline[],
): readonly Baseline[] {
  const own = seriesOf(nights, {}, before).map(
    ({ cell: { id, settings }, figure, baseline, recent, margin }, _, { length }) => ({
      ...{ id, settings, figure },
      samples: advanced(baseline, recent, margin, NIGHTLY_LEVEL / length),
    }),
  );
  const measured = new Set(own.map(({ settings, figure }) => `${settings} ${figure}`));
  return [...own, ...before.filter(({ settings, figure }) => !measured.has(`${settings} ${figure}`))];
}

/** `all` are the nights to compare, oldest first. The last one is tonight. */
export function trendOf(
  all: readonly MeasuredNight[],
  maxSlowdown: Suite["maxSlowdown"] = {},
  baselines: readonly Baseline[] = [],
): Trend {
  const nights = all.filter(({ cells }) => all.at(-1)?.cells.some((cell) => counterpartOf(cell, cells)));
  const names = nights.map(nameOf);
  const series = seriesOf(nights, maxSlowdown, baselines);
  const level = NIGHTLY_LEVEL / series.length;
  const telling = series.filter(
    (each) => canShowRise(each, level) || canShowDrift(each.baseline, each.recent, level),
  );
  const found = telling.flatMap((each) => risesIn(each, level).map((rise) => ({ ...rise, series: each })));
  const steps = byCause(found).flatMap((group) => group.map((each) => slowdownOf(each, group, names)));
  const totals = telling.flatMap((each) => totalOf(each, steps, level) ?? []);
  const isSlower = ({ cell, figure }: Series): boolean =>
    [...steps, ...totals].some((each) => each.cell === cell.id && each.figure === figure);
  // A lower bound can prove that a limit is exceeded, but never that it is kept.
  const isProven = (each: Series): boolean =>
    each.limit === undefined
      ? isSlower(each)
      : [...steps, ...totals].some(
          ({ cell, figure, exceeds }) => cell === each.cell.id && figure === each.figure && exceeds,
        );
  const decided = telling.filter((each) =>
    isCutOff(each) ? isProven(each) : isSlower(each) || !looksOverLimit(each),
  );
  const undecided = series.filter((each) => !decided.includes(each));
  const isChecked = (figure: Watched): boolean =>
    decided.some((each) => each.figure === figure) &&
    !undecided.some((each) => each.figure === figure && (looksOverLimit(each) || isCutOff(each)));
  return {
    nights: Math.max(0, names.length - 1),
    ...(names.length > 1 && { since: names[0] }),
    compared: decided.map(({ cell, figure }) => ({ cell: cell.id, figure })),
    uncompared: undecided.map((each) => ({
      cell: each.cell.id,
      figure: each.figure,
      why: isCutOff(each) ? "lower bound" : obstacleTo(each, nights),
      moreNights: isCutOff(each) ? undefined : nightsUntilTelling(each, level, NIGHTS),
      ...(each.cell.isReal && { isReal: true }),
    })),
    unchecked: WATCHED.filter((figure) => maxSlowdown[figure] !== undefined && !isChecked(figure)),
    slowdowns: [
      ...totals.filter(({ exceeds }) => exceeds),
      ...steps,
      ...totals.filter(({ exceeds }) => !exceeds),
    ].sort((a, b) => WATCHED.indexOf(a.figure) - WATCHED.indexOf(b.figure)),
  };
}

/** Whether tonight's median is only a lower bound. */
function isCutOff({ cell: { figures, lowerBounds }, figure }: Series): boolean {
  return isMostlyBounds(lowerBounds?.[figure]?.length ?? 0, figures[figure]?.length ?? 0);
}

/** Whether all of tonight's runs exceed the limit. They may be too few to prove a slowdown, but the limit does not count as kept. */
function looksOverLimit({ limit, baseline, nights }: Series): boolean {
  if (limit === undefined || baseline.length === 0) return false;
  const bound = medianOf(baseline.flatMap(({ readings }) => readings)) * (1 + limit / 100);
  return (nights.at(-1) ?? []).every(([, value]) => value > bound);
}

/** A series for each figure of each cell that the last night has measured. */
function seriesOf(
  nights: readonly MeasuredNight[],
  limits: Suite["maxSlowdown"],
  baselines: readonly Baseline[],
): readonly Series[] {
  const byFigure = groupBy(baselines, ({ figure }) => figure);
  return (nights.at(-1)?.cells ?? []).flatMap((cell) =>
    WATCHED.flatMap((figure) => {
      const samples = nights.map((night) => sampleOf(night, cell, figure));
      if (samples.at(-1)?.readings.length === 0) return [];
      const limit = limits?.[figure];
      return {
        ...{ cell, figure, limit },
        margin:
          1 +
          Math.min(limit ?? Infinity, watchedMetric(figure).margin[cell.isReal ? "real" : "simulated"]) / 100,
        nights: samples.map(({ readings }) => readings),
        recent: samples.filter(({ readings }) => readings.length > 0),
        baseline: counterpartOf(cell, byFigure.get(figure) ?? [])?.samples ?? [],
      };
    }),
  );
}

function sampleOf(night: MeasuredNight, cell: CellReadings, figure: Watched): Sample {
  const own = (isComparable(night, figure) && counterpartOf(cell, night.cells)?.figures[figure]) || [];
  // The runs of a real cluster share the state of that night's machine, so together they are one reading.
  const isOne = cell.isReal && own.length > 0;
  return { ...nameOf(night), readings: isOne ? [[hashLabel(0, night.started) >>> 0, medianOf(own)]] : own };
}

/** A cell that was renamed is known by its settings. */
function counterpartOf<Other extends Pick<CellReadings, "id" | "settings">>(
  cell: CellReadings,
  others: readonly Other[],
): Other | undefined {
  const alike = others.filter(({ settings }) => settings === cell.settings);
  return alike.find(({ id }) => id === cell.id) ?? alike[0];
}

function nameOf({ started, commit }: NightName): NightName {
  return { started, ...(commit && { commit }) };
}

/** The slowdown since the baseline, unless one of the `steps` says as much. */
function totalOf(series: Series, steps: readonly Slowdown[], level: number): Slowdown | undefined {
  const { cell, figure, limit, margin, baseline, recent } = series;
  const own = steps.filter((each) => each.cell === cell.id && each.figure === figure);
  const beyond = (factor: number): Slowdown | undefined => {
    const drift = driftOf(baseline, recent, factor, level);
    if (drift === undefined || isBackWithin(factor, drift, series)) return undefined;
    const { before, after, early, late } = drift;
    const between = [nameOf(early.at(-1) as Sample), nameOf(late[0] as Sample)] as const;
    return {
      cell: cell.id,
      figure,
      before,
      after,
      between,
      isCumulative: true,
      ...(cell.isReal && { isReal: true }),
    };
  };
  if (own.some(({ exceeds }) => exceeds !== undefined)) return undefined;
  const excess = limit !== undefined && beyond(1 + limit / 100);
  if (excess) return { ...excess, exceeds: limit };
  return own.length === 0 ? beyond(margin) : undefined;
}

/** Whether tonight's own runs say that an increase by more than `factor` has been fixed, or reduced to less than that. */
function isBackWithin(
  factor: number,
  { before, after }: Pick<Rise, "before" | "after">,
  { nights, margin }: Series,
): boolean {
  const tonight = nights.at(-1) ?? [];
  const isReduced = tonight.length > 1 && tonight.every(([, value]) => value < after);
  return medianOf(tonight) <= before * (isReduced ? factor : margin);
}

function medianOf(readings: readonly Reading[]): number {
  return median(readings.map(([, value]) => value));
}

export function isSameCode(a: Commit | undefined, b: Commit | undefined): boolean {
  return a !== undefined && a.hash === b?.hash && !a.isDirty && !b.isDirty;
}

function obstacleTo({ nights, figure }: Series, all: readonly MeasuredNight[]): Obstacle {
  const earlier = nights.slice(0, -1).flat();
  if (earlier.length === 0)
    return all.every((night) => isComparable(night, figure)) ? "no earlier night" : "other method";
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
  const { cell, figure, limit } = series;
  const joint = jointSupport(group);
  // A store may change without a commit, but a commit that fits the runs is the likelier cause.
  const ofCommits = joint.map((each, i) =>
    isSameCode(names[i - 1]?.commit, names[i]?.commit) ? -Infinity : each,
  );
  const best = Math.max(...ofCommits);
  const support = best > -RULED_OUT ? ofCommits.map((each) => each - best) : joint;
  const rangeWithin = (loss: number): Slowdown["between"] => {
    const likely = [...support.keys()].filter((i) => (support[i] as number) >= -loss);
    return committedRange((likely[0] as number) - 1, likely.at(-1) as number, group[0] as Found, names);
  };
  // Around a night on which the cell did not run, two commits are equally likely.
  const [between, atWidest] = [rangeWithin(1e-9), rangeWithin(RULED_OUT)];
  const isExcessive = limit !== undefined && after > before * (1 + limit / 100);
  const mayBeOver = isExcessive && isBackWithin(1 + limit / 100, { before, after }, series);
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
