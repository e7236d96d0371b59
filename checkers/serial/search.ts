/** Looks for a serial run that explains a case, and makes as few runs as it can. */

import type { Anomaly } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import {
  type Attempts,
  type Case,
  type Course,
  type Intended,
  RESTART,
  type Step,
} from "../../core/plan/case.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import type { ListedOperation } from "../../core/workload.ts";
import { Comparison, type Mismatch, type Outcome, type Partly } from "./comparison.ts";
import { mayLeaveTraces } from "./declarations.ts";
import { disclaimerIn } from "./disclaimers.ts";
import { type Candidate, Repetitions, type Run } from "./repetitions.ts";
import { isRead, lastOf, resultOf, type Serial } from "./results.ts";
import { isSame } from "./values.ts";

type Listed = Pick<ListedOperation, "f" | "isRead" | "retries">;

export interface Specification {
  readonly operations: readonly Listed[];
  readonly intended: Intended;
  readonly run: Run;
  readonly isKnown?: ((anomaly: Anomaly) => boolean) | undefined;
}

/** What the outcome of an operation demands of a serial run. */
interface Demand {
  readonly isApplied: boolean;
  /** Whether a run that has the operation must give its result. */
  readonly isCompared: boolean;
  /** Set if that follows from the words of its response. */
  readonly guess?: Omission;
}

interface Ranked extends Outcome {
  readonly candidate: Candidate;
}

/** A delay from which on it matters when an operation took effect. */
const EXPIRING_MS = 5_000;
/** How many other seeds a difference must outlast: more, if the service is seen to draw random values. */
const [LEAST_SEEDS, MOST_SEEDS] = [4, 8];
const SEEDS_OF_CASE = [10, 11];

export class Search {
  readonly case: Case;
  readonly actual: Serial;
  readonly comparison: Comparison;
  readonly specification: Specification;
  readonly #repetitions: Repetitions;
  readonly #candidates = new Map<string, Candidate>();
  #demands: readonly Demand[];
  #waivesTraces = false;
  #isExplained: Promise<boolean> | undefined;

  constructor(given: Case, course: Course, specification: Specification) {
    this.case = given;
    this.specification = specification;
    this.comparison = new Comparison(given);
    const [first, second] = given.during.map(({ f, value }) => JSON.stringify([f, value]));
    // Equal calls of an operation with retries are attempts of one.
    const during = first === second && this.#listed(0)?.retries ? [course.during.flat()] : course.during;
    this.actual = { course: { ...course, during }, order: [...during.keys()] };
    this.#demands = this.actual.order.map((step) => this.#demandOf(step));
    const lateMs = (course.settled - (during[0]?.[0]?.invocation.time ?? 0)) / MILLISECOND;
    this.#repetitions = new Repetitions(this.comparison, specification.run, lateMs + (given.rereadMs ?? 0));
  }

