/** Student's distribution, by the finite series of Abramowitz and Stegun, 26.7.3 and 26.7.4. */

const quantiles = new Map<string, number>();

/** The value that Student's t with so many degrees of freedom exceeds with this `probability`, which is below one half. */
export function studentQuantile(freedom: number, probability: number): number {
  return quantiles.getOrInsertComputed(`${freedom} ${probability}`, () => {
    let [low, high] = [0, Math.PI / 2];
    for (let step = 0; step < 50; step++) {
      const angle = (low + high) / 2;
      if (shareWithin(angle, freedom) < 1 - 2 * probability) low = angle;
      else high = angle;
    }
    return Math.sqrt(freedom) * Math.tan(high);
  });
}

/** The probability that |t| is below the square root of `freedom` times the tangent of `angle`. */
function shareWithin(angle: number, freedom: number): number {
  const [sine, cosine, odd] = [Math.sin(angle), Math.cos(angle), freedom % 2];
  let sum = 0;
  for (let power = odd, term = odd ? cosine : 1; power <= freedom - 2; power += 2) {
    sum += term;
    term *= (cosine * cosine * (power + 1)) / (power + 2);
  }
  return odd ? (2 / Math.PI) * (angle + sine * sum) : sine * sum;
}
