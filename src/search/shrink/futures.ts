/**
 * Finds when a failure became inevitable. A future of a run is the same run, reseeded at some moment. For each moment,
 * this measures how many futures fail in the same way. The cause lies where that probability rises: earlier events did
 * not matter, and later ones only showed the failure.
 */

import type { Plan } from "../../../core/plan.ts";
import type { Moment } from "../../../core/result/cause.ts";
import { type Failure, failureOf, lastWitness, shows } from "../../../core/result/failure.ts";
import { type Futures, rate, rise } from "../../../core/result/futures.ts";
import type { Run } from "../../../core/runner/run.ts";
import { UsageError } from "../../../core/usage-error.ts";

export interface ExploreOptions {
  /** Runs a plan in the simulator. */
  readonly run: (plan: Plan) => Promise<Run>;
  /** The share of the budget that is used up. It is called before every run, except those of the first pass. */
  readonly spent: () => number;
  /** Called before every run, with the results so far. */
  readonly progress?: (moments: readonly Moment[]) => void;
}

/** The run is first divided into this many intervals of equal length. */
const STRETCHES = 16;
/** How much longer than until its proof a run lasts: at least this many seconds, and this share of the time before. */
const SLACK = 1;
const SLACK_PART = 0.25;
/** How many futures each moment gets, and how many of them are run before it is known where the probability rises. */
const FUTURES = 20;
const FIRST = 8;
/** The interval in which the probability rises is bisected down to this share of the run. */
const FINEST = 1 / 1024;

/**
 * Runs futures of a failing run: a few for every moment, then for moments between the two where the probability rises
 * most, and finally the rest for all. It can stop at any time. Throws UsageError if the run does not fail.
 */
export async function explore(plan: Plan, options: ExploreOptions): Promise<Futures> {
  const first = await options.run(plan);
  const failure = failureOf(first.result);
  if (failure === undefined) throw new UsageError("the run has no violation; name a run that failed");
  const proved = provedAt(first, failure);
  const base = await shortened(plan, failure, proved, options);
  let isBounded = false;
  const curve: Curve = new Curve(
    Array.from({ length: STRETCHES + 1 }, (_, i) => (proved * i) / STRETCHES),
    async (future) => {
      if (isBounded && options.spent() >= 1) return undefined;
      options.progress?.(curve.moments);
      return shows((await options.run({ ...base, future })).result, failure);
    },
  );
  await curve.fill(1);
  isBounded = true;
  await curve.fill(FIRST);
  await curve.bisect(FUTURES, proved * FINEST);
  await curve.fill(FUTURES);
  return { failure, proved, moments: curve.moments };
}

/** Whether the run fails with this future; undefined if the budget is used up. */
export type Draw = (future: NonNullable<Plan["future"]>) => Promise<boolean | undefined>;

/** The probability of a failure over the time of its run, measured one future at a time. */
export class Curve {
  readonly #draw: Draw;
  readonly #moments: Moment[];

  constructor(times: readonly number[], draw: Draw) {
    this.#draw = draw;
    this.#moments = [...new Set(times)].map((at) => ({ at, futures: 0, failed: 0 }));
  }

  /** The moments that have a future, in the order of time. */
  get moments(): Moment[] {
    return this.#moments.filter(({ futures }) => futures > 0).sort((a, b) => a.at - b.at);
  }

  /** Runs futures for all moments in turn, or for those at `times`, until each has `futures` of them. */
  async fill(futures: number, times?: readonly number[]): Promise<void> {
    for (let pass = 1; pass <= futures; pass++)
      for (const [position, { at }] of this.#moments.entries())
        if (times?.includes(at) ?? true) await this.#raise(position, pass);
  }

  /** Bisects the interval in which the probability rises most, down to `finest` seconds. */
  async bisect(futures: number, finest: number): Promise<void> {
    while (this.moments.length > 1) {
      const { from, to } = rise(this.moments);
      if (rate(to) <= rate(from) || to.at - from.at < finest) return;
      const position = this.#moments.push({ at: (from.at + to.at) / 2, futures: 0, failed: 0 }) - 1;
      if (!(await this.#raise(position, futures))) return;
    }
  }

  /** False if the budget ended before the moment had `wanted` futures. */
  async #raise(position: number, wanted: number): Promise<boolean> {
    const { at, futures, failed } = this.#moments[position] as Moment;
    if (futures >= wanted) return true;
    const fails = await this.#draw({ at, seed: futures + 1 });
    if (fails === undefined) return false;
    this.#moments[position] = { at, futures: futures + 1, failed: failed + Number(fails) };
    return this.#raise(position, wanted);
  }
}

/**
 * The run with less load after the proof, if it still fails at the same time. The question is whether this failure
 * happens again, not whether another one does in the remaining time.
 */
async function shortened(
  plan: Plan,
  failure: Failure,
  proved: number,
  { run }: ExploreOptions,
): Promise<Plan> {
  const duration = proved + Math.max(SLACK, proved * SLACK_PART);
  if (duration >= plan.duration) return plan;
  const short = { ...plan, duration };
  const again = await run(short);
  return shows(again.result, failure) && provedAt(again, failure) === proved ? short : plan;
}

/** The time in seconds of the last operation of the failure's witness, or else of the end of the run. */
export function provedAt({ history, result }: Pick<Run, "history" | "result">, failure: Failure): number {
  const witness = lastWitness(result, failure);
  const crash = result.nodeEnds.find(({ kind }) => kind === "crash");
  const time =
    (witness === undefined ? crash?.time : history.events[witness]?.time) ?? history.events.at(-1)?.time ?? 0;
  return time / 1e9;
}
