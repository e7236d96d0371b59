/** The measuring runs of one night: in this process on tonight's code, and in checkouts. */
import { groupBy } from "../../../../core/history/group.ts";
import { listed } from "../../../../reports/html/format.ts";
import type { Measurement } from "../../../decide/measurement.ts";
import { isInterrupted } from "../../../findings/session.ts";
import { signatureOf } from "../../../findings/violation.ts";
import { isComparable } from "../../../metrics/methods.ts";
import { otherVariables } from "../../../run/outside/variables.ts";
import type { ReferenceCheckout } from "../commits/reference.ts";
import type { SideName } from "../commits/tests.ts";
import type { SuiteDirectory } from "../directory.ts";
import { measurementOf } from "../readings.ts";
import type { SuiteSession } from "../session.ts";
import type { Cell } from "../suite.ts";
import { failuresIn, keyOf, type Trial } from "../trial.ts";
import { Evidence } from "./evidence.ts";
import { type Contest, type Players, type Seeds, Unavailable } from "./race.ts";
import { savingStep } from "./renewal.ts";

/** Makes measuring runs with the seeds of these cells on tonight's code, for at most so many seconds, and records nothing. */
export type RunCells = (cells: readonly Cell[], seconds: number) => Promise<readonly Trial[]>;

/** Without a `checkout`, both sides are tonight's code, unless one is recorded. */
export interface NightContest extends Contest {
  readonly checkout?: ReferenceCheckout | undefined;
}

export const SIDES = { a: "the reference", b: "tonight's code" };

export class Tonight implements Players<NightContest> {
  /** The measuring runs that have shown a violation which their test had not shown. */
  readonly failures: Trial[] = [];
  /** How many measuring runs have ended, on either side. */
  runs = 0;
  /** The measuring runs of tonight's code, by their keys. */
  readonly #trials = new Map<string, Trial>();
  readonly #night: SuiteDirectory;
  readonly #own: ReadonlyMap<string, readonly Trial[]>;
  readonly #session: SuiteSession;
  readonly #runCells: RunCells;
  /** The variables in which this process differs from those that have made the night's own runs, such as its shards. */
  readonly #differing: readonly string[];

  /** `trials` are the night's own. */
  constructor(night: SuiteDirectory, trials: readonly Trial[], session: SuiteSession, runCells: RunCells) {
    this.#night = night;
    this.#own = groupBy(trials, ({ cell }) => cell);
    this.#session = session;
    this.#runCells = runCells;
    this.#differing = otherVariables(night, session.project);
  }

  /** The measuring runs of tonight's code. */
  get trials(): readonly Trial[] {
    return [...this.#trials.values()];
  }

  evidenceOf(cell: Cell): Evidence {
    return new Evidence(cell, this.#own.get(cell.id) ?? [], this.#session);
  }

  /** Why measuring runs of this test might not run the code that the night's own runs have run. */
  conflictOf(cell: Cell): Unavailable | undefined {
    if (this.#differing.length === 0) return this.evidenceOf(cell).conflict;
    return new Unavailable(
      "measuring runs would have other variables than the night's own runs",
      `Run this command again with ${listed(this.#differing)} set as for the night's own runs.`,
    );
  }

  measurementsOf({ id }: Cell): Measurement[] {
    return this.trials.filter(({ cell }) => cell === id).map(measurementOf);
  }

  goesOn(): boolean {
    return !isInterrupted(this.#session);
  }

  async play(side: SideName, batches: readonly Seeds<NightContest>[], seconds: number) {
    const all = { trials: [] as Trial[], seconds: 0 };
    if (!this.goesOn()) return all;
    const places = groupBy(batches, ({ contest: { checkout } }) =>
      side === "a" || checkout?.runsTonight ? checkout : undefined,
    );
    for (const [checkout, own] of places) {
      const share = seconds / places.size;
      const ran = await (checkout ? this.#playIn(checkout, side, own, share) : this.#playHere(own, share));
      all.trials.push(...ran.trials);
      all.seconds += ran.seconds;
      this.runs += ran.trials.length;
      if (side === "b" || checkout === undefined) this.#absorb(ran.trials);
    }
    return all;
  }

  async #playHere(batches: readonly Seeds[], seconds: number) {
    const began = Date.now();
    const cells = batches.map(
      ({
        contest: {
          cell: { untilBudget: _, ...cell },
        },
        first,
        seeds: length,
      }): Cell => ({ ...cell, seeds: { first, length }, isContinued: true }),
    );
    const made = await this.#runCells(cells, seconds);
    const trials = batches.flatMap(({ contest }) => {
      const own = made.filter(({ cell }) => cell === contest.cell.id);
      const other = this.evidenceOf(contest.cell).otherCodeIn(own);
      if (other === undefined) return own;
      contest.failure = new Unavailable(
        `the measuring runs differ from the night's own runs in the ${other.kind} ${other.name}`,
        "Run this command again with the programs, images and variables of the night's own runs.",
      );
      return [];
    });
    return { trials, seconds: (Date.now() - began) / 1_000 };
  }

  async #playIn(checkout: ReferenceCheckout, side: SideName, batches: readonly Seeds[], seconds: number) {
    try {
      const ran = await checkout.run(side, batches, seconds);
      for (const { contest } of batches) {
        const reason = ran.refused.get(contest.cell.id);
        const unbuilt = this.evidenceOf(contest.cell).code.find(
          ({ kind, name, isDependency }) => kind === "program" && !isDependency && !checkout.hasWritten(name),
        );
        if (reason !== undefined)
          contest.failure = new Unavailable(`${SIDES[side]} cannot run the test: ${reason}`);
        else if (contest.margins.keys().some((metric) => !isComparable(ran, metric)))
          contest.failure = new Unavailable(
            "the reference has a release of Faultline that measures in another way",
          );
        else if (unbuilt)
          contest.failure = new Unavailable(
            `the build of the reference does not write the program ${unbuilt.name}, so both sides would run the same code`,
            savingStep(contest.cell, this.#night),
          );
      }
      return ran;
    } catch (error) {
      if (error instanceof Unavailable) for (const { contest } of batches) contest.failure = error;
      else if (this.goesOn()) throw error;
      return { trials: [], seconds: 0 };
    }
  }

  #absorb(trials: readonly Trial[]): void {
    for (const trial of trials.toSorted((x, y) => x.seed - y.seed)) {
      this.#trials.set(keyOf(trial), trial);
      if (trial.status !== "invalid") continue;
      const earlier = [
        ...(this.#own.get(trial.cell) ?? []),
        ...this.failures.filter(({ cell }) => cell === trial.cell),
      ];
      const seen = new Set(earlier.flatMap(failuresIn).map(signatureOf));
      if (failuresIn(trial).some((failure) => !seen.has(signatureOf(failure)))) this.failures.push(trial);
    }
  }
}
