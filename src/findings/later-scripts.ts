/**
 * The scripts by which the hunts of `repro` have broken a bug's guarantee after a partial fix, or have met a new failure.
 * They are kept in `STORE/findings/later/KEY.json`, apart from the finding's record, since `bisect` asks about the
 * original script.
 */
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import { bestEffort } from "../run/best-effort.ts";
import type { Session } from "../run/session.ts";
import { runInMemory } from "../run/stored-run.ts";
import type { Attribution } from "./attribution.ts";
import { withoutGroups } from "./found-by.ts";
import { readPlan } from "./recheck.ts";
import { FindingRecords, type LaterScript } from "./records.ts";
import { withoutSettings } from "./settings.ts";
import { type Sighting, seenIn, sightingsOf } from "./sightings.ts";
import { variationOf } from "./timings.ts";

/** How many scripts are kept, and how many seeds and timings each of them gets. */
const MOST_SCRIPTS = 3;
const VARIATIONS = 4;

export class LaterScripts {
  readonly #key: string;
  readonly #session: Session;
  readonly #records: FindingRecords;
  readonly #file: string;
  readonly #scripts: readonly LaterScript[];

  constructor(key: string, session: Session) {
    this.#key = key;
    this.#session = session;
    this.#records = new FindingRecords(session.store);
    this.#file = this.#records.laterFileOf(key);
    this.#scripts = bestEffort(`the scripts of ${this.#file}`, () => this.#records.readLater(key)) ?? [];
  }

  get exist(): boolean {
    return this.#scripts.length > 0;
  }

  /** `hunted` is what all plans of the hunt had in common. Returns whether the script could be written. */
  keep(script: PlanInput, hunted: PlanInput): boolean {
    const { project } = this.#session;
    // A later repro has its own settings, and the defaults of its own code.
    const plan = withoutSettings(withoutSettings(script, hunted, project), {}, project);
    const added = { limits: hashOf(hunted), plan };
    const written = bestEffort("the new script", () => {
      this.#records.writeLater(this.#key, [added, ...this.#scripts].slice(0, MOST_SCRIPTS));
      return true;
    });
    return written === true;
  }

  /** Runs the scripts with the settings of `hunted` until one fails. A script that was found under other limits is left out. */
  async test(
    hunted: PlanInput,
    attribution: Attribution,
    mayRun: (runs: number) => boolean,
  ): Promise<{ readonly runs: number; readonly sighting?: Sighting; readonly run?: Run }> {
    let runs = 0;
    for (const { plan: stored } of this.#scripts.filter(({ limits }) => limits === hashOf(hunted))) {
      const failed = await bestEffort(`a script of ${this.#file}`, async () => {
        const plan = readPlan(stored, { given: hunted, source: this.#file }, this.#session);
        for (let i = 0; i < VARIATIONS && mayRun(runs); i++) {
          const varied = variationOf(plan, i);
          const run = await runInMemory(varied, this.#session.project);
          runs++;
          const sighting = await attribution.firstCounting(sightingsOf(seenIn(run), varied, hunted));
          if (sighting !== undefined) return { sighting, run };
        }
        return undefined;
      });
      if (failed !== undefined) return { runs, ...failed };
    }
    return { runs };
  }
}

function hashOf(hunted: PlanInput): number {
  const { bug: _, ...limits } = withoutGroups(hunted);
  return hashLabel(0, JSON.stringify(Object.entries(limits).sort()));
}
