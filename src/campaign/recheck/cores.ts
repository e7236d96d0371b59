/**
 * Makes the many passing runs of a reproducer on all cores. Any other run is made again by the caller, in its turn, so
 * the answer is the same with any number of cores.
 */
import { cpuClock } from "../../../cluster/cpu-time.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { Cutoff } from "../../../core/runtime/cutoff.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Series } from "../../findings/presence.ts";
import { isDeterministic } from "../../registry.ts";
import type { Session } from "../../run/session.ts";
import type { Executor } from "../executor/executor.ts";
import { jobsIn, openExecutor } from "../executor/open.ts";
import { passTrial } from "./pass-trial.ts";

/** The CPU-seconds in which a new thread loads the project and compiles its hot code. */
const WARM_UP_SECONDS = 5;
/** The first runs of a process cost several times as much as later ones. */
const COLD_RUNS = 3;

export class Cores {
  readonly #session: Session;
  readonly #signatures: readonly string[];
  /** By their JSON, whether the plans that threads have run passed. */
  readonly #passed = new Map<string, boolean>();
  #executor: Executor | undefined;
  readonly #cutoff = new Cutoff();
  #stopFollowing = (): void => {};
  #runs = 0;
  #leastSeconds = Infinity;

  constructor(session: Session, signatures: readonly string[]) {
    this.#signatures = signatures;
    this.#session = { ...session, queue: undefined };
  }

  /** The caller's own runs show what one costs. */
  async timed<T>(run: () => Promise<T>): Promise<T> {
    const spent = cpuClock();
    const result = await run();
    this.#runs++;
    this.#leastSeconds = Math.min(this.#leastSeconds, spent());
    return result;
  }

  /** How many of the plans pass in a row. It is 0 if threads would not pay for their start. */
  async passing({ length, at }: Series, isOver = (): boolean => false): Promise<number> {
    if (this.#runs < COLD_RUNS || length === 0) return 0;
    const executor = this.#executor ?? (await this.#open(at(0), length));
    let [next, end] = [0, length];
    await executor?.saturate(async () => {
      if (next >= end || isOver()) return false;
      const position = next++;
      if (!(await this.#passes(at(position), executor))) end = Math.min(end, position);
      return true;
    });
    return Math.min(next, end);
  }

  async close(): Promise<void> {
    this.#stopFollowing();
    await this.#executor?.close();
  }

  async #open(plan: PlanInput, runs: number): Promise<Executor | undefined> {
    const worthwhile = Math.floor((runs * this.#leastSeconds) / WARM_UP_SECONDS);
    if (worthwhile < 2 || !isDeterministic(plan)) return undefined;
    const jobs = Math.min(worthwhile, jobsIn(this.#session, { plans: [plan] }));
    if (jobs <= 1) return undefined;
    this.#stopFollowing = this.#cutoff.follow(this.#session.signal);
    this.#executor = await openExecutor(this.#session, { plans: [plan], jobs }, "", this.#cutoff);
    return this.#executor;
  }

  async #passes(plan: PlanInput, executor: Executor): Promise<boolean> {
    const key = JSON.stringify(plan);
    const passes =
      this.#passed.get(key) ??
      (await executor.run(passTrial, { plan, signatures: this.#signatures }).catch((error: unknown) => {
        if (error instanceof UsageError || this.#session.signal?.aborted) return false;
        throw error;
      }));
    this.#passed.set(key, passes);
    return passes;
  }
}
