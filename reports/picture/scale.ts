/** A time axis that keeps the order of a few moments and not their distances, so that all of them can be distinguished. */

import type { Nanos } from "../../core/history/op.ts";
import { sumOf } from "../../core/statistics.ts";

/** The number of pixels that are wanted between two of the moments. */
export interface Demand {
  readonly from: Nanos;
  readonly until: Nanos;
  readonly width: number;
}

export interface Scale {
  /** Distinct, in order. */
  readonly moments: readonly Nanos[];
  /** Times outside the moments are at the edges. */
  x(time: Nanos): number;
}

/** Between an edge and the moment next to it. */
const MARGIN = 14;
const LEAST_GAP = 14;

/** Undefined if the demands do not fit between `left` and `right`. */
export function timeScale(
  times: readonly Nanos[],
  demands: readonly Demand[],
  left: number,
  right: number,
): Scale | undefined {
  const moments = [...new Set(times)].sort((a, b) => a - b);
  const room = right - left - 2 * MARGIN;
  const gaps = moments.slice(1).map(() => Math.min(LEAST_GAP, room / moments.length));
  const ranges = demands.map(({ from, until, width }) => ({
    first: moments.indexOf(from),
    end: moments.indexOf(until),
    width,
  }));
  // Inner ones first: the room that they get counts for those around them.
  for (const { first, end, width } of ranges.sort((a, b) => a.end - a.first - (b.end - b.first))) {
    const lack = width - sumOf(gaps.slice(first, end));
    for (let i = first; i < end && lack > 0; i++) gaps[i] = (gaps[i] as number) + lack / (end - first);
  }
  const spare = room - sumOf(gaps);
  if (spare < 0) return undefined;
  // By the number of digits of its microseconds: a longer time stays the wider one.
  const weights = gaps.map(
    (_, i) => String(Math.round(((moments[i + 1] as Nanos) - (moments[i] as Nanos)) / 1e3)).length,
  );
  const xs = [gaps.length === 0 ? (left + right) / 2 : left + MARGIN];
  gaps.forEach((gap, i) => {
    xs.push((xs[i] as number) + gap + (spare * (weights[i] as number)) / sumOf(weights));
  });
  return {
    moments,
    x(time) {
      const next = moments.findIndex((moment) => moment >= time);
      if (next < 0) return right;
      if (moments[next] === time) return xs[next] as number;
      if (next === 0) return left;
      const [t0, t1] = [moments[next - 1] as Nanos, moments[next] as Nanos];
      const [x0, x1] = [xs[next - 1] as number, xs[next] as number];
      return x0 + ((time - t0) / (t1 - t0)) * (x1 - x0);
    },
  };
}
