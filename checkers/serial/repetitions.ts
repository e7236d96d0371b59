/**
 * Repeats a serial run with all that may vary without faults: the seed, the clock, the delays and the sequences. Each
 * repetition costs a boot, so one that varies something else gets a seed of its own too. If it shows nothing new, that
 * seed counts as tried.
 */
import { type Attempts, type Case, type Course, LONGEST_WAIT_MS } from "../../core/plan/case.ts";
import type { Comparison } from "./comparison.ts";
import type { Cause } from "./masks.ts";
import { lastOf, type Serial, usesSql } from "./results.ts";

/** How a run differs from the plan of its case. */
export interface Conditions extends Cause {
  /** What is added to the seed, and to the network's latency. */
  readonly reseed?: number;
  readonly slowerMs?: number;
}

/** Rejects if the run does not come to its end. */
export type Run = (given: Case, conditions?: Conditions) => Promise<Course>;

export interface Candidate extends Serial {
  readonly given: Case;
}

/** It changes every digit of a time up to its minutes, and few beyond them. */
const LATER_MS = 437_321;
const SKIPPED = 1_000;
/** The seeds that go with the other variations. A second delay has the next one. */
const SEEDS = { skip: 2, delay: 3, variant: 4, sample: 9 };
/** How many reads each round of a sample has. */
const SAMPLED_READS = 100;
const DELAYS = [
  { stepMs: 1_234, settleMs: 1_234, slowerMs: 3 },
  { stepMs: 2_717, settleMs: 62_717, slowerMs: 8 },
] as const;

export class Repetitions {
  readonly #comparison: Comparison;
  readonly #run: Run;
  readonly #laterMs: number;
  readonly #done = new Map<Candidate, Set<string>>();

  /** A fault may hold up the case for `lateMs`, and the clock must move by more than that. */
  constructor(comparison: Comparison, run: Run, lateMs: number) {
    this.#comparison = comparison;
    this.#run = run;
    this.#laterMs = LATER_MS * Math.max(1, Math.ceil(lateMs / LATER_MS));
  }

