/** Decides whether one metric of one test has kept its limit. Nights, `--against` and `compare` all decide here. */
import { pValue } from "../../../../core/statistics.ts";
import { counted } from "../../../../reports/html/format.ts";
import { fewestPairs } from "../../../metrics/statistics/paired.ts";
import {
  atMost,
  bySeed,
  hasBounds,
  meanIn,
  mostIn,
  type Paired,
  paired,
} from "../../../metrics/statistics/pairs.ts";
import { roomForRareRuns } from "../../../metrics/statistics/rare.ts";
import { compare, isGeometric } from "../../../metrics/statistics/ratio.ts";
import { COMPARED, type ComparedMetric } from "../../../metrics/table.ts";
import type { Measurement } from "../readings.ts";
import type { Obstacle } from "./trend.ts";

/** The valid runs of one test: `a` on the earlier code, and `b` on the code that is checked. */
export type Runs = Readonly<Record<"a" | "b", readonly Measurement[]>> & {
  /** How many further runs of each side have not passed, if that is known for both. */
  readonly dropped?: Readonly<Record<"a" | "b", number>>;
};

export interface Criteria {
  /** In percent: the least slowdown that is reported, and the greatest that is allowed. */
  readonly margin: number;
  readonly limit: number;
  /** The number of comparisons that share the level of significance. */
  readonly rivals: number;
  /** Whether the number of runs was fixed before they were made. */
  readonly looksOnce: boolean;
  /** Whether no further runs can be made. */
  readonly isFinal: boolean;
  /** Set if the caller looks after every run, and will look again. A limit then holds only by an interval that allows for that. */
  readonly looksAgain?: boolean;
  /** Set if the limit needs no room for rare slow runs: the caller will decide again, or a recorded reference fixes the seeds. */
  readonly needsNoRoom?: boolean;
  /** Set if both sides are known to have the same code and options. */
  readonly isSameCode?: boolean | undefined;
}

export type Decision =
  | Absent
  /** `seeds` is the number of seeds that both sides have run. `isTooSmall` is set if the means differ by more than the limit, but by less than the metric's least difference. */
  | { readonly result: "held"; readonly seeds: number; readonly isTooSmall?: boolean }
  /** `before` and `after` are the means of both sides. `isAtLeast` makes `after` a lower bound, and `wasAtMost` makes `before` an upper bound. */
  | {
      readonly result: "broken";
      readonly seeds: number;
      readonly before: number;
      readonly after: number;
      readonly isAtLeast?: boolean;
      readonly wasAtMost?: boolean;
    }
  | Open;

/**
 * No run of the test has the metric, as a test without elections has no failover. The output names the test, and the
 * other tests decide the limit.
 */
interface Absent {
  readonly result: "absent";
  readonly seeds: number;
}

export interface Open {
  readonly result: "open";
  readonly obstacle: Obstacle;
  /** The side that the obstacle lies with, if it lies with one. */
  readonly side?: "a" | "b";
  readonly why: string;
  /** What to change in the test, if the runs alone tell that. */
  readonly remedy?: string;
  /** Whether further runs may decide. */
  readonly wantsRuns: boolean;
}

const FOR_UNFINISHED = "Give the test a longer `duration` or `timeout`, or remove the limit.";

/** The level of significance for counts of runs. It is a tenth of the usual level, since they are tested after each round. */
export const RARE = 0.005;
/** A test measures a metric only by chance if `none` of so many runs has it, or fewer than a `share` of `many` runs. */
const INCIDENTAL = { none: 12, share: 0.1, many: 30 };
const LIKELY = { tests: 1, looksOnce: true, provesLimit: true };

type Level = Pick<Criteria, "margin" | "rivals" | "looksOnce" | "looksAgain">;

/**
 * How B compares with A, if some runs have only bounds. As in a study, a verdict has to hold for every value within them.
 * `least` has B at its lower bounds and A at its upper bounds, and `most` is the opposite. `seen` has both at their lower
 * bounds, so it proves nothing. It has a veto, since leaving out a side's unbounded runs makes that side look faster.
 */
export function changeIn(metric: ComparedMetric, pairs: readonly Paired[], level: Level) {
  const seen = changeOfMeans(metric, pairs, level);
  const [least, most] = (["a", "b"] as const).map((side) =>
    hasBounds(pairs, side) ? changeOfMeans(metric, atMost(pairs, side), level) : seen,
  ) as [typeof seen, typeof seen];
  const hasEnd = (side: "a" | "b"): boolean => atMost(pairs, side).length === pairs.length;
  const [isSlower, isBetter] = [seen.isSlower && least.isSlower, seen.isBetter && most.isBetter];
  return {
    seen,
    least,
    most,
    isSlower,
    isBetter,
    ratio: {
      value: (isSlower ? least : isBetter ? most : seen).ratio.value,
      low: hasEnd("a") ? least.ratio.low : 0,
      high: hasEnd("b") ? most.ratio.high : Infinity,
    },
    staysWithin: (factor: number, room = 1): boolean => hasEnd("b") && most.staysWithin(factor, room),
  };
}

