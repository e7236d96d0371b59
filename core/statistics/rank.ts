/** The one rule for the rank of a quantile. This file imports nothing, since the scripts of pages use it too. */

/** The position, from 0, of the least of `count` sorted values that this share of them does not exceed (the nearest rank). */
export function rankOf(share: number, count: number): number {
  return Math.max(1, Math.ceil(share * count)) - 1;
}

/** The quantile of a sorted list; undefined if the list is empty. */
export function atRank<Item>(sorted: ArrayLike<Item>, share: number): Item | undefined {
  return sorted[rankOf(share, sorted.length)];
}
