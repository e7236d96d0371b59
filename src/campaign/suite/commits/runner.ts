/** Lets the two checkouts take turns, and measures the time that they use. */
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { asTask } from "../../../../core/runner/tasks.ts";
import { sumOf } from "../../../../core/statistics.ts";
import { counted } from "../../../../reports/html/format.ts";
import { Untestable } from "../../../checkout/scratch.ts";
import { isSimulated } from "../suite.ts";
import { type Round, runRound, type Side, untestable } from "./side.ts";
import type { Batch, SideName } from "./tests.ts";

interface Options {
  readonly build: string | undefined;
  readonly jobs: number | undefined;
  onProgress(line: string): void;
}

const TRIALS_PER_THREAD = 16;

export class CheckoutRunner {
  readonly #sides: Record<SideName, Side>;
  readonly #directory: string;
  readonly #options: Options;
  /** The seconds on the clock before the first round, and during later builds. */
  #excluded = Date.now() / 1_000;
  #round = 0;
  #lastBuilt: SideName = "b";

  /** `directory` gets the runs that have failed. */
  constructor(sides: Record<SideName, Side>, directory: string, options: Options) {
    this.#sides = sides;
    this.#directory = directory;
    this.#options = options;
  }

  announce(batches: readonly Batch[]): void {
    const trials = counted(
      sumOf(batches.map(({ seeds }) => seeds)),
      batches[0]?.isMeasuring ? "measuring run" : "run",
    );
    this.#options.onProgress(
      `round ${++this.#round}: ${trials} of ${counted(batches.length, "test")} on each side`,
    );
  }

  /** Runs the batches on one side, for at most so many seconds. Passes on what has run, even if it then rejects. */
  async run(
    name: SideName,
    batches: readonly Batch[],
    seconds: number,
    record: (round: Round) => void,
  ): Promise<void> {
    const side = await this.turnTo(name, batches);
    const flags = [
      "--shrink-budget=0",
      ...this.#jobsFlag(batches),
      ...(Number.isFinite(seconds) ? [`--budget=${Math.max(1, Math.ceil(seconds))}`] : []),
    ];
    const store = join(this.#directory, `${name}${this.#round}`);
    let trials: Round["trials"] = [];
    await asTask(`testing ${side.title}`, () =>
      runRound(side, { batches, store, flags }, (round) => {
        trials = round.trials;
        record(round);
      }),
    );
    if (this.#round === 1 && trials[0] && trials.every(({ status }) => status === "broken"))
      throw untestable(side, new Untestable(`it does not run: ${trials[0].summary}`));
  }

  /** A build may leave its result outside the checkout, as a tagged image is, where the other side's build replaces it. */
  async turnTo(name: SideName, batches: readonly Batch[]): Promise<Side> {
    const side = this.#sides[name];
    const mayBeShared =
      [this.#sides.a, this.#sides.b].some(({ copy }) => copy.buildsOutside) ||
      this.#options.build !== undefined ||
      batches.some(({ test }) => !isSimulated(test.cell));
    if (mayBeShared && this.#lastBuilt !== name) {
      const before = this.spent();
      await asTask(`building ${side.title}`, () => side.copy.rebuild()).catch((error: unknown) =>
        Promise.reject(untestable(side, error)),
      );
      this.#lastBuilt = name;
      this.#excluded = Date.now() / 1_000 - before;
    }
    return side;
  }

  /** Each thread takes CPU-seconds to warm up in each round, so many threads would leave no CPU time for trials. */
  #jobsFlag(batches: readonly Batch[]): string[] {
    if (this.#options.jobs !== undefined || batches.some(({ test }) => !isSimulated(test.cell))) return [];
    const jobs = Math.ceil(sumOf(batches.map(({ seeds }) => seeds)) / TRIALS_PER_THREAD);
    return jobs < availableParallelism() ? [`--jobs=${jobs}`] : [];
  }

  /** The seconds since the first round, without the builds. */
  spent(): number {
    return Date.now() / 1_000 - this.#excluded;
  }
}
