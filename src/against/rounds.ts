/**
 * Chooses what both sides run next. The suite's own seeds come first. Each further round gives new seeds to the tests whose
 * comparison is still open, and lasts about as long as all such rounds before it, since starting a side takes seconds.
 */
import { groupBy } from "../../core/history/group.ts";
import { meanOf, sumOf } from "../../core/statistics.ts";
import { isMeasured } from "../campaign/suite/readings.ts";
import { isSimulated } from "../campaign/suite/suite.ts";
import type { Trial } from "../campaign/suite/trial.ts";
import type { Need, Rules } from "../compare/assessment.ts";
import { shows } from "../compare/bugs.ts";
import { compareSuites, FINDINGS, type SuitesCompared } from "../compare/suites.ts";
import { type Round, tally } from "./tally.ts";
import { type Batch, isNewInB, type SideName, type Test } from "./tests.ts";

export interface Runner {
  /** Runs the batches on one side, for at most so many seconds. Passes on what has run, even if it then rejects. */
  run(
    side: SideName,
    batches: readonly Batch[],
    seconds: number,
    record: (round: Round) => void,
  ): Promise<void>;
  /** Both count from the first round, and leave out the builds. */
  spent(): { readonly seconds: number; readonly cpuSeconds: number };
  announce(batches: readonly Batch[]): void;
}

/**
 * The limits without `--budget`. The simulator's are in CPU-seconds, so that a busy machine gathers as much evidence: the
 * `usual` total, the `least` for further seeds, and the `extra` if the answer would else be open.
 */
const LIMITS = { usual: 150, least: 45, extra: 150, realSeconds: 1_200, trialsOfTest: 300 };
/** The length of the `first` further round and of the `shortest`, in seconds, and how fast a test's trials may grow. */
const ROUND = { first: 30, shortest: 6, growth: 3, seeds: 16 };
/** Starting both sides and warming them up is taken to cost so many seconds, or this share of the shortest round. */
const START = { seconds: 12, share: 0.8 };
const FEWEST_TRIALS = 6;
/** A short `--budget` allows only one round, so the first round of a small suite gets enough seeds to prove a slowdown. */
const OPENING = { seeds: 12, trials: 48 };
/** A simulated second costs about as much as so many operations. */
const OPERATIONS_PER_SECOND = 15;

export class Rounds {
  readonly done: { readonly [side in SideName]: Round[] } = { a: [], b: [] };
  readonly #tests: readonly Test[];
  readonly #rules: Rules;
  readonly #runner: Runner;
  /** In seconds. */
  readonly #budget: number | undefined;
  /** Each test gets seeds of its own, since tests with one seed draw the same faults, and so count as one measurement. */
  #nextSeed: number;
  /** The time that a unit of `workOf` has taken in the last simulated round, on both sides together. */
  #pace = 0;
  #start = START.seconds;

  constructor(tests: readonly Test[], rules: Rules, runner: Runner, budget?: number) {
    this.#tests = tests;
    this.#rules = rules;
    this.#runner = runner;
    this.#budget = budget;
    this.#nextSeed = Math.max(...tests.map(({ b }) => b.first + Math.max(b.seeds, this.#openingSeeds())));
  }

