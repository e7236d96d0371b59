/**
 * Delta debugging: the smallest part of a list that still fails, up to single items.
 * Zeller & Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 28(2), 2002, section 3.2 (ddmin),
 * by complements only: a run is more often kept failing by what is left than by what is taken out. Where one item out
 * of ten can go, starting over after each would ask about the other nine again and again: what could not go is asked
 * about once in each round.
 */

/**
 * A sublist of `items`, in order, for which `fails` gave true, or `items` itself. If `fails` is a pure function, no
 * item can be left out of the result alone. Asks O(n²) times at worst, O(log n) times if one item is enough.
 * `least` ends it before it would take out less than that part of what is left: then it asks O(1 / least) times for each
 * halving.
 */
export async function ddmin<T>(
  items: readonly T[],
  fails: (part: readonly T[]) => Promise<boolean>,
  least = 0,
): Promise<readonly T[]> {
  if (items.length > 0 && (await fails([]))) return [];
  let left = items;
  for (
    let size = Math.ceil(left.length / 2);
    left.length > 1 && size >= least * left.length;
    size = Math.ceil(size / 2)
  ) {
    const before = left.length;
    // The last go first: effects follow causes.
    for (let end = before; end > 0; end -= size) {
      const part = left.toSpliced(Math.max(0, end - size), Math.min(size, end));
      if (part.length > 0 && (await fails(part))) left = part;
    }
    if (size === 1 && left.length === before) break;
  }
  return left;
}
