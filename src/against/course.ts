/**
 * What both sides of a comparison run: the suite's own seeds, then measuring runs as a night makes them for its limits, and
 * last the further runs that tell whether a bug is new.
 */
import { groupBy } from "../../core/history/group.ts";
import type { CheckoutRunner } from "../campaign/suite/commits/runner.ts";
import type { Round } from "../campaign/suite/commits/side.ts";
import { type Batch, isNewInB, type SideName, type Test } from "../campaign/suite/commits/tests.ts";
import { limitsOn } from "../campaign/suite/limits/declared.ts";
import {
  type Contest,
  type Players,
  playSeeds,
  raceTests,
  Unavailable,
  USUAL_SECONDS,
} from "../campaign/suite/limits/race.ts";
import { isMeasured } from "../campaign/suite/readings.ts";
import { isSimulated } from "../campaign/suite/suite.ts";
import type { ComparedSuite, Rules } from "../compare/assessment.ts";
import { shows } from "../compare/bugs.ts";
import { questionsOf } from "../compare/suite-figures.ts";
import { compareSuites, type SuitesCompared } from "../compare/suites.ts";
import { LOOKS } from "../decide/race.ts";
import { SEEDS_FOR_RARE_EVENTS } from "../decide/test.ts";
import { tally } from "./tally.ts";

export type Runner = Pick<CheckoutRunner, "announce" | "run" | "spent">;

interface Terms extends Rules {
  /** Whether the user has fixed the number of seeds. */
  readonly isFixed: boolean;
  /** In seconds, without the builds. */
  readonly budget: number | undefined;
}

interface TestContest extends Contest {
  readonly test: Test;
  readonly margins: Map<string, number>;
  readonly b: Contest["b"] & { isRecorded?: boolean };
}

/** Without a budget, a simulated metric that neither has a limit nor looks worse gets no new round after so many seconds. */
const SECONDS_FOR_PRECISION = 150;
/** The seeds of a test that goes on until the budget ends. */
const ENDLESS = 1_000_000;

export class Course {
  readonly done: { readonly [side in SideName]: Round[] } = { a: [], b: [] };
  readonly #tests: readonly Test[];
  readonly #terms: Terms;
  readonly #runner: Runner;
  /** The first seed that neither a test nor a race has. */
  #nextSeed: number;
  /** The second at which the comparison ends. */
  #end: number;

  constructor(tests: readonly Test[], terms: Terms, runner: Runner) {
    this.#tests = tests;
    this.#terms = terms;
    this.#runner = runner;
    this.#nextSeed = Math.max(...tests.map(({ b }) => b.first + Math.max(b.seeds, ...LOOKS)));
    this.#end = terms.budget ?? Infinity;
  }