  /** The final comparison is that with the signatures of the `accepted` findings. */
  compare(accepted?: readonly string[]): SuitesCompared {
    // A new or edited test may need something that the commit lacks, and then says nothing about the commit.
    const shared = this.#tests.filter((test) => !isNewInB(test) || this.#canGoOn(test, this.done.a));
    const ids = new Set(shared.map(({ cell }) => cell.id));
    const before = this.done.a.map((round) => ({
      ...round,
      trials: round.trials.filter(({ cell }) => ids.has(cell)),
    }));
    return compareSuites(tally(shared, before), tally(this.#tests, this.done.b, accepted), this.#rules);
  }

  /** The tests that the working tree has added or edited, and that show a bug on both sides which nothing tolerates. */
  newFailingTests(accepted: readonly string[]): readonly string[] {
    const sides = Object.values(this.done).map((rounds) => tally(this.#tests, rounds, accepted).summary);
    return this.#tests
      .filter((test) => isNewInB(test) && test.doubt === undefined)
      .map(({ cell }) => cell.id)
      .filter((id) =>
        sides.every(({ findings }) => findings.some(({ known, cells }) => !known && cells.includes(id))),
      );
  }

  async play(): Promise<void> {
    await this.#playOwnSeeds();
    const end = this.#budget ?? Math.max(LIMITS.usual, this.#time() + LIMITS.least);
    const used = { simulated: 0, real: 0 };
    while (this.#secondsLeft() > ROUND.shortest) {
      const { needs, isWorse } = this.#look();
      const length = Math.max(ROUND.first, used.simulated);
      const urgent = needs.filter(({ reason }) => reason === "bug" || (reason === "doubt" && !isWorse));
      let simulated = this.#simulatedBatches(needs, length, end);
      if (simulated.length === 0)
        simulated = this.#simulatedBatches(urgent, length / 2, this.#budget ?? end + LIMITS.extra);
      const real = used.real < (this.#budget ?? LIMITS.realSeconds) ? this.#realBatches(needs) : [];
      const [time, { seconds }] = [this.#time(), this.#runner.spent()];
      if (simulated.length > 0 && (real.length === 0 || used.simulated <= used.real)) {
        await this.#playRound(simulated);
        used.simulated += this.#time() - time;
      } else if (real.length > 0) {
        await this.#playRound(real);
        used.real += this.#runner.spent().seconds - seconds;
      } else return;
    }
  }

  /** The batch that repeats the first trial of B with this violation, in one of these tests. */
  exampleOf(signature: string, among = this.#tests): Batch | undefined {
    for (const test of among) {
      const trial = this.#trialsOf(test).find((each) => shows(each, signature));
      const plan = test.cell.hunt && (trial?.plan ?? trial?.seen?.[0]?.plan);
      if (trial) return { test, first: Number(plan?.seed ?? trial.seed), seeds: 1, plan };
    }
    return undefined;
  }

  /** The sides take turns after each seed of a real cluster, so that a busy spell of the machine slows both alike. */
  async #playOwnSeeds(): Promise<void> {
    const whole = (test: Test): Batch => ({ test, first: test.b.first, seeds: test.b.seeds });
    const real = this.#tests.filter(({ cell }) => !isSimulated(cell));
    const simulated = this.#tests.filter(({ cell }) => isSimulated(cell));
    const opening = (test: Test): Batch => ({
      ...whole(test),
      seeds: Math.max(test.b.seeds, isMeasured(test.cell) ? this.#openingSeeds() : 0),
    });
    if (simulated.length > 0) await this.#playRound(simulated.map(opening), real.length > 0 ? 0.5 : 1);
    for (let i = 0; this.#secondsLeft() > 0; i++) {
      const due = real
        .filter((test) => i === 0 || (isMeasured(test.cell) && i < test.b.seeds && this.#canGoOn(test)))
        .map((test) => (isMeasured(test.cell) ? { test, first: test.b.first + i, seeds: 1 } : whole(test)));
      if (due.length === 0) return;
      await this.#playRound(due);
    }
  }

  #openingSeeds(): number {
    const isSmall = this.#tests.length * OPENING.seeds <= OPENING.trials;
    return isSmall && this.#budget !== undefined && !this.#rules.looksOnce ? OPENING.seeds : 0;
  }

  /** The round may take this `share` of what is left of the budget. */
  async #playRound(batches: readonly Batch[], share = 1): Promise<void> {
    this.#runner.announce(batches);
    const [began, seconds] = [this.#time(), (share * this.#secondsLeft()) / 2];
    for (const side of this.done.a.length % 2 === 0 ? (["a", "b"] as const) : (["b", "a"] as const))
      await this.#runner.run(side, batches, seconds, (round) => this.done[side].push(round));
    const work = sumOf(this.done.b.at(-1)?.trials.map(workOf) ?? []);
    if (work === 0 || batches.some(({ test }) => !isSimulated(test.cell))) return;
    const time = this.#time() - began;
    this.#start = Math.min(this.#start, START.share * time);
    this.#pace = (time - this.#start) / work;
  }

  /** Once B is worse, the remaining time goes only to what else may be worse. */
  #look(): { readonly needs: readonly Need[]; readonly isWorse: boolean } {
    const { sections, needs } = this.compare();
    const worse = sections.flatMap(({ title, differences }) =>
      differences.filter(({ standing }) => standing === "worse").map(({ name }) => ({ title, name })),
    );
    const hasProvenBug = worse.some(
      ({ title, name }) => title === FINDINGS && needs.every(({ signature }) => signature !== name),
    );
    // A few trials may agree by luck, or may all have failed, so that no figure asks for more.
    const isSparse = (test: Test): boolean =>
      isMeasured(test.cell) && isSimulated(test.cell) && this.#trialsOf(test).length < FEWEST_TRIALS;
    const routine = this.#tests
      .filter((test) => isSparse(test) || (test.cell.untilBudget && this.#budget !== undefined))
      .map(({ cell }): Need => ({ test: cell.id, reason: "precision", weight: 1 }));
    const wanted = [...needs, ...routine].filter(({ reason }) =>
      reason === "bug"
        ? !hasProvenBug
        : !this.#rules.looksOnce && (worse.length === 0 || reason !== "precision"),
    );
    return { needs: wanted, isWorse: worse.length > 0 };
  }

  /** Divides the `length` of a round among the needs, unless the time reaches its `end` sooner. */
  #simulatedBatches(needs: readonly Need[], length: number, end: number): Batch[] {
    const left = end - this.#time() - this.#start;
    if (left < ROUND.shortest) return [];
    const open = this.#openTests(needs).filter(({ test }) => isSimulated(test.cell));
    const total = sumOf(open.map(({ weight }) => weight));
    return open
      .sort((x, y) => y.weight - x.weight)
      .flatMap(({ test, weight, plan }, rank) => {
        const trials = this.#trialsOf(test);
        const cost = this.#pace * (meanOf(trials.map(workOf)) ?? 0);
        const affordable =
          Math.round((Math.min(length, left) * weight) / total / cost) || Number(rank === 0 && cost < left);
        const seeds = Math.min(affordable, Math.max(ROUND.seeds, ROUND.growth * trials.length));
        return seeds > 0 ? this.#withNewSeeds({ test, seeds, plan }) : [];
      });
  }

  #realBatches(needs: readonly Need[]): Batch[] {
    return this.#openTests(needs)
      .filter(({ test }) => !isSimulated(test.cell))
      .map(({ test, plan }) =>
        this.#withNewSeeds({ test, seeds: isMeasured(test.cell) || plan ? 1 : test.b.seeds, plan }),
      );
  }

  #openTests(needs: readonly Need[]) {
    const byTest = groupBy(needs, ({ test }) => test);
    return this.#tests.flatMap((test) => {
      const own = byTest.get(test.cell.id) ?? [];
      const [signature] = own.flatMap((need) => need.signature ?? []);
      const isFull =
        (signature ?? this.#budget) === undefined && this.#trialsOf(test).length >= LIMITS.trialsOfTest;
      if (own.length === 0 || isFull || !this.#canGoOn(test)) return [];
      const plan = signature === undefined ? undefined : this.exampleOf(signature, [test])?.plan;
      return { test, weight: sumOf(own.map(({ weight }) => weight)), plan };
    });
  }

  #withNewSeeds(batch: Omit<Batch, "first">): Batch {
    this.#nextSeed += batch.seeds;
    return { ...batch, first: this.#nextSeed - batch.seeds };
  }

  /** The commit's runs of a test in doubt do not count, so further seeds would decide nothing. */
  #canGoOn({ cell, doubt }: Test, rounds = Object.values(this.done).flat()): boolean {
    if (doubt !== undefined) return false;
    return !rounds.some(({ summary }) =>
      summary?.cells.some(
        ({ id, state }) => id === cell.id && (state === "impossible" || state === "broken"),
      ),
    );
  }

  #trialsOf({ cell: { id } }: Test): readonly Trial[] {
    return this.done.b.flatMap(({ trials }) => trials.filter(({ cell }) => cell === id));
  }

  /** In the unit of the simulator's limit. */
  #time(): number {
    return this.#runner.spent()[this.#budget === undefined ? "cpuSeconds" : "seconds"];
  }

  #secondsLeft(): number {
    return (this.#budget ?? Infinity) - this.#runner.spent().seconds;
  }
}

/** An estimate of a trial's cost. Trials overlap, so their own times do not tell. */
function workOf({ operations, seconds }: Trial): number {
  return 1 + operations + OPERATIONS_PER_SECOND * seconds;
}
