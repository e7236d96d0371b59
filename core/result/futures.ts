/** Reads the futures of a failing run: how likely the failure was at each moment, and where that probability rises. */
import { likelihood } from "../statistics.ts";
import type { Moment } from "./cause.ts";
import type { Failure } from "./failure.ts";

export interface Futures {
  readonly failure: Failure;
  /** When the failure was proved, in seconds. */
  readonly proved: number;
  /** In the order of time, from 0 to `proved`. */
  readonly moments: readonly Moment[];
}

/** The fewest futures with which none against all is significant (p = 0.05). */
export const FEWEST = 3;

/** The two neighbouring moments between which the probability rises most; the first such pair if there are several. */
export function rise(moments: readonly Moment[]): { readonly from: Moment; readonly to: Moment } {
  const pairs = moments.slice(1).map((to, i) => ({ from: moments[i] as Moment, to }));
  return pairs.reduce((best, pair) =>
    rate(pair.to) - rate(pair.from) > rate(best.to) - rate(best.from) ? pair : best,
  );
}

/** Whether the failure rates of two moments differ significantly. */
export function areApart(less: Moment, more: Moment): boolean {
  const isSharp = rate(less) === 0 && rate(more) === 1 && Math.min(less.futures, more.futures) >= FEWEST;
  return isSharp || bounds(less)[1] < bounds(more)[0];
}

/** The first moment from which on at least half of the futures failed, at every moment that was tried. */
export function noReturn(moments: readonly Moment[]): Moment | undefined {
  const last = moments.findLastIndex((moment) => rate(moment) < 0.5);
  return moments[last + 1];
}

/** The share of futures that failed. */
export function rate({ futures, failed }: Moment): number {
  return futures === 0 ? 0 : failed / futures;
}

/** The 95 % confidence interval of the share of futures that fail. */
export function bounds({ futures, failed }: Moment): readonly [low: number, high: number] {
  const { low, high } = likelihood(failed, futures);
  return [low, high];
}
