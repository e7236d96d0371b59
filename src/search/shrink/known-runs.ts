/** The runs of one search. A simulated plan always has the same run, so it need not be run twice. */
import type { Plan } from "../../../core/plan.ts";
import { failureOf } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { UsageError } from "../../../core/usage-error.ts";

/** What the boot and the checkers of a run cost, in simulated events. */
const OVERHEAD_EVENTS = 200;
/** Failing runs are kept until they have this many events in all. The oldest are then forgotten. */
const MOST_KEPT_EVENTS = 500_000;

/** A run with the very object that was run, by which callers may have stored more about it. */
export interface KnownRun {
  readonly plan: Plan;
  readonly run: Run;
}

export class KnownRuns {
  count = 0;
  /** The cost of all runs in simulated events, which is the same on every machine. */
  events = 0;
  readonly #run: (plan: Plan) => Promise<Run>;
  readonly #passing = new Set<string>();
  readonly #failing = new Map<string, KnownRun>();
  #keptEvents = 0;

  constructor(run: (plan: Plan) => Promise<Run>, first: KnownRun) {
    this.#run = run;
    this.#add(keyOf(first.plan), first);
  }

  /** The run of a plan; undefined if it has no failure, or if the plan cannot be run. */
  async failing(plan: Plan): Promise<KnownRun | undefined> {
    const key = keyOf(plan);
    if (this.#passing.has(key) || this.#failing.has(key)) return this.#failing.get(key);
    try {
      return this.#add(key, { plan, run: await this.#run(plan) });
    } catch (error) {
      // Some simpler plans cannot be run: a partition of one node, or a setting that contradicts another.
      if (!(error instanceof UsageError)) throw error;
      this.#passing.add(key);
      return undefined;
    }
  }

  #add(key: string, known: KnownRun): KnownRun | undefined {
    this.count++;
    this.events += costOf(known);
    if (failureOf(known.run.result) === undefined) {
      this.#passing.add(key);
      return undefined;
    }
    for (const [oldest, kept] of this.#failing) {
      if (this.#keptEvents <= MOST_KEPT_EVENTS) break;
      this.#failing.delete(oldest);
      this.#keptEvents -= costOf(kept);
    }
    this.#failing.set(key, known);
    this.#keptEvents += costOf(known);
    return known;
  }
}

function costOf({ run }: KnownRun): number {
  return OVERHEAD_EVENTS + run.result.counts.events;
}

/** A hash of 64 bits, since thousands of long scripts would fill the memory. */
function keyOf(plan: Plan): string {
  const text = JSON.stringify(plan);
  return `${hashLabel(0, text)} ${hashLabel(1, text)}`;
}
