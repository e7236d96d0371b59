/**
 * Divides a night's time among the scripts of the known bugs.
 *
 * Every simulated script runs every night, first exactly as it has failed. Real runs are slow. There, a script that has
 * failed last comes first and needs all its passes, and the others take turns.
 */

import { cpuClock } from "../../../../cluster/cpu-time.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import { Cutoff } from "../../../../core/runtime/cutoff.ts";
import { presenceAfter } from "../../../findings/presence.ts";
import { type Rechecked, recheck, type Terms } from "../../../findings/recheck.ts";
import { reproducersIn } from "../../../findings/records.ts";
import type { KnownBug } from "../../../findings/set/bug-set.ts";
import { locationOf } from "../../../findings/sightings.ts";
import type { Simulator } from "../../../findings/simulator.ts";
import { isDeterministic } from "../../../registry.ts";
import { runAndStore, type StoredRun } from "../../../run/stored-run.ts";
import type { Commit } from "../../../store/commit.ts";
import type { Session } from "../../session.ts";

/** CPU-seconds for the simulated scripts: for `all` unless there are so many that `each` has less, and for `one` at most. */
const SIMULATED = { all: 200, each: 4, one: 60 };
const REAL_SECONDS = 900;
/** The trials may use up the whole budget, so the real scripts get at least this share of it besides. */
export const REAL_SHARE = 1 / 4;

/** How long a night that has `spent` so many seconds of its budget may run real scripts. */
export function secondsForRealScripts(budget: number | undefined, spent: number): number {
  return budget === undefined ? REAL_SECONDS : Math.max(budget - spent, REAL_SHARE * budget);
}

/** What is left for the bugs of one kind of backend. */
interface Pool {
  seconds: number;
  bugs: number;
}

export class ScriptRuns {
  /** In the order of their turns. */
  readonly bugs: readonly KnownBug[];
  readonly #commit: Commit | undefined;
  readonly #session: Session;
  readonly #simulated: Pool;
  readonly #real: Pool;
  /** The passes so far of each real plan, without its seed. One bug often gives several findings in one test. */
  readonly #passes = new Map<string, number>();

  constructor(bugs: readonly KnownBug[], commit: Commit | undefined, realSeconds: number, session: Session) {
    this.#commit = commit;
    this.#session = session;
    const simulated = bugs.filter(({ record }) => isDeterministic({ place: record.backend }));
    const real = bugs.filter((bug) => !simulated.includes(bug));
    this.#simulated = {
      seconds: Math.max(SIMULATED.all, SIMULATED.each * simulated.length),
      bugs: simulated.length,
    };
    this.#real = { seconds: realSeconds, bugs: real.length };
    const neededBy = ({ record }: KnownBug): number => presenceAfter(reproducersIn(record), 0).needed;
    const turnOf = (bug: KnownBug): string =>
      this.#hasFailedLast(bug) ? "" : `since ${bug.record.checked ?? ""}`;
    this.bugs = [
      // What the frequent bugs leave of their time goes to the rare ones.
      ...simulated.sort((a, b) => neededBy(a) - neededBy(b)),
      ...real.sort((a, b) => Number(turnOf(a) > turnOf(b)) - Number(turnOf(a) < turnOf(b))),
    ];
  }

  /** The `passes` of the terms are those that real runs have made elsewhere. */
  async run(bug: KnownBug, terms: Terms, simulator: Simulator): Promise<Rechecked> {
    if (!isDeterministic({ place: bug.record.backend })) return this.#runOnRealNodes(bug, terms, simulator);
    const [cpuSeconds, spent] = [Math.min(SIMULATED.one, shareOf(this.#simulated)), cpuClock()];
    const rechecked = await simulator.recheck(bug, { ...terms, passes: 0, cpuSeconds });
    this.#simulated.seconds -= spent();
    return rechecked;
  }

  /** An accepted bug decides nothing, so it takes no time from the others. */
  #hasFailedLast({ record, stored, acceptance }: KnownBug): boolean {
    if (acceptance !== undefined || stored === undefined || record.campaigns === 0) return false;
    return (
      record.gone === undefined || (this.#commit?.isDirty === false && record.failedAt === this.#commit.hash)
    );
  }

  async #runOnRealNodes(bug: KnownBug, terms: Terms, simulator: Simulator): Promise<Rechecked> {
    const { project, store, signal } = this.#session;
    const { record } = bug;
    const [pool, reproducers] = [this.#real, reproducersIn(record)];
    const key = JSON.stringify([{ ...reproducers[0]?.plan, seed: 0 }, terms.given]);
    const credited = presenceAfter(reproducers, (terms.passes ?? 0) + (this.#passes.get(key) ?? 0));
    const [takesTurns, end] = [!this.#hasFailedLast(bug), pool.seconds - shareOf(pool)];
    // A stored plan may have faults that the user has not confirmed for a cluster of their own.
    const isShared = project.backends.some((each) => each.name === record.backend && each.isShared);
    if (reproducers.length === 0) return simulator.withFurtherScripts(bug, terms, credited);
    if (isShared || pool.seconds <= 0)
      return simulator.withFurtherScripts(
        bug,
        terms,
        takesTurns ? { ...credited, state: "gone", why: undefined } : credited,
      );
    let last: StoredRun | undefined;
    const run = async (plan: PlanInput): Promise<StoredRun> => {
      const began = performance.now();
      const cutoff = new Cutoff();
      const stopFollowing = cutoff.follow(signal);
      last = await runAndStore(plan, project, store, { cutoff }).finally(stopFollowing);
      pool.seconds -= (performance.now() - began) / 1_000;
      return last;
    };
    // A script that takes turns has its turn until it has passed once, however late that is.
    const limit = takesTurns ? { isTimeUp: () => pool.seconds <= end } : { secondsLeft: () => pool.seconds };
    const { sighting, ...presence } = await asTask(`testing whether ${record.id} is fixed`, () =>
      recheck(record, { ...terms, ...limit, passes: credited.counted, run }, this.#session),
    );
    this.#passes.set(key, (this.#passes.get(key) ?? 0) + Math.max(0, presence.counted - credited.counted));
    const own = { ...presence, sighting: sighting && { ...sighting, stored: last && locationOf(last) } };
    return simulator.withFurtherScripts(bug, { ...terms, isTimeUp: () => pool.seconds <= end }, own, run);
  }
}

/** Takes one bug out of the pool, and returns its equal share of the time. */
function shareOf(pool: Pool): number {
  return Math.max(0, pool.seconds) / Math.max(1, pool.bugs--);
}