  /** Shows ids, times, and what a warm cache changes. Returns false if there was nothing to do, as the others do. */
  async reseed(serial: Candidate, reseed = 1): Promise<boolean> {
    const { given } = serial;
    if (!this.#isNew(serial, `seed ${reseed}`)) return false;
    const warm = { ...given, reads: [...given.reads, ...given.reads] };
    await this.#learn(serial, warm, { reseed, laterMs: this.#laterMs });
    return true;
  }

  /** Shows the numbers that come from the sequences of a database. */
  async skip(serial: Candidate): Promise<boolean> {
    if (!usesSql(serial) || !this.#isNew(serial, "skip")) return false;
    // What the seed changes is masked by then, or else the run is repeated with the same seed.
    const course = await this.#run(serial.given, { reseed: SEEDS.skip, skipped: SKIPPED });
    const repetition = { course, order: serial.order };
    const fields = this.#comparison.unmasked(serial, repetition);
    this.#comparison.learn(serial, repetition, { skipped: SKIPPED }, fields);
    if (!this.#showsNothing(serial, repetition, SEEDS.skip))
      await this.#learn(serial, serial.given, { skipped: SKIPPED });
    return true;
  }

  /** A run of the same operations as `serial`, on other threads or with other waits. */
  async variant(serial: Candidate, given: Case): Promise<Course> {
    const { order } = serial;
    const course = await this.#run(given, { reseed: SEEDS.variant });
    const terms = { compared: order, intended: {} };
    const isAlike =
      this.#comparison.compare({ course, order }, serial, terms).mismatches.length === 0 &&
      this.#showsNothing(serial, { course, order }, SEEDS.variant);
    return isAlike ? course : this.#run(given);
  }

  /**
   * Shows durations, which have another value in each of three runs. What has only two, as a cache before and after
   * its expiry, stays compared. Returns the slower runs, which are serial runs as well.
   */
  async delay(serial: Candidate, heldMs: number): Promise<Candidate[]> {
    if (!this.#isNew(serial, "delay")) return [];
    const slower = async (i: 0 | 1): Promise<Candidate> => {
      const { stepMs, settleMs, slowerMs } = DELAYS[i];
      const { idleMs } = serial.given;
      const given = {
        ...delayed(serial.given, stepMs, heldMs + settleMs),
        // What each turn of a timer changes is a duration too.
        ...(idleMs && { idleMs: Math.min(LONGEST_WAIT_MS, idleMs * (2 + i)) }),
      };
      const course = await this.#run(given, { reseed: SEEDS.delay + i, slowerMs });
      const candidate = { given, course, order: serial.order };
      this.#done.set(candidate, new Set(["delay", "skip", "seed 1", "seed 2"]));
      return candidate;
    };
    const comparison = this.#comparison;
    const first = await slower(0);
    const fields = comparison.unmasked(serial, first);
    comparison.learn(serial, first, {}, []);
    if (this.#showsNothing(serial, first, SEEDS.delay)) return [];
    await this.reseed(serial, 2);
    const second = await slower(1);
    const others = [comparison.unmasked(serial, second), comparison.unmasked(first, second)];
    const varying = fields.filter((field) => others.every((each) => each.includes(field)));
    comparison.learn(serial, second, {}, varying);
    return [first, second];
  }

  /**
   * Shows what the reads of these functions return only now and then, by repeating them in one run. A value must come
   * back to count, since a read may also change what the next one returns.
   */
  async sample(serial: Candidate, functions: readonly string[]): Promise<void> {
    const { given, order } = serial;
    const reads = given.reads.filter(({ f }) => functions.includes(f));
    if (reads.length === 0) return;
    const length = Math.ceil(SAMPLED_READS / reads.length);
    const repeated = { ...given, reads: Array.from({ length }, () => reads).flat() };
    const course = await this.#run(repeated, { reseed: SEEDS.sample });
    const succeeded = (round: readonly Attempts[]): boolean =>
      round.filter((attempts) => lastOf(attempts).type === "ok").length === reads.length;
    const samples = Array.from({ length }, (_, i) => i * reads.length)
      .map((from) => course.reads.map((round) => round.slice(from, from + reads.length)))
      .filter((rounds) => rounds.every(succeeded))
      .map((rounds) => ({ order, course: { ...course, reads: rounds } }));
    const differing = samples.map((each) => this.#comparison.unmasked(serial, each));
    for (const [i, fields] of differing.entries()) {
      const passing = fields.filter((field) => differing.slice(i).some((later) => !later.includes(field)));
      if (passing.length > 0) this.#comparison.learn(serial, samples[i] as Serial, {}, passing);
    }
  }

  async #learn(serial: Candidate, given: Case, conditions: Conditions): Promise<void> {
    const course = await this.#run(given, conditions);
    this.#comparison.learn(serial, { course, order: serial.order }, conditions);
  }

  /** Whether all that differs in a repetition is masked. If so, its seed counts as tried. */
  #showsNothing(serial: Candidate, repetition: Serial, seed: number): boolean {
    if (this.#comparison.unmasked(serial, repetition).length > 0) return false;
    this.#isNew(serial, `seed ${seed}`);
    return true;
  }

  #isNew(serial: Candidate, what: string): boolean {
    const done = this.#done.get(serial) ?? new Set();
    this.#done.set(serial, done);
    return done.size < done.add(what).size;
  }
}

/** With longer waits between its steps, and before its reads. */
function delayed(given: Case, stepMs: number, settleMs = stepMs): Case {
  const later = (steps: Case["during"]): Case["during"] =>
    steps.map((step, i) => ({ ...step, waitMs: (step.waitMs ?? (i === 0 ? 0 : given.gapMs)) + stepMs }));
  return {
    ...given,
    during: later(given.during),
    after: later(given.after),
    settleMs: given.settleMs + settleMs,
    rereadMs: (given.rereadMs ?? given.settleMs) + stepMs,
  };
}
