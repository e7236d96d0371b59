/** The first stage of shrinking: the search for a short run that fails, and for a small script of it. */
import type { Plan } from "../../../core/plan.ts";
import { type Failure, isSeen, LIVENESS, lastWitness } from "../../../core/result/failure.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { sizeOf } from "../../../core/script/play.ts";
import { scriptOf } from "../../../core/script/recorded.ts";
import { descend, shortenings } from "./descend.ts";
import { reduce, thin, toScript } from "./reduce.ts";
import { calm, unfavourable } from "./short-plans.ts";
import { callsOf, type Found, READABLE, type Shrinking, THINNED, TOLERABLE } from "./shrinking.ts";
import { Slices } from "./slice.ts";

/**
 * How small a run gets depends on where the search happened to come first, and staying there rarely helps: while more is
 * left than a person can take in, it begins again with other seeds (Gomes, Selman & Kautz, "Boosting Combinatorial Search
 * Through Randomization", AAAI 1998, on restarts).
 */
const ROUNDS = 8;
/** The budget of the first round in simulated events, so that its stages end alike on every machine. Later rounds get more. */
const ROUND_EVENTS = 1_300_000;
/** Once this share of the caller's budget is spent, a round also keeps to the share `ROUND` of the rest. */
const HURRIED = 0.5;
const ROUND = 0.45;
const ROUND_SEEDS = 10_000;
/** Parts of a round's budget after which the next stage begins. */
const SEARCHED_SLOW = 0.2;
const SEARCHED_CALM = 0.45;
const SHORTENED = 0.55;
const DESCENDED = 0.7;
const STRIPPED = 0.8;
const SLICED = 0.95;
/** The part of the whole budget after which no round begins. */
const SEARCHES = 0.85;
/** Slices that are tried at a time, at most. */
const SLICES = 3_000;
/** Virtual seconds that are searched in runs of one length before another is tried. */
const SEARCHED = 400;
/** How often all lengths are tried while nothing fails: a long run that stays as it is can hardly be shrunk at all. */
const PASSES = 8;
/** Runs of the simplest configuration among which the smallest is chosen, and the part of the budget for that. */
const CHOICE = { first: 8, later: 40 };
const CHOOSING = 0.1;
/** Choices that are stripped, at most, until one has no more calls than a person can take in at once. */
const ATTEMPTS = 8;
/** Short runs without faults that are tried before a guess with a fault is taken. */
const FAULTLESS = 12;
/** The most calls of a script that is simplified before slices of it are tried. */
const SIMPLIFIED = 30;
/** The smallest part that is worth the runs while there are others to choose. */
const COARSE = 1 / 8;

export class Rounds {
  readonly #shrinking: Shrinking;
  /** Whether only what clients saw is wanted. */
  #insists: boolean;
  /** A short run that was passed over, as clients saw nothing in it. */
  #reserve: Found | undefined;
  /** A short run without faults, with which the first round begins. */
  #faultless: Found | undefined;

  constructor(shrinking: Shrinking) {
    this.#shrinking = shrinking;
    this.#insists = isSeen(shrinking.best.failure.checker);
  }

