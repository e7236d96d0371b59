/** Tests earlier findings again on a real backend, where runs are slow and cannot be repeated exactly. */

import type { PlanInput } from "../../../../core/plan.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import { Cutoff } from "../../../../core/runtime/cutoff.ts";
import { presenceAfter } from "../../../findings/presence.ts";
import { type Rechecked, recheck, reproducersIn, type Terms } from "../../../findings/recheck.ts";
import type { FindingRecord } from "../../../findings/records.ts";
import { locationOf } from "../../../findings/sightings.ts";
import type { Session } from "../../../run/session.ts";
import { runAndStore, type StoredRun } from "../../../run/stored-run.ts";

const MOST_SECONDS = 900;
/** The trials may use up the whole budget, so the findings get at least this share of it besides. */
const LEAST_SHARE = 1 / 4;

/** How long a night that has `spent` so many seconds of its budget may test its earlier findings. */
export function secondsForRechecks(budget: number | undefined, spent: number): number {
  return budget === undefined ? MOST_SECONDS : Math.max(budget - spent, LEAST_SHARE * budget);
}

export class RealRechecks {
  readonly #session: Session;
  /** The passes so far of each plan, without its seed. One bug often gives several findings in one test. */
  readonly #passes = new Map<string, number>();
  #secondsLeft: number;

  /** No run starts after the runs of all findings together have taken so many `seconds`. */
  constructor(session: Session, seconds: number) {
    this.#session = session;
    this.#secondsLeft = seconds;
  }

  /** Runs the finding's plan until it fails or has passed often enough. The campaign's own `passes` count too. */
  async recheck(record: FindingRecord, terms: Terms, passes: number): Promise<Rechecked> {
    const { project, store, signal } = this.#session;
    const [best] = reproducersIn(record);
    // A stored plan may have faults that the user has not confirmed for a cluster of their own.
    const isShared = project.backends.some((each) => each.name === record.backend && each.isShared);
    if (best === undefined || isShared) return presenceAfter(reproducersIn(record), passes);
    const key = JSON.stringify([{ ...best.plan, seed: 0 }, terms.given]);
    const shared = this.#passes.get(key) ?? 0;
    const credited = presenceAfter([best], passes + shared);
    if (this.#secondsLeft <= 0) return credited;
    let last: StoredRun | undefined;
    const run = async (plan: PlanInput): Promise<StoredRun> => {
      const began = performance.now();
      const cutoff = new Cutoff();
      const stopFollowing = cutoff.follow(signal);
      last = await runAndStore(plan, project, store, { cutoff }).finally(stopFollowing);
      this.#secondsLeft -= (performance.now() - began) / 1_000;
      return last;
    };
    const { sighting, ...presence } = await asTask(`testing whether ${record.id} is fixed`, () =>
      recheck(
        { ...record, reproducers: [{ ...best, passes: credited.counted }] },
        { ...terms, run, secondsLeft: () => this.#secondsLeft },
        this.#session,
      ),
    );
    this.#passes.set(key, shared + Math.max(0, presence.counted - credited.counted));
    return { ...presence, sighting: sighting && { ...sighting, stored: last && locationOf(last) } };
  }
}