/** How the mean of B compares with that of A. A limit holds by the upper end of `likely`, which has no correction for rivals. */
function changeOfMeans(
  metric: ComparedMetric,
  pairs: readonly Paired[],
  { margin, rivals, looksOnce, looksAgain }: Level,
) {
  const { least } = metric;
  const compareMeans = (some: readonly Paired[], test: { tests: number; looksOnce: boolean }) => {
    const criteria = { better: "less", margin, configurations: 2, ...test } as const;
    const value = meanIn(metric, some, "b") / meanIn(metric, some, "a");
    return compare(
      bySeed(metric, some),
      { ...criteria, ignoresSmallDifferences: true, isGeometric: isGeometric(metric) },
      { value, low: value, high: value },
    );
  };
  const { verdict, ratio, confidence } = compareMeans(pairs, { tests: rivals, looksOnce });
  const ofLimit = { ...LIKELY, looksOnce: !looksAgain };
  const likely = compareMeans(pairs, ofLimit).ratio;
  const [before, after] = [meanIn(metric, pairs, "a"), meanIn(metric, pairs, "b")];
  const isLarge = pairs.length === 0 || Math.abs(after - before) >= least;
  const isNegligible = (room: number): boolean =>
    !isLarge &&
    compareMeans(
      pairs.map((pair) => ({ ...pair, a: pair.a + least })),
      ofLimit,
    ).ratio.high *
      room <=
      1;
  return {
    seeds: bySeed(metric, pairs),
    before,
    after,
    ratio,
    confidence,
    isLarge,
    likely,
    /** Whether B, times the `room`, is shown to be at most this factor times A, or to exceed A by less than the metric's least difference. */
    staysWithin: (factor: number, room = 1): boolean => likely.high * room <= factor || isNegligible(room),
    isSlower: verdict === "worse" && isLarge,
    isBetter: verdict === "better" && isLarge,
  };
}

