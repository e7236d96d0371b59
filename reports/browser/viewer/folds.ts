/** An axis on which long idle stretches take little room. Times are in microseconds. */
import type { Model } from "./model.ts";

export interface Period {
  readonly from: number;
  readonly until: number;
}

export interface Fold extends Period {
  /** It takes the room of so much unfolded time. */
  readonly length: number;
}

const MAX_FOLDS = 6;
const MIN_IDLE = 50e3;
/** An operation that lasts longer only waits in between. */
const MAX_BUSY = 1e6;
/** The room of a fold, and the unfolded time on each side of it, as shares of all unfolded time. */
const [FOLD_SHARE, MARGIN_SHARE] = [0.09, 0.04];

/**
 * The idle stretches of a window that are each longer than all that is left of it, by time. Routine messages and logs
 * do not interrupt one, but the `moments` do.
 */
export function foldsIn(model: Model, window: Period, moments: readonly number[]): Fold[] {
  const gaps: Period[] = [];
  let reached = window.from;
  for (const { from, until } of [
    ...busyIn(model, window, moments),
    { from: window.until, until: Infinity },
  ]) {
    if (from - reached >= MIN_IDLE) gaps.push({ from: reached, until: from });
    reached = Math.max(reached, until);
  }
  const lengthOf = ({ from, until }: Period): number => until - from;
  const longest = gaps.sort((a, b) => lengthOf(b) - lengthOf(a)).slice(0, MAX_FOLDS);
  for (; longest.length > 0; longest.pop()) {
    const rest = longest.reduce((left, gap) => left - lengthOf(gap), lengthOf(window));
    const margin = rest * MARGIN_SHARE;
    if (rest >= 1 && longest.every((gap) => lengthOf(gap) > rest))
      return longest
        .map(({ from, until }) => ({
          from: from === window.from ? from : from + margin,
          until: until === window.until ? until : until - margin,
          length: rest * FOLD_SHARE,
        }))
        .sort((a, b) => a.from - b.from);
  }
  return [];
}

/** By beginning. */
function busyIn({ data, count, from, until }: Model, window: Period, moments: readonly number[]): Period[] {
  const instant = (time: number): Period => ({ from: time, until: time });
  const busy: Period[] = [...data.gaps, ...moments.map(instant)];
  for (let id = 0; id < from.length; id++) {
    const row = data.rows[id - count];
    const own = { from: from[id] as number, until: until[id] as number };
    if (row === undefined && own.until - own.from <= MAX_BUSY) busy.push(own);
    else if (row === undefined || (row.rank > 0 && row.kind !== "log"))
      busy.push(instant(own.from), instant(own.until));
  }
  return busy
    .filter((each) => each.until >= window.from && each.from <= window.until)
    .sort((a, b) => a.from - b.from);
}

/** The place of a time on the axis. */
export function folded(folds: readonly Fold[], time: number): number {
  let place = time;
  for (const { from, until, length } of folds)
    if (time > from) place -= (Math.min(time, until) - from) * (1 - length / (until - from));
  return place;
}

/** The time at a place on the axis. */
export function unfolded(folds: readonly Fold[], place: number): number {
  let time = place;
  for (const { from, until, length } of folds)
    if (time > from) time += Math.min(time - from, length) * ((until - from) / length - 1);
  return time;
}

/** The parts of a window on each of which the axis is linear. */
export function piecesOf(
  folds: readonly Fold[],
  window: Period,
): (Period & { readonly isFolded: boolean })[] {
  const edges = [-Infinity, ...folds.flatMap(({ from, until }) => [from, until]), Infinity];
  return edges
    .slice(1)
    .map((end, i) => ({
      from: Math.max(window.from, edges[i] as number),
      until: Math.min(window.until, end),
      isFolded: i % 2 === 1,
    }))
    .filter(({ from, until }) => from < until);
}