  /** The signatures of the `accepted` findings fail nothing. */
  compare(accepted?: readonly string[]): SuitesCompared {
    return compareSuites(...this.#sides(accepted), this.#terms);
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

  /** The tests that should have been measured, and of which one side has made no measuring run. */
  unmeasured(): readonly string[] {
    const sides = this.#sides();
    return this.#measuredTests()
      .map(({ cell }) => cell.id)
      .filter((id) => sides.some(({ measured }) => !measured.has(id)));
  }

  async play(): Promise<void> {
    const { budget } = this.#terms;
    const own = this.#tests.map((test): Batch => ({ test, first: test.b.first, seeds: test.b.seeds }));
    await this.#playRound(own, this.#secondsLeft() / 2);
    this.#end = budget ?? this.#runner.spent() + USUAL_SECONDS;
    await this.#measure(this.#secondsLeft() / (this.#openBugs().length > 0 ? 2 : 1));
    for (const seeds of LOOKS)
      for (const [, examples] of groupBy(this.#openBugs(), ({ isMeasuring }) => isMeasuring))
        await this.#playRound(examples.map((example) => this.#withNewSeeds(example, seeds)));
    const endless = own.filter(
      ({ test }) => test.cell.untilBudget && budget !== undefined && this.#canGoOn(test),
    );
    await this.#playRound(endless.map((batch) => this.#withNewSeeds(batch, ENDLESS)));
  }

  /** The batch that repeats the first trial of B with this violation, in one of these tests. */
  exampleOf(signature: string, among = this.#tests): Batch | undefined {
    const trials = this.done.b.flatMap((round) => round.trials);
    for (const test of among) {
      const trial = trials.find((each) => each.cell === test.cell.id && shows(each, signature));
      const plan = test.cell.hunt && (trial?.plan ?? trial?.seen?.[0]?.plan);
      if (trial)
        return {
          test,
          first: Number(plan?.seed ?? trial.seed),
          seeds: 1,
          plan,
          isMeasuring: trial.isMeasuring,
        };
    }
    return undefined;
  }

  /** The first seeds show which metrics each test has, and so which questions there are. */
  async #measure(seconds: number): Promise<void> {
    const { isFixed, budget = SECONDS_FOR_PRECISION } = this.#terms;
    const began = this.#runner.spent();
    const contests = this.#measuredTests().map((test): TestContest => {
      const { first } = test.b;
      return { test, cell: test.cell, margins: new Map(), a: { runs: [], first }, b: { runs: [], first } };
    });
    const spent = (): number => this.#runner.spent() - began;
    const players: Players<TestContest> = {
      play: async (side, wanted, most) => {
        const batches = wanted.map(({ contest: { test }, ...seeds }) => ({
          ...seeds,
          test,
          isMeasuring: true,
        }));
        if (this.done.a.length === this.done.b.length) this.#runner.announce(batches);
        const before = spent();
        await this.#runner.run(side, batches, most, (round) => this.done[side].push(round));
        for (const { contest } of wanted)
          if (!this.#canGoOn(contest.test)) contest.failure = new Unavailable("one side cannot run the test");
        return { trials: this.done[side].at(-1)?.trials ?? [], seconds: spent() - before };
      },
      goesOn: () => {
        const { assessments, needs } = this.compare();
        // Real time is scarce, so only a limit or a doubt gets more of it.
        for (const { cell, b } of contests)
          b.isRecorded =
            (!isSimulated(cell) || spent() > budget) &&
            limitsOn(cell, this.#terms).length === 0 &&
            !needs.some(({ test, reason }) => test === cell.id && reason === "doubt");
        // Once B is worse, the other questions do not matter. The race itself knows when fewer seeds settle that.
        return !assessments.some(
          ({ subject, row }) =>
            subject?.kind === "limit" &&
            row?.standing === "worse" &&
            Number(row.seeds) >= SEEDS_FOR_RARE_EVENTS,
        );
      },
    };
    const seedsOf = ({ cell, test }: TestContest): number =>
      isFixed ? test.b.seeds : Math.min(LOOKS[0], isSimulated(cell) ? Infinity : test.b.seeds);
    await playSeeds(contests, seedsOf, players, seconds);
    if (isFixed) return;
    for (const { arm, metric, margin } of questionsOf(...this.#sides(), this.#terms))
      contests.find(({ cell }) => cell.id === arm.test)?.margins.set(metric, margin);
    await raceTests(contests, players, seconds - spent());
  }

  #measuredTests(): Test[] {
    return this.#tests.filter((test) => isMeasured(test.cell) && this.#canGoOn(test));
  }

  /** For each test with a bug that may be new, a run that has shown such a bug. */
  #openBugs(): Batch[] {
    const { needs } = this.compare();
    return this.#tests.flatMap((test) => {
      const { signature } = needs.find((need) => need.test === test.cell.id && need.signature) ?? {};
      return (signature && this.#canGoOn(test) && this.exampleOf(signature, [test])) || [];
    });
  }

  /** Each side gets half of the `seconds`. */
  async #playRound(batches: readonly Batch[], seconds = this.#secondsLeft()): Promise<void> {
    if (batches.length === 0 || seconds <= 0) return;
    this.#runner.announce(batches);
    for (const side of ["a", "b"] as const)
      await this.#runner.run(side, batches, seconds / 2, (round) => this.done[side].push(round));
  }

  #sides(accepted?: readonly string[]): [a: ComparedSuite, b: ComparedSuite] {
    // A new or edited test may need something that the commit lacks, and then says nothing about the commit.
    const shared = this.#tests.filter((test) => !isNewInB(test) || this.#canGoOn(test, this.done.a));
    const ids = new Set(shared.map(({ cell }) => cell.id));
    const before = this.done.a.map((round) => ({
      ...round,
      trials: round.trials.filter(({ cell }) => ids.has(cell)),
    }));
    return [tally(shared, before), tally(this.#tests, this.done.b, accepted)];
  }

  #withNewSeeds(batch: Batch, seeds: number): Batch {
    this.#nextSeed += seeds;
    return { ...batch, first: this.#nextSeed - seeds, seeds };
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

  #secondsLeft(): number {
    return this.#end - this.#runner.spent();
  }
}
