/**
 * A cluster of ours and one of etcd 3.4 that are put the same requests, one after the other, each to any member: their
 * answers must be the same, revisions included. For tests.
 */
import { deepStrictEqual } from "node:assert";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { FOUNDING, GuardedSequence } from "./random-guarded-requests.ts";
import { Clients, outcome, Sequence, type Step } from "./random-requests.ts";
import { mark, Watches } from "./random-watches.ts";
import { RealEtcd } from "./real-etcd.ts";
import { EdgeTestbed } from "./testbed.ts";

/** Requests before a difference that are told with it. */
const TOLD = 5;
/** One of so many steps creates or ends a watch. */
const WATCHED = 6;

/** One of ours, and its counterpart. */
type Pair = readonly [ours: Clients, theirs: Clients];

export class Differential {
  readonly #bed = new EdgeTestbed({}, { bcryptCost: 4 });
  readonly #real = new RealEtcd();
  readonly #pairs: Pair[] = [];
  readonly #told: string[] = [];
  #founded = false;

  async start(size: number): Promise<void> {
    const names = Array.from({ length: size }, (_, i) => `m${i + 1}`);
    await Promise.all([this.#bed.found(...names), this.#real.start(size, ["--bcrypt-cost", "4"])]);
    names.forEach((name, i) => {
      const theirs = this.#real.addresses[i] as string;
      this.#pairs.push([new Clients(this.#bed.address(name)), new Clients(theirs)]);
    });
  }

  async end(): Promise<void> {
    for (const each of this.#pairs.flat()) each.close();
    await Promise.all([this.#bed.end(), this.#real.end()]);
  }

  /**
   * Requests of the store, with watches beside them. Where other requests have been, they go on from there. Rejects at
   * the first difference, which it tells.
   */
  async store(seed: number, steps: number): Promise<void> {
    const alone = this.#pairs.length === 1;
    const random = seededRandom(seed).fork(alone ? "store" : "members");
    const sequence = new Sequence(random, alone);
    const watched = random.pick(this.#pairs);
    const watches = new Watches(random, sequence, watched, (what) => this.#told.push(what));
    const marking = async () => sequence.learn(mark, await this.#both(mark, watched));
    try {
      // The answer tells where other requests have left off.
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
    } catch (error) {
      throw this.#difference(error);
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
    try {
      for (const ask of founding)
        await this.#both({ what: "founding", ask: ({ auth }) => ask(auth) }, random.pick(this.#pairs));
      for (let i = 0; i < steps; i++) await this.#both(sequence.step(), random.pick(this.#pairs));
    } catch (error) {
      throw this.#difference(error);
    }
  }

  /** The answer, which both give. */
  async #both(step: Step, [ours, theirs]: Pair): Promise<unknown> {
    this.#told.push(step.what);
    const [our, their] = await Promise.all([outcome(step, ours), outcome(step, theirs)]);
    deepStrictEqual(our, their, `we answer ${JSON.stringify(our)}\nand etcd ${JSON.stringify(their)}`);
    return our;
  }

  #difference(error: unknown): Error {
    return new Error(`after\n  ${this.#told.slice(-TOLD).join("\n  ")}\n${(error as Error).message}`);
  }
}