  /**
   * The comparison with a serial run that agrees, or else with the nearest. Unless it `isThorough`, one other seed must
   * do, since each needs a boot of its own.
   */
  async outcome(isThorough: boolean): Promise<Outcome> {
    this.#isExplained ??= this.#search();
    if (!(await this.#isExplained) && isThorough) await this.#vary();
    return this.outcomeWith(this.specification.intended);
  }

  /** The same for other declarations, from the runs that were made. */
  outcomeWith(intended: Intended): Outcome {
    const nearest = this.ranked(intended)[0] as Ranked;
    const read = nearest.mismatches.length > 0 ? undefined : this.#ofRead(intended);
    const guesses = this.#demands.flatMap(({ guess }) => guess ?? []);
    return {
      ...nearest,
      mismatches: read?.mismatches ?? nearest.mismatches,
      checked: nearest.checked + (read?.checked ?? 0),
      notCompared: [...guesses, ...nearest.notCompared, ...(read?.notCompared ?? [])],
    };
  }

  /** The state counts most, since all that follows depends on it. */
  ranked(intended = this.specification.intended): Ranked[] {
    const compared = this.actual.order.filter((step) => this.#demands[step]?.isCompared);
    const fields = (all: Outcome["mismatches"]): number => new Set(all.map(({ field }) => field)).size;
    const ofState = ({ mismatches }: Outcome): number =>
      fields(mismatches.filter(({ result }) => result.part === "read"));
    return [...this.#candidates.values()]
      .map((candidate) => {
        const terms = { compared, intended, partly: this.#partly(candidate, intended) };
        return { candidate, ...this.comparison.compare(this.actual, candidate, terms) };
      })
      .sort(
        (a, b) =>
          ofState(a) - ofState(b) ||
          fields(a.mismatches) - fields(b.mismatches) ||
          a.mismatches.length - b.mismatches.length ||
          a.waived - b.waived,
      );
  }

  /** Whether the settled state is that of a serial run of these operations. */
  async resembles(order: readonly number[]): Promise<boolean> {
    const course = await this.specification.run(this.#plain(order.map((step) => this.step(step))));
    const terms = { compared: [], intended: this.specification.intended };
    const { mismatches } = this.comparison.compare(this.actual, { course, order }, terms);
    return mismatches.every(({ result }) => result.part !== "read");
  }

  /** Whether these fields all have other values when the case itself, with its faults, runs with another seed. */
  async changesWithSeed(fields: readonly string[]): Promise<boolean> {
    for (const reseed of SEEDS_OF_CASE) {
      // The finding stands, whether or not this run comes to its end.
      const course = await this.specification
        .run({ ...this.case, compare: false }, { reseed })
        .catch(() => {});
      if (!course) continue;
      const changed = this.comparison.unmasked(
        this.actual,
        new Search(this.case, course, this.specification).actual,
      );
      if (
        fields.every((field) =>
          changed.some((each) => `${field}.`.startsWith(`${each}.`) || each.startsWith(`${field}.`)),
        )
      )
        return true;
    }
    return false;
  }

  step(step: number): Step {
    return this.case.during[step] as Step;
  }

  isRead(step: number): boolean {
    return this.#listed(step)?.isRead === true;
  }

  isAcknowledged(step: number): boolean {
    return this.#demands[step]?.isApplied === true;
  }

  async #search(): Promise<boolean> {
    const repetitions = this.#repetitions;
    const plain = (steps: readonly Step[]): Case[] => [this.#plain(steps)];
    // Runs on one replica and without long waits explain nearly every case, and many cases share them.
    if (await this.#tries(plain)) return true;
    const [fullest] = [...this.#candidates.values()] as [Candidate];
    await repetitions.reseed(fullest);
    if (this.#agrees()) return true;
    this.#waivesTraces = true;
    await this.#readDisclaimers();
    if ((await this.#tries(plain)) || this.#agrees()) return true;
    if (this.#hasNumbers() && (await repetitions.skip(fullest)) && this.#agrees()) return true;
    return (
      (await this.#tries((steps) => this.#faithful(steps))) || this.#tries((steps) => this.#unpolled(steps))
    );
  }

  async #vary(): Promise<void> {
    const repetitions = this.#repetitions;
    // A time or an id may show only in the next best order, and be all that differs from it.
    const [nearest, ...others] = this.ranked() as [Ranked, ...Ranked[]];
    const rival = others.find(({ candidate }) => !isSame(candidate.order, nearest.candidate.order));
    if (rival && (await repetitions.reseed(rival.candidate)) && this.#agrees()) return;
    // What is learned may make another run the nearest.
    for (const studied = new Set<Candidate>(); ;) {
      const { candidate } = this.ranked()[0] as Ranked;
      if (studied.size === studied.add(candidate).size) break;
      if ((await repetitions.reseed(candidate)) && this.#agrees()) return;
      if (this.#hasNumbers() && (await repetitions.skip(candidate)) && this.#agrees()) return;
      const heldMs = Math.max(0, ...this.case.faults.map(({ forMs }) => forMs));
      for (const slower of await repetitions.delay(candidate, heldMs < EXPIRING_MS ? 0 : heldMs))
        this.#candidates.set(JSON.stringify([slower.order, slower.given]), slower);
      if (this.#agrees()) return;
    }
    // What chance picks from a few values may well be the same for some seeds.
    for (let seed = 2; seed <= (this.comparison.hasRandom ? MOST_SEEDS : LEAST_SEEDS); seed++) {
      const { candidate } = this.ranked()[0] as Ranked;
      if ((await repetitions.reseed(candidate, seed)) && this.#agrees()) return;
    }
    // A flag or a label that is rarely drawn may well be missing from all of those.
    const { candidate, mismatches } = this.ranked()[0] as Ranked;
    const mayBeDrawn = ({ result, actual }: Mismatch): boolean =>
      isRead(result) && (this.comparison.hasRandom || ["boolean", "string"].includes(typeof actual));
    if (mismatches.every(mayBeDrawn))
      await repetitions.sample(
        candidate,
        mismatches.map(({ result }) => result.completion.f),
      );
  }

  #agrees(): boolean {
    return this.outcomeWith(this.specification.intended).mismatches.length === 0;
  }

  /** Whether a gap in a sequence could explain anything. */
  #hasNumbers(): boolean {
    return this.ranked().some(({ mismatches }) =>
      mismatches.some(({ actual, field }) => /\d/.test(field + JSON.stringify(actual))),
    );
  }

  #demandOf(step: number): Demand {
    const attempts = this.actual.course.during[step] as Attempts;
    const { type } = lastOf(attempts);
    if (this.isRead(step)) return { isApplied: false, isCompared: false };
    // A retry may say that the work was done already.
    const isCompared = attempts.length === 1 && type !== "info";
    return { isApplied: attempts.some(({ completion }) => completion.type === "ok"), isCompared };
  }

  /** A response may be a success to the client, and say in its body that the operation was refused. */
  async #readDisclaimers(): Promise<void> {
    for (const [step, attempts] of this.actual.course.during.entries()) {
      const { isApplied, isCompared } = this.#demands[step] as Demand;
      if (!isApplied) continue;
      const alone = await this.specification.run(this.#plain([this.step(step)]));
      const successes = attempts.filter(({ completion }) => completion.type === "ok");
      const said = successes.map((each) => this.#disclaimerIn([each], alone.during[0] as Attempts));
      if (!said.includes(undefined))
        this.#demands = this.#demands.with(step, {
          isApplied: false,
          isCompared: isCompared && said[0] === "refused",
          guess: this.#guess(successes),
        });
    }
  }

  #disclaimerIn(attempts: Attempts, usual: Attempts): ReturnType<typeof disclaimerIn> {
    return disclaimerIn(this.#response(attempts), this.#response(usual));
  }

  #guess(attempts: Attempts): Omission {
    return {
      what: `the response ${JSON.stringify(this.#response(attempts)).slice(0, 60)} of ${lastOf(attempts).f}`,
      why: "its words suggest a refusal or a failure, so it is treated as one",
    };
  }

  /** Without what varies, whose words mean nothing. */
  #response(attempts: Attempts): Json {
    const completion = lastOf(attempts);
    const result = { label: "", part: "during", completion, root: completion.f } as const;
    return this.comparison.normal({ ...result, value: resultOf(completion) }, {}).value;
  }

  async #tries(variants: (steps: readonly Step[]) => readonly Case[]): Promise<boolean> {
    const orders = [[0, 1], [1, 0], [0], [1], []].filter(
      (order) =>
        order.every((step) => step < this.#demands.length) &&
        this.#demands.every(({ isApplied }, step) => !isApplied || order.includes(step)),
    );
    for (const order of orders)
      for (const given of variants(order.map((step) => this.step(step)))) {
        const key = JSON.stringify([order, given]);
        if (this.#candidates.has(key)) continue;
        // How two operations interleave may depend on the seed, so their runs keep that of the case.
        const plain =
          order.length < 2 && [...this.#candidates.values()].find((each) => isSame(each.order, order));
        const course = await (plain
          ? this.#repetitions.variant(plain, given)
          : this.specification.run(given));
        const candidate = { given, order, course };
        this.#candidates.set(key, candidate);
        this.comparison.study(candidate);
        if (this.#agrees()) return true;
      }
    return false;
  }

  #plain(steps: readonly Step[]): Case {
    const { gapMs } = this.case;
    const during = steps.map(({ f, value }) => ({ f, value, thread: 0 }));
    return {
      ...this.case,
      during,
      faults: [],
      latePoll: undefined,
      compare: false,
      settleMs: gapMs,
      rereadMs: gapMs,
    };
  }

  /** With the replicas and the waits of the case, since a service may depend on both. */
  #faithful(steps: readonly Step[]): Case[] {
    const { faults, gapMs, settleMs, isAsynchronous } = this.case;
    const longest = Math.max(0, ...faults.map(({ forMs }) => forMs));
    // A program may serve before its start is over, and an operation at that moment is a race with the start.
    const mayOverlap = isAsynchronous && steps[0]?.f !== RESTART;
    const gaps =
      steps.length < 2
        ? [0]
        : [gapMs, ...(mayOverlap ? [0] : []), ...(longest > 10 * gapMs ? [longest] : [])];
    // An operation that was held up may take effect after something has expired.
    const late = steps.length > 0 && longest >= EXPIRING_MS ? [[longest, gapMs]] : [];
    return [...gaps.map((gap) => [0, gap]), ...late].map((waits) => ({
      ...this.case,
      during: steps.map(({ f, value, thread }, i) => ({ f, value, thread, waitMs: waits[i] })),
      faults: [],
      latePoll: undefined,
      compare: false,
      settleMs,
    }));
  }

  /** A worker may find the work of one operation only after the next, however quick it usually is. */
  #unpolled(steps: readonly Step[]): Case[] {
    const { latePoll = [], settleMs } = this.case;
    if (latePoll.length === 0 || steps.length < 2 || steps[0] !== this.step(0)) return [];
    return [{ ...this.#plain(steps), faults: latePoll, settleMs }];
  }

  #partly(candidate: Candidate, intended: Intended): Partly | undefined {
    const steps = this.actual.order.filter(
      (step) =>
        !this.isAcknowledged(step) && !this.isRead(step) && mayLeaveTraces(intended, this.step(step).f),
    );
    if (steps.length === 0 || !this.#waivesTraces) return undefined;
    const others = ({ order }: Candidate): number[] => order.filter((step) => !steps.includes(step));
    const isAlike = ({ given }: Candidate): number => Number(given.settleMs === candidate.given.settleMs);
    const related = [candidate, ...this.#candidates.values()]
      .filter((each) => isSame(others(each), others(candidate)))
      .sort((a, b) => isAlike(b) - isAlike(a));
    const [omitted, applied] = [0, steps.length].map((more) =>
      related.find(({ order }) => order.length === others(candidate).length + more),
    );
    return omitted && applied && { functions: steps.map((step) => this.step(step).f), omitted, applied };
  }

  /**
   * A read that meets a fault may be stale, so any order explains it. One that runs within another operation, or beside
   * a worker, may show work in progress, and is not compared.
   */
  #ofRead(intended: Intended): Omit<Outcome, "waived"> | undefined {
    const skipped = (step: number, why: string) => ({
      mismatches: [],
      checked: 0,
      notCompared: [{ what: `${this.step(step).f} beside a write`, why }],
    });
    const inProgress = "it may show work in progress";
    if (this.#demands.length > 1 && this.isRead(1)) return skipped(1, inProgress);
    const [attempts] = this.actual.course.during;
    if (!attempts || !this.isRead(0) || lastOf(attempts).type !== "ok") return undefined;
    if (this.case.isAsynchronous && this.#demands.length > 1) return skipped(0, inProgress);
    const alone = (run: Serial): Serial => ({ ...run, course: { ...run.course, after: [], reads: [] } });
    const all = [...this.#candidates.values()]
      .filter(({ order }) => order.includes(0))
      .map((each) => ({
        usual: each.course.during[each.order.indexOf(0)] as Attempts,
        ...this.comparison.compare(alone(this.actual), each, { compared: [0], intended }),
      }))
      .sort((a, b) => a.mismatches.length - b.mismatches.length);
    const [nearest] = all;
    if (nearest === undefined || nearest.mismatches.length === 0) return nearest;
    if (all.some(({ usual }) => this.#disclaimerIn(attempts, usual) === "unknown"))
      return { mismatches: [], checked: 0, notCompared: [this.#guess(attempts)] };
    const mayMix = nearest.mismatches.every(({ field }) => mayLeaveTraces(intended, this.step(0).f, field));
    return mayMix && this.#demands.length > 1 ? skipped(0, "declared as partial") : nearest;
  }

  #listed(step: number): Listed | undefined {
    return this.specification.operations.find(({ f }) => f === this.case.during[step]?.f);
  }
}
