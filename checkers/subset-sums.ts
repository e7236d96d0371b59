/** Decides whether writes of unknown outcome, each of which may or may not have added its amount, explain a number. */

/** The greatest range of sums that is decided exactly. */
const MOST_SUMS = 1 << 16;

/** Whether some of the integers, or none of them, add up to `sum`. If they span a vast range, any sum within it passes. */
export function isSumOfSome(amounts: readonly number[], sum: number): boolean {
  let [least, most] = [0, 0];
  for (const amount of amounts)
    if (amount < 0) least += amount;
    else most += amount;
  if (sum === least || sum === most) return true;
  if (!(least < sum && sum < most)) return false;
  if (most - least > MOST_SUMS || ![sum, ...amounts].every(Number.isInteger)) return true;
  // Bit i says that `least + i` is a possible sum.
  let sums = 1n;
  for (const amount of amounts) sums |= sums << BigInt(Math.abs(amount));
  return ((sums >> BigInt(sum - least)) & 1n) === 1n;
}
