/** Runs a script again with other seeds if it has reached a rare situation, since the timing there decides what goes wrong. */
import type { Random } from "../../../../../core/runtime/random.ts";
import type { Pending, Subject } from "../cases.ts";
import type { Job } from "../explorer.ts";
import { SEEDS } from "../plans.ts";

const REPEATS = 2;
/** The share of the repeats among the drawn scripts, while any are due. */
const SHARE = 0.1;
/** The newest scripts are kept, since a situation is the rarer the later it was first reached. */
const MOST_DUE = 10 * REPEATS;

export class Repeats {
  #due: Job[] = [];

  add(script: Job): void {
    this.#due = [...this.#due, ...Array<Job>(REPEATS).fill(script)].slice(-MOST_DUE);
  }

  next(subject: Subject, random: Random): Pending | undefined {
    const last = this.#due.findLastIndex((script) => script.subject === subject);
    if (last < 0 || !random.chance(SHARE)) return undefined;
    const [{ rank, settings, steps }] = this.#due.splice(last, 1) as [Job];
    const reseeded = { ...settings, seed: random.below(SEEDS) };
    return { event: "drawn", names: ["repeat"], rank, settings: reseeded, steps, isTranslated: true };
  }
}
