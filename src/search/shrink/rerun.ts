/**
 * Shrinks a failure of a real cluster, whose runs do not repeat, by running smaller plans: fewer kinds of faults, nodes
 * and seconds. The result is run again a few times, and how often it fails is the evidence.
 */

import { withFewerNodes } from "../../../core/plan/regions.ts";
import { withReplicas } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Cause } from "../../../core/result/cause.ts";
import type { Failure } from "../../../core/result/failure.ts";
import { FEWEST } from "../../../core/result/futures.ts";
import type { Run } from "../../../core/runner/run.ts";
import { playOf, withoutFault } from "../../../core/script/play.ts";
import { injectedIn } from "../../../core/script/recorded.ts";
import { compare, remembering, type Source, tally } from "./comparison.ts";
import { ddmin } from "./ddmin.ts";
import { provedAt } from "./futures.ts";

export interface RerunOptions {
  /**
   * Runs a plan, and resolves to whether it failed in the same way, or to undefined if the run was cut short before that
   * was known. Rejects with UsageError if the plan cannot be run.
   */
  readonly fails: (plan: Plan) => Promise<boolean | undefined>;
  /** The seconds of real time since the start, and the budget for them. */
  readonly elapsed: () => number;
  readonly budget: number;
}

/** How often a smaller plan is run before it is accepted or rejected. */
const TRIES = 2;
/** A run lasts this many times as long as it took to prove the failure. */
const SLACK = 1.25;

/** `run` is that of `plan`, and shows `failure`. */
export async function shrinkByRerunning(
  plan: Plan,
  run: Pick<Run, "history" | "result">,
  failure: Failure,
  options: RerunOptions,
): Promise<{ readonly plan: Plan; readonly cause: Cause }> {
  const reruns = new Reruns(plan, options);
  const isRandom = playOf(plan).kind === "load";
  const lasting = (duration: number): Promise<boolean> =>
    isRandom && duration < reruns.best.duration
      ? reruns.accept({ ...reruns.best, duration }, "always")
      : Promise.resolve(false);
  // Shorter runs make all later steps cheaper.
  await lasting(Math.ceil(provedAt(run, failure) * SLACK + 1));
  const kinds = isRandom ? plan.faults : injectedIn(plan, run.result);
  const having = (kept: readonly string[]): Plan =>
    kinds.filter((kind) => !kept.includes(kind)).reduce(withoutFault, reruns.best);
  const left = await ddmin(kinds, (kept) => reruns.accept(having(kept), "once"));
  for (const nodes of [3, 1]) await reruns.accept(withFewerNodes(reruns.best, nodes), "always");
  for (const [service, { replicas = 1 }] of Object.entries(plan.services ?? {}))
    if (replicas > 1) await reruns.accept(withReplicas(reruns.best, service, 1), "always");
  while (await lasting(Math.ceil(reruns.best.duration / 2)));
  // Only new runs count, since the runs by which the plan was chosen would bias the result.
  const seeds: Source = remembering((each, _position) => reruns.fails(each, 0));
  const [from, budget] = [reruns.best, { with: { runs: FEWEST }, without: { runs: FEWEST } }];
  const repeated = await tally(from, seeds, budget.with);
  const faults = [];
  for (const fault of left)
    faults.push({ fault, ...(await compare({ from, to: withoutFault(from, fault) }, seeds, budget)) });
  const removed = kinds.filter((kind) => !left.includes(kind));
  return { plan: reruns.best, cause: { failure, faults, removed, repeated } };
}

class Reruns {
  best: Plan;
  readonly #options: RerunOptions;
  /** Seconds that the last run took beyond its duration, to boot and to recover. */
  #overhead = 0;
  #runs = 0;

  constructor(plan: Plan, options: RerunOptions) {
    this.best = plan;
    this.#options = options;
  }

  /**
   * One failure proves that a fault is not needed. Fewer nodes or seconds have to fail each time, or the result would
   * be a plan that rarely does.
   */
  async accept(plan: Plan, needs: "once" | "always"): Promise<boolean> {
    if (plan === this.best) return false;
    const reserve = Math.min(FEWEST * this.#cost(this.best), this.#options.budget / 2);
    const failures = needs === "once" ? 1 : TRIES;
    const budget = { without: { runs: TRIES, failures, passes: TRIES - failures + 1 } };
    const { without } = await compare({ from: this.best, to: plan }, (to) => this.fails(to, reserve), budget);
    if (without.failed < failures) return false;
    this.best = plan;
    return true;
  }

  /** Undefined if the run would leave less than `reserve` seconds. The first run has the seed that failed. */
  async fails(plan: Plan, reserve: number): Promise<boolean | undefined> {
    const { fails, elapsed, budget } = this.#options;
    const before = elapsed();
    if (before + this.#cost(plan) + reserve > budget) return undefined;
    const hasFailed = await fails({ ...plan, seed: (plan.seed + this.#runs++) % Number.MAX_SAFE_INTEGER });
    this.#overhead = elapsed() - before - plan.duration;
    return hasFailed;
  }

  #cost({ duration }: Plan): number {
    return duration + Math.max(0, this.#overhead);
  }
}
