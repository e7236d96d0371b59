/**
 * The confidence interval of the ratio of two maxima. If two configurations are alike, then each of the greatest values is
 * as likely to come from the one as from the other, whatever their distribution is. So one maximum is significantly higher
 * if several of its runs exceed the other maximum (Rosenbaum, Tables for a nonparametric test of location, 1954), or if
 * its run is the higher one with every seed.
 */
import type { Interval } from "../../../core/statistics.ts";
import type { Pair } from "./ratio.ts";

/** Looking after every round of seeds gives luck about four times as many tries, which two more runs make up for. */
const FOR_REPEATED_LOOKS = 2;

export interface RatioOfMaxima {
  readonly ratio: Interval;
  /** About how many pairs it would take until enough runs exceed the lower maximum. */
  readonly pairsNeeded: number;
}

/** `fewest` is the number of pairs that must all point one way to be significant. */
export function ratioOfMaxima(pairs: readonly Pair[], fewest: number, looksOnce: boolean): RatioOfMaxima {
  const [own, other] = [0, 1].map((side) =>
    pairs.map((pair) => pair[side] as number).sort((a, b) => b - a),
  ) as [number[], number[]];
  const [[ownMost = 0], [otherMost = 0]] = [own, other];
  const rank = fewest + (looksOnce ? 0 : FOR_REPEATED_LOOKS);
  const singles = pairs.map(([mine, theirs]) => mine / theirs);
  const [ownAtRank = 0, otherAtRank = 0] = [own[rank - 1], other[rank - 1]];
  const ratio = {
    value: ownMost / otherMost,
    low: Math.max(Math.min(...singles), ownAtRank && ownAtRank / otherMost),
    high: Math.min(Math.max(...singles), otherAtRank ? ownMost / otherAtRank : Infinity),
  };
  const exceeding = [...own, ...other].filter((value) => value > Math.min(ownMost, otherMost)).length;
  // Some run always has the greatest value, so a single run promises nothing.
  const pairsNeeded = exceeding > 1 ? Math.ceil((pairs.length * rank) / (exceeding - 1)) : Infinity;
  return { ratio, pairsNeeded: pairs.length < fewest ? fewest : Math.max(pairs.length + 1, pairsNeeded) };
}
