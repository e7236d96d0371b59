/** The random stream of a kernel's schedule. Looking ahead in it changes none of its numbers. */
import { type Random, reseedsOf } from "../../../../core/runtime/random.ts";

/** How far it can look. */
const ROOM = 16;

export class Choices {
  readonly #random: Random;
  /** A ring of `#count` numbers that were drawn early, and how often the stream had been seeded again by then. */
  readonly #ahead = new Float64Array(ROOM);
  #first = 0;
  #count = 0;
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
    this.#followSeed();
    for (let count = 0; count < most; count++) {
      const at = (this.#first + count) % ROOM;
      if (count === this.#count) {
        this.#ahead[at] = this.#random.next();
        this.#count++;
      }
      if ((this.#ahead[at] as number) < probability) return count;
    }
    return most;
  }

  #next(): number {
    this.#followSeed();
    if (this.#count === 0) return this.#random.next();
    const number = this.#ahead[this.#first] as number;
    this.#first = (this.#first + 1) % ROOM;
    this.#count--;
    return number;
  }

  #followSeed(): void {
    const reseeds = reseedsOf(this.#random);
    if (reseeds !== this.#reseeds) this.#count = 0;
    this.#reseeds = reseeds;
  }
}