  /** From a plan that draws what to do to the smallest script of some rounds, which search short runs and slice the first in turn. */
  async search(rounds = ROUNDS): Promise<void> {
    const shrinking = this.#shrinking;
    const first = shrinking.best;
    let smallest: Found | undefined;
    for (let round = 0; round < rounds; round++) {
      if (shrinking.options.spent() >= SEARCHES) break;
      shrinking.spent = clockOf(shrinking, round);
      shrinking.startFrom(first);
      // Another symptom is better than a run that nobody can take in.
      if (round > 0 && callsOf((smallest ?? first).plan) > TOLERABLE) {
        this.#insists = false;
        shrinking.keepsName = false;
      }
      await shrinking.controlled(() => this.#round(round, smallest));
      if (shrinking.best !== first && this.#isBetter(shrinking.best, smallest ?? first))
        smallest = shrinking.best;
      if (callsOf((smallest ?? first).plan) <= READABLE) break;
    }
    shrinking.spent = shrinking.options.spent;
    shrinking.take(smallest ?? first);
    shrinking.keepsName = !shrinking.isRenamed(shrinking.best);
    shrinking.failures = callsOf(shrinking.plan) > TOLERABLE ? shrinking.all : [shrinking.best.failure];
  }

  /** A run gives up the name of its failure only for one of less than half its size. */
  #isBetter(found: Found, other: Found): boolean {
    const losesName = this.#shrinking.isRenamed(found) && !this.#shrinking.isRenamed(other);
    return losesName
      ? 2 * callsOf(found.plan) < callsOf(other.plan)
      : callsOf(found.plan) <= callsOf(other.plan);
  }

  /** If it finds no script of its own, it goes on with the `smallest` of the rounds before. */
  async #round(round: number, smallest: Found | undefined): Promise<void> {
    const shrinking = this.#shrinking;
    const first = shrinking.best;
    const hasReserve = !this.#insists && this.#takeReserve();
    const faultless = round === 0 ? this.#faultless : undefined;
    if (faultless !== undefined) {
      shrinking.take(faultless);
      this.#keepSeen();
    }
    const isShort = hasReserve || faultless !== undefined;
    if (!isShort && round % 2 === 1) await this.#slice(SHORTENED);
    else if (isShort || (await this.#shorten(round))) {
      await this.#descend();
      await this.#strip();
    } else return;
    if (shrinking.best === first && smallest !== undefined) shrinking.best = smallest;
    await this.#slice(SLICED);
    await reduce(shrinking, 1);
  }

  /** Tries some short runs without faults, and returns whether one fails. */
  async failsWithoutFaults(): Promise<boolean> {
    const shrinking = this.#shrinking;
    shrinking.allowed = SHORTENED;
    const long = unfavourable({ ...this.#narrow(shrinking.plan), faults: [] }, shrinking.space);
    const plans = long.map((plan) => shortenings[0]?.(plan) ?? plan);
    for (let i = 0; i < FAULTLESS; i++) {
      const plan = plans[i % plans.length] as Plan;
      const found = await shrinking.fail({ ...plan, seed: plan.seed + i });
      if (found === undefined || !this.#isWanted(found.failure)) continue;
      this.#faultless = found;
      return true;
    }
    return false;
  }

  /** From now on only what clients saw counts, if the best run shows that. */
  #keepSeen(): void {
    const shrinking = this.#shrinking;
    if (this.#insists && isSeen(shrinking.best.failure.checker))
      shrinking.failures = shrinking.failures.filter(({ checker }) => isSeen(checker));
  }

  #narrow(plan: Plan): Plan {
    return { ...plan, workloadOptions: { ...plan.workloadOptions, ...this.#shrinking.hints.narrow } };
  }

  #takeReserve(): boolean {
    const shrinking = this.#shrinking;
    if (this.#reserve === undefined) return false;
    shrinking.take(this.#reserve);
    this.#reserve = undefined;
    return true;
  }

  /**
   * Short runs with their faults close together cost least to search, and have little in them when they fail: first those
   * in which most goes wrong, then those of a calm cluster with one telling fault, then those like the given one. What shows
   * only inside the cluster will do if nothing is found that clients saw. Every other time it begins with the calm ones.
   * False if there was none.
   */
  async #shorten(round: number): Promise<boolean> {
    const shrinking = this.#shrinking;
    const plan = { ...shrinking.plan, seed: shrinking.plan.seed + round * ROUND_SEEDS };
    if (shortenings.every((shorten) => shorten(plan) === undefined)) return round === 0;
    const narrow = this.#narrow(plan);
    let short: Found | undefined;
    for (const [plans, allowed] of [
      [round % 4 === 0 ? unfavourable(narrow, shrinking.space) : [], SEARCHED_SLOW],
      [calm(narrow, shrinking.space), SEARCHED_CALM],
      [[plan], SHORTENED],
    ] as const) {
      const found = await this.#searchShort(plans, allowed);
      if (found !== undefined && this.#isWanted(found.failure)) {
        short = found;
        break;
      }
      short ??= found;
    }
    if (short === undefined) return false;
    if (short === this.#reserve) this.#reserve = undefined;
    shrinking.take(short);
    this.#keepSeen();
    return true;
  }

  /** Until few calls are left, tries small parts of the run in the place of the whole. */
  async #slice(allowed: number): Promise<void> {
    const shrinking = this.#shrinking;
    shrinking.allowed = allowed;
    const random = seededRandom(shrinking.runs.count);
    let slices: Slices | undefined;
    for (let i = 0; i < SLICES && callsOf(shrinking.plan) > READABLE && !shrinking.isOver; i++) {
      slices ??= new Slices(shrinking.plan, shrinking.best.run, shrinking.best.failure, shrinking.hints);
      const slice = slices.draw(random);
      if (callsOf(slice) < callsOf(shrinking.plan) && (await shrinking.accept(slice))) slices = undefined;
    }
  }

  #isWanted({ checker }: Failure): boolean {
    return isSeen(checker) || !this.#insists;
  }

  /** Tries the plans in turn. Returns what is wanted as soon as it is found, else the first failure there was. */
  async #searchShort(long: readonly Plan[], allowed: number): Promise<Found | undefined> {
    const shrinking = this.#shrinking;
    let other: Found | undefined;
    for (let pass = 0; pass < PASSES && other === undefined; pass++)
      for (const [i, shorten] of shortenings.entries()) {
        // With what a workload has to wait for at its end, a short run may take as long as others: each length has its share.
        const spent = shrinking.spent();
        shrinking.allowed = spent + (allowed - spent) / (shortenings.length - i);
        const plans = long.flatMap((plan) => shorten(plan) ?? []);
        const seeds = Math.ceil(SEARCHED / (plans[0]?.duration ?? Infinity));
        for (let seed = pass * seeds; seed < (pass + 1) * seeds; seed++) {
          const plan = plans[seed % plans.length] as Plan;
          const found = await shrinking.fail({ ...plan, seed: plan.seed + seed });
          if (found !== undefined && this.#isWanted(found.failure)) return found;
          other ??= found;
          this.#reserve ??= found;
        }
      }
    return other;
  }

  async #descend(): Promise<void> {
    const shrinking = this.#shrinking;
    shrinking.allowed = DESCENDED;
    const stuck = shrinking.failures.some(({ checker }) => LIVENESS.has(checker));
    await descend(shrinking.plan, stuck, shrinking.space, (plan) => shrinking.accept(plan));
  }

  /**
   * Makes a script of the run, and takes out what goes at once. How much that is depends on the run: where much is left,
   * it tries others of the same configuration.
   */
  async #strip(): Promise<void> {
    const shrinking = this.#shrinking;
    const simplest = shrinking.best;
    let smallest = simplest;
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const chosen = await this.#choose(simplest, attempt);
      if (chosen === undefined) continue;
      shrinking.take(chosen);
      shrinking.allowed = STRIPPED;
      await toScript(shrinking);
      await thin(shrinking, COARSE, "own");
      if (callsOf(shrinking.plan) > READABLE) await thin(shrinking, COARSE);
      if (callsOf(shrinking.plan) < callsOf(smallest.plan)) smallest = shrinking.best;
      if (callsOf(smallest.plan) <= READABLE) break;
    }
    shrinking.best = smallest;
    const calls = callsOf(smallest.plan);
    if (calls > READABLE && calls <= SIMPLIFIED) await reduce(shrinking, SLICED, "own");
  }

  /** Of some runs with other seeds, the one that fails with least before it; the given one is among the first. */
  async #choose(simplest: Found, attempt: number): Promise<Found | undefined> {
    const shrinking = this.#shrinking;
    shrinking.allowed = Math.min(STRIPPED, shrinking.spent() + CHOOSING);
    const { plan } = simplest;
    let lightest = attempt === 0 ? simplest : undefined;
    const seeds = attempt > 0 ? CHOICE.later : plan.faults.length > 0 ? CHOICE.first : 0;
    for (let i = 1; i <= seeds; i++) {
      const other = await shrinking.fail({ ...plan, seed: plan.seed + attempt * CHOICE.later + i });
      if (other === undefined) continue;
      if (lightest === undefined || weightOf(other) < weightOf(lightest)) lightest = other;
    }
    return lightest;
  }
}

/** Returns the share of a round's budget that is spent. The caller's budget counts only once it is running out. */
function clockOf({ runs, options }: Shrinking, round: number): () => number {
  const [before, from] = [runs.events, Math.max(HURRIED, options.spent())];
  return () =>
    Math.max(
      (runs.events - before) / ((round + 1) * ROUND_EVENTS),
      (options.spent() - from) / (ROUND * (THINNED - from)),
    );
}

/** How much happened until the failure was proved; faults are harder to read than operations. */
function weightOf({ plan, run, failure }: Found): number {
  const end = lastWitness(run.result, failure) ?? Infinity;
  const { faults, operations } = sizeOf({ script: scriptOf(run.history, plan.concurrency, end) });
  return 10 * faults + operations;
}