/** `sides` is what a sentence calls the two sides. */
export function decide(
  metric: ComparedMetric,
  runs: Runs,
  criteria: Criteria,
  sides: Readonly<Record<"a" | "b", string>>,
): Decision {
  const { limit, isFinal } = criteria;
  const open = (obstacle: Obstacle, why: string, wantsRuns: boolean, side?: "a" | "b"): Open => ({
    result: "open",
    obstacle,
    why,
    wantsRuns,
    ...(side && { side }),
  });
  const count = { a: countIn(metric, runs.a), b: countIn(metric, runs.b) };
  for (const side of ["b", "a"] as const)
    if (count[side].tries === 0)
      return open("not measured", `no run of ${sides[side]} has passed`, false, side);
  const seeds = Math.min(count.a.tries, count.b.tries);
  const isSeldom = isIncidental(count.a, isFinal) && isIncidental(count.b, isFinal);
  if (isSeldom && count.a.times + count.b.times === 0) return { result: "absent", seeds };
  const pairs = paired(metric.name, runs.a, runs.b);
  const { seen, least, most, staysWithin } = changeIn(metric, pairs, criteria);
  const { ratio } = seen;
  const bound = 1 + limit / 100;
  const exceeds = (change: typeof seen): boolean =>
    change.isSlower && (isFinal ? change.ratio.value : change.likely.low) > bound;
  if (exceeds(seen) && exceeds(least)) {
    const compared = pairs.filter(({ most }) => most?.a !== Infinity);
    return {
      result: "broken",
      seeds,
      before: least.before,
      after: least.after,
      ...(hasBounds(compared, "b") && { isAtLeast: true }),
      ...(hasBounds(compared, "a") && { wasAtMost: true }),
    };
  }
  const inRuns = (times: number, side: "a" | "b"): string =>
    `in ${times} of ${counted(count[side].times, "run")} of ${sides[side]}`;
  if (count.b.unbounded > 0 || (count.a.unbounded > 0 && exceeds(seen))) {
    const side = count.b.unbounded > 0 ? "b" : "a";
    const cause = metric.percentile === undefined ? "only a lower bound" : "reached the clients' timeout";
    const why = `it has ${cause} ${inRuns(count[side].unbounded, side)}, so its true value is unknown`;
    // Further runs can still show that the limit is broken.
    return open("lower bound", why, least.ratio.value > bound, side);
  }
  // A failover that outlasts its fault is not measured at all, and neither is a run without a verdict.
  const [inA, inB] = (["a", "b"] as const).map((side) => ({
    times: count[side].times,
    tries: count[side].tries + (runs.dropped?.[side] ?? 0),
  })) as [Share, Share];
  const measured = `${inA.times} of ${counted(inA.tries, "run")} of ${sides.a}, and in ${inB.times} of ${counted(inB.tries, "run")} of ${sides.b}`;
  const hasVanished = isRarer(inB, inA) && pValue(inB, inA) < RARE;
  if (hasVanished || (pairs.length === 0 && !isSeldom)) {
    const side = inB.times === 0 || hasVanished ? "b" : "a";
    const mayRecover = inB.times > 0 && !isRarer({ ...inB, times: 2 * inB.times }, inA) && inA.times > 0;
    return open(
      "not measured",
      `it was measured in ${measured}`,
      mayRecover || count[side].tries < INCIDENTAL.many,
      side,
    );
  }
  const roomFor = (length: number): number => (criteria.needsNoRoom ? 1 : roomForRareRuns(metric, length));
  // A change may act only in some runs, so equal figures need as many seeds as any other figures.
  const { length: alike } = behavesAlike(runs) ? sharedSeeds(runs) : [];
  const isUnchanged = criteria.isSameCode ? alike > 0 : alike >= fewestPairs(1) && roomFor(alike) <= bound;
  const isWithin = pairs.length >= fewestPairs(1) && staysWithin(bound, roomFor(pairs.length));
  if (pairs.length > 0 && (isWithin || isUnchanged))
    return { result: "held", seeds, ...(ratio.value > bound && { isTooSmall: true }) };
  const isUnfinished = hasBounds(pairs, "a") || hasBounds(pairs, "b");
  if (isUnfinished && most.ratio.value > bound && !(least.ratio.value > bound)) {
    const side = count.b.bounds > 0 ? "b" : "a";
    const why = `it was unfinished ${inRuns(count[side].bounds, side)}`;
    const isHopeless = most.likely.low > bound && least.likely.high < bound;
    // Equal runs show that nothing has changed, once there are enough of them.
    return { ...open("lower bound", why, alike > 0 || !isHopeless, side), remedy: FOR_UNFINISHED };
  }
  if (isSeldom) return open("not measured", `it was measured in only ${measured}`, true, "b");
  const change = Math.round(100 * (ratio.value - 1));
  const known = Number.isFinite(change)
    ? `has changed by ${change > 0 ? "+" : ""}${change}%`
    : "was 0 before";
  const amount = isUnfinished ? "is unfinished in some runs" : known;
  const why = `it ${amount}, but ${counted(pairs.length, "seed")} cannot show whether it keeps the limit of ${limit}%`;
  return open("too few runs", why, true);
}

type Share = Readonly<Record<"times" | "tries", number>>;

function isRarer(one: Share, other: Share): boolean {
  return one.times * other.tries < other.times * one.tries;
}

export function sharedSeeds({ a, b }: Runs): number[] {
  const before = new Set(a.map(({ seed }) => seed));
  return b.map(({ seed }) => seed).filter((seed) => before.has(seed));
}

/** In the simulator, equal figures for every seed mean that the change has not touched these runs. */
export function behavesAlike({ a, b }: Runs): boolean {
  const before = new Map(a.map((run) => [run.seed, run]));
  const shared = b.filter(({ seed }) => before.has(seed));
  return (
    shared.length > 0 &&
    shared.every((run) => {
      const other = before.get(run.seed) as Measurement;
      return COMPARED.every(
        ({ name }) =>
          other.figures?.[name] === run.figures?.[name] && mostIn(name, other) === mostIn(name, run),
      );
    })
  );
}

/** How many of the runs have the metric, and how many of those have only a lower bound, and how many of those no upper bound. */
export function countIn({ name }: ComparedMetric, runs: readonly Measurement[]) {
  const having = runs.filter(({ figures }) => figures?.[name] !== undefined);
  const bounds = having.filter(({ lowerBounds }) => lowerBounds?.includes(name)).length;
  const unbounded = having.filter((run) => mostIn(name, run) === Infinity).length;
  return { times: having.length, tries: runs.length, bounds, unbounded };
}

export function isIncidental({ times, tries }: ReturnType<typeof countIn>, isFinal: boolean): boolean {
  if (times === 0) return isFinal || tries >= INCIDENTAL.none;
  return tries >= INCIDENTAL.many && times < INCIDENTAL.share * tries;
}
