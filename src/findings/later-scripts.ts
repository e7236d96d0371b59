/**
 * The further scripts of a bug: the plans that `repro` has seen fail after a partial fix, and those that a newer script has
 * replaced. They are kept in `STORE/findings/later/KEY.json`, apart from the finding's record, since `bisect` asks about one
 * script.
 */
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic } from "../registry.ts";
import { bestEffort, reasonOf } from "../run/best-effort.ts";
import { runAndStore, runInMemory, type StoredRun } from "../run/stored-run.ts";
import type { Attribution } from "./attribution.ts";
import { readPlan } from "./recheck.ts";
import { FindingRecords } from "./records.ts";
import type { StoredPlan } from "./reproducer.ts";
import type { ReviewSession } from "./session.ts";
import { withoutSettings } from "./settings.ts";
import { locationOf, type Sighting, seenIn, sightingsOf } from "./sightings.ts";
import { variationOf } from "./timings.ts";

/** How many seeds and timings each script gets. */
const VARIATIONS = 4;

/** A run on real nodes cannot be made again, so it is stored at once. */
export type RealRun = (plan: PlanInput) => Promise<StoredRun>;

interface Tested {
  readonly runs: number;
  /** What a script has shown, and its run. */
  readonly sighting?: Sighting;
  readonly run?: Run;
  /** Why a script could not be run, if so. */
  readonly problem?: string | undefined;
}

export class LaterScripts {
  readonly #key: string;
  readonly #session: ReviewSession;
  readonly #records: FindingRecords;
  readonly #file: string;
  readonly #scripts: readonly StoredPlan[];
  readonly #keepsTimings: boolean;

  /** By default, the `scripts` are those that the store has under this key. If it `keepsTimings`, only seeds vary. */
  constructor(key: string, session: ReviewSession, scripts?: readonly StoredPlan[], keepsTimings = false) {
    this.#keepsTimings = keepsTimings;
    this.#key = key;
    this.#session = session;
    this.#records = new FindingRecords(session.store);
    this.#file = this.#records.laterFileOf(key);
    this.#scripts =
      scripts ?? bestEffort(`the scripts of ${this.#file}`, () => this.#records.readLater(key)) ?? [];
  }

  /** `hunted` is what all plans of the hunt had in common. Returns whether the script could be written. */
  keep(script: PlanInput, hunted: PlanInput): boolean {
    const { project } = this.#session;
    // A later repro has its own settings, and the defaults of its own code.
    const plan = withoutSettings(withoutSettings(script, hunted, project), {}, project);
    const written = bestEffort("the new script", () => {
      this.#records.addLater(this.#key, [{ ...plan }]);
      return true;
    });
    return written === true;
  }

  /** Runs the scripts with the settings of `hunted` until one fails. `variation` is 0 for a script as it has failed. */
  async test(
    hunted: PlanInput,
    attribution: Attribution,
    mayRun: (runs: number, variation: number) => boolean,
    runReal: RealRun = (plan) => runAndStore(plan, this.#session.project, this.#session.store),
  ): Promise<Tested> {
    let runs = 0;
    let problem: string | undefined;
    for (const stored of this.#scripts)
      try {
        const plan = readPlan(stored, { given: hunted, source: this.#file }, this.#session);
        for (let i = 0; i < VARIATIONS && mayRun(runs, i); i++) {
          const varied = variationOf(plan, i, this.#keepsTimings);
          const real = isDeterministic(varied) ? undefined : await runReal(varied);
          const run = real ?? (await runInMemory(varied, this.#session.project));
          runs++;
          const all = sightingsOf(seenIn(run), varied, hunted);
          const sighting = await attribution.firstCounting(
            real ? all.map((each) => ({ ...each, stored: locationOf(real) })) : all,
          );
          if (sighting !== undefined) return { runs, sighting, run };
        }
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        problem ??= `a further script of it cannot be run: ${reasonOf(error)}`;
      }
    return { runs, problem };
  }
}
