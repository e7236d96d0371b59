/**
 * The baseline of a figure: the first nights that measured it, or the first nights after it last became clearly better.
 * Each night hands the baselines on to the next, so slowdowns add up however small each one is.
 */

import { z } from "zod";
import { median } from "../../../../core/statistics.ts";
import { pValueOf, ranking } from "../../../metrics/statistics/rank-sum.ts";
import { WATCHED } from "../../../metrics/table.ts";
import { Commit } from "../../../store/commit.ts";
import { valuesIn } from "./change-points.ts";

/** What one night has measured of one figure of one cell. */
const Sample = z.object({
  started: z.string(),
  commit: Commit.optional(),
  readings: z.array(z.tuple([z.number(), z.number().min(0)]).readonly()).readonly(),
});
export type Sample = z.infer<typeof Sample>;

export const Baseline = z.object({
  /** The cell, and the digest of its settings. */
  id: z.string(),
  settings: z.string(),
  figure: z.enum(WATCHED),
  /** Oldest first. */
  samples: z.array(Sample).readonly(),
});
export type Baseline = z.infer<typeof Baseline>;

/** The baselines after a night, and the suite's `compareSince` in that night. */
export const BASELINES = {
  file: "baselines.json",
  schema: z.object({ compareSince: z.string().optional(), baselines: z.array(Baseline).readonly() }),
  indent: 0,
};

/** The medians of the first nights of a baseline and of the latest nights, and those nights. */
export interface Drift {
  readonly before: number;
  readonly after: number;
  readonly early: readonly Sample[];
  readonly late: readonly Sample[];
}

/** How many nights each side of a comparison may have. Few nights show a creep soonest, and many overcome noise. */
const LENGTHS = [1, 2, 3, 5, 8, 16];
/** A baseline stops growing at either of these. */
const FULL = { nights: 16, seeds: 100 };
/** Once a change is significant, it must also lie beyond the given factor with this p-value. */
const BEYOND = 0.05;

/** The baseline after the last of the `recent` nights. It starts again if that night is better by the factor `margin`. */
export function advanced(
  baseline: readonly Sample[],
  recent: readonly Sample[],
  margin: number,
  level: number,
): readonly Sample[] {
  const gain = driftOf(baseline, recent, 1 / margin, level);
  // The later nights of a baseline may already be slow, and a partial fix is better only than those.
  if (gain && firstsOf(baseline).every((side) => gain.after * margin < side.median)) return gain.late;
  const isFull = baseline.length >= FULL.nights || valuesOf(baseline).length >= FULL.seeds;
  return isFull ? baseline : [...baseline, ...recent.slice(-1)];
}

/**
 * Whether the latest of the `recent` nights lie beyond `factor` times the baseline: above it, or below it if the factor
 * is under 1. `level` is the probability of finding a drift in a figure that has not changed.
 */
export function driftOf(
  baseline: readonly Sample[],
  recent: readonly Sample[],
  factor: number,
  level: number,
): Drift | undefined {
  const chance = (before: readonly number[], after: readonly number[]): number =>
    pValueOf(factor > 1 ? ranking(before, after) : ranking(after, before));
  const pairs = pairsOf(baseline, recent, level);
  const [early, late] =
    pairs.find(
      ([before, after]) =>
        (factor > 1 ? after.median > factor * before.median : after.median < factor * before.median) &&
        chance(before.values, after.values) * pairs.length < level &&
        chance(
          before.values.map((value) => factor * value),
          after.values,
        ) < BEYOND,
    ) ?? [];
  return (
    early && late && { before: early.median, after: late.median, early: early.samples, late: late.samples }
  );
}

/** Whether there are enough runs that any drift, however large, could be significant. */
export function canShowDrift(baseline: readonly Sample[], recent: readonly Sample[], level: number): boolean {
  return pairsOf(baseline, recent, level).some((pair, _, all) => leastChanceOf(pair) * all.length < level);
}

interface Side {
  readonly samples: readonly Sample[];
  readonly values: readonly number[];
  readonly median: number;
}
type Pair = readonly [early: Side, late: Side];

/** The comparisons that have enough runs to be worth making, those with the fewest recent nights first. */
function pairsOf(baseline: readonly Sample[], recent: readonly Sample[], level: number): readonly Pair[] {
  const firsts = firstsOf(baseline);
  return sidesOf(recent, (length) => recent.slice(-length))
    .flatMap((late) => firsts.map((early): Pair => [early, late]))
    .filter(([early, late]) => (early.samples.at(-1) as Sample).started < (late.samples[0] as Sample).started)
    .filter((pair) => leastChanceOf(pair) < level);
}

function firstsOf(baseline: readonly Sample[]): readonly Side[] {
  return sidesOf(baseline, (length) => baseline.slice(0, length));
}

/** Nights that only repeat the seeds of a shorter side add no evidence. */
function sidesOf(all: readonly Sample[], take: (length: number) => readonly Sample[]): readonly Side[] {
  return LENGTHS.filter((length) => length <= all.length)
    .map(take)
    .map((samples) => ({ samples, values: valuesOf(samples) }))
    .filter(({ values }, i, sides) => values.length > (sides[i - 1]?.values.length ?? 0))
    .map((side) => ({ ...side, median: median(side.values) }));
}

function leastChanceOf([early, late]: Pair): number {
  return pValueOf({ sizes: [early.values.length, late.values.length], against: 0 });
}

function valuesOf(samples: readonly Sample[]): readonly number[] {
  return valuesIn(samples.map(({ readings }) => readings));
}
