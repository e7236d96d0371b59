/**
 * Two clusters get the same random requests, one after the other, each through any member. Their responses must be the
 * same, revisions included.
 */
import { isDeepStrictEqual } from "node:util";
import { seededRandom } from "../../../../core/runtime/random.ts";
import type { Clients } from "../../../../systems/etcd/client/stubs.ts";
import { Disagreement, inTime, outcome, type Step } from "../outcome.ts";
import { FOUNDING, GuardedSequence } from "./guarded-requests.ts";
import { Sequence } from "./requests.ts";
import { mark, Watches } from "./watches.ts";

/** One of so many steps creates or ends a watch. */
const WATCHED = 6;

/** A member of one cluster, and its counterpart. */
export type Pair = readonly [Clients, Clients];

export class Lockstep {
  /** Every request so far, in words. */
  readonly sent: string[] = [];
  readonly #pairs: readonly Pair[];
  #founded = false;

  constructor(pairs: readonly Pair[]) {
    this.#pairs = pairs;
  }

  /**
   * Requests of the store, with watches beside them. Where other requests have been, they go on from there. Rejects with
   * the first Disagreement.
   */
  async store(seed: number, steps: number, compacted = 0): Promise<void> {
    const alone = this.#pairs.length === 1;
    const random = seededRandom(seed).fork(alone ? "store" : "members");
    const sequence = new Sequence(random, alone);
    sequence.compacted = compacted;
    const watched = random.pick(this.#pairs);
    const watches = new Watches(random, sequence, watched, (what) => this.sent.push(what));
    const marking = async (): Promise<void> => sequence.learn(mark, await this.#both(mark, watched));
    try {
      // The response says where other requests have left off.
      await marking();
      await watches.begin();
      for (let i = 0; i < steps; i++) {
        const step = random.below(WATCHED) === 0 ? undefined : sequence.step();
        if (step === undefined || step.compacts !== undefined) {
          await marking();
          await watches.reachMark();
        }
        if (step?.compacts !== undefined) await watches.endLate();
        if (step === undefined) await watches.step();
        else sequence.learn(step, await this.#both(step, random.pick(this.#pairs)));
      }
      await marking();
      await watches.reachMark();
    } finally {
      watches.end();
    }
  }

  /** Requests by users, after which only they are served. Goes on and rejects like `store`. */
  async guarded(seed: number, steps: number): Promise<void> {
    const random = seededRandom(seed).fork("auth");
    const sequence = new GuardedSequence(random);
    const founding = this.#founded ? [] : FOUNDING;
    this.#founded = true;
    for (const ask of founding)
      await this.#both({ what: "set up users", ask: ({ auth }) => ask(auth) }, random.pick(this.#pairs));
    for (let i = 0; i < steps; i++) await this.#both(sequence.step(), random.pick(this.#pairs));
  }

  /** The outcome, which both give. */
  async #both(step: Step, [one, other]: Pair): Promise<unknown> {
    this.sent.push(step.what);
    const outcomes = await inTime(Promise.all([outcome(step, one), outcome(step, other)]));
    if (!isDeepStrictEqual(...outcomes)) throw new Disagreement(step, outcomes);
    return outcomes[0];
  }
}
