/** Draws the steps of a story one by one, since what can happen next depends on what has happened. */
import * as fc from "fast-check";
import { seededRandom } from "../../../core/runtime/random.ts";

export interface Dice {
  oneIn(count: number): boolean;
  oneOf<T>(values: readonly T[]): T;
  /** One of the keys, each as often as its weight says. */
  weighted<T extends string>(weights: Partial<Record<T, number | false>>): T;
}

/** Shrinking would replay hundreds of nights, so a failure tells its story instead. Each `name` has stories of its own. */
export function forStories(numRuns: number, name: string, law: (dice: Dice) => Promise<void>): Promise<void> {
  const property = fc.property(fc.nat(), (seed) => law(diceOf(seed, name)));
  return fc.assert(property, { numRuns, plugins: [fc.unbiased()], endOnFailure: true });
}

/** Only the story of `forStories` that has this index. */
export function forStory(index: number, name: string, law: (dice: Dice) => Promise<void>): Promise<void> {
  const property = fc.property(fc.nat(), (seed) => law(diceOf(seed, name)));
  return fc.assert(property, {
    numRuns: 1,
    path: String(index),
    plugins: [fc.unbiased()],
    endOnFailure: true,
  });
}

function diceOf(seed: number, name: string): Dice {
  const random = seededRandom(seed).fork(name);
  const oneOf = <T>(values: readonly T[]): T => values[random.below(values.length)] as T;
  return {
    oneIn: (count) => random.below(count) === 0,
    oneOf,
    weighted: (weights) =>
      oneOf(Object.entries(weights).flatMap(([key, weight]) => Array(Number(weight)).fill(key))),
  };
}
