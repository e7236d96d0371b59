/** The random stream of a kernel's schedule. Looking ahead in it changes none of its numbers. */
import { type Random, reseedsOf } from "../../../../core/runtime/random.ts";

export class Choices {
  readonly #random: Random;
  /** Numbers that were drawn early, and how often the stream had been seeded again by then. */
  #ahead: number[] = [];
  #reseeds = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  below(bound: number): number {
    return Math.floor(this.#next() * bound);
  }

  chance(probability: number): boolean {
    return this.#next() < probability;
  }

  /** How many of the next calls of `chance` will be false before one is true, up to `most`. */
  misses(probability: number, most: number): number {
    const ahead = this.#valid();
    for (let count = 0; count < most; count++) {
      if (count === ahead.length) ahead.push(this.#random.next());
      if ((ahead[count] as number) < probability) return count;
    }
    return most;
  }

  #next(): number {
    return this.#valid().shift() ?? this.#random.next();
  }

  #valid(): number[] {
    const reseeds = reseedsOf(this.#random);
    if (reseeds !== this.#reseeds) this.#ahead = [];
    this.#reseeds = reseeds;
    return this.#ahead;
  }
}
