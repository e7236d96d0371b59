/**
 * When a failing run was lost: for moments of the run, how often it still fails in the same way if all randomness is drawn
 * anew from that moment on. Where the likelihood rises lies what made the failure inevitable; what comes before did
 * not matter, and what comes after only showed it.
 */
import type { Moment } from "../cause.ts";
import type { Plan } from "../plan.ts";
import type { Run } from "../runner/run.ts";
import { likelihood } from "../statistics.ts";
import { UsageError } from "../usage-error.ts";
import { type Failure, failureOf, lastWitness, shows } from "./failure.ts";

export interface ExploreOptions {
  /** Runs a plan in the simulator. */
  readonly run: (plan: Plan) => Promise<Run>;
  /** The part of the budget that is used up, asked before every run but those of the first pass. */
  readonly spent: () => number;
  /** Called with what is known before every run. */
  readonly progress?: (moments: readonly Moment[]) => void;
}

export interface Futures {
  readonly failure: Failure;
  /** When the failure was proved, in seconds. */
  readonly proved: number;
  /** In the order of time, from 0 to `proved`. */
  readonly moments: readonly Moment[];
}

/** Stretches of equal length that the run is cut into at first. */
const STRETCHES = 16;
/** How much longer than to its proof a run lasts, in seconds: at least, and as a part of the time before. */
const SLACK = 1;
const SLACK_PART = 0.25;
/** Futures of each moment, and those of them that are drawn before it is known where the likelihood rises. */
const FUTURES = 20;
const FIRST = 8;
/** None of so many futures against all of so many comes about by chance once in twenty times. */
export const FEWEST = 3;
/** The stretch in which the likelihood rises is halved no further than to this part of the run. */
const FINEST = 1 / 1024;

/**
 * Draws futures of a run that fails: some of all moments in turn, then of moments between the two where the likelihood
 * rises most, and at last the rest of all. It can end at any time. Throws UsageError if the run does not fail.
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

/** The likelihood of a failure over the time of its run, measured one future at a time. */
export class Curve {
  readonly #draw: Draw;
  readonly #moments: Moment[];

  constructor(times: readonly number[], draw: Draw) {
    this.#draw = draw;
    this.#moments = [...new Set(times)].map((at) => ({ at, futures: 0, failed: 0 }));
  }

  /** Those that have a future, in the order of time. */
  get moments(): Moment[] {
    return this.#moments.filter(({ futures }) => futures > 0).sort((a, b) => a.at - b.at);
  }

  /** Futures of all moments in turn, or of those at `times`, until each has as many. */
  async fill(futures: number, times?: readonly number[]): Promise<void> {
    for (let pass = 1; pass <= futures; pass++)
      for (const [position, { at }] of this.#moments.entries())
        if (times?.includes(at) ?? true) await this.#raise(position, pass);
  }

  /** Halves the stretch in which the likelihood rises most, down to `finest` seconds. */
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

/** The two neighbouring moments between which the likelihood rises most; of several pairs, the first. */
export function rise(moments: readonly Moment[]): { readonly from: Moment; readonly to: Moment } {
  const pairs = moments.slice(1).map((to, i) => ({ from: moments[i] as Moment, to }));
  return pairs.reduce((best, pair) =>
    rate(pair.to) - rate(pair.from) > rate(best.to) - rate(best.from) ? pair : best,
  );
}

/** Whether two likelihoods differ by more than so few futures can make them differ by chance. */
export function areApart(less: Moment, more: Moment): boolean {
  const isSharp = rate(less) === 0 && rate(more) === 1 && Math.min(less.futures, more.futures) >= FEWEST;
  return isSharp || bounds(less)[1] < bounds(more)[0];
}

/** The first moment from which on, at each that was tried, at least half of the futures failed. */
export function noReturn(moments: readonly Moment[]): Moment | undefined {
  const last = moments.findLastIndex((moment) => rate(moment) < 0.5);
  return moments[last + 1];
}

/** The share of futures that failed. */
export function rate({ futures, failed }: Moment): number {
  return futures === 0 ? 0 : failed / futures;
}

/** Between which bounds the share lies that fails of all futures, at 95 %. */
export function bounds({ futures, failed }: Moment): readonly [low: number, high: number] {
  const { low, high } = likelihood(failed, futures);
  return [low, high];
}

/**
 * The run with less load after the proof, if it fails all the same at the same time: what is asked is whether this
 * failure happens again, not whether another one does in the time that is left.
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

/** In seconds: the last operation of its witness, or else the end of the run. */
export function provedAt({ history, result }: Pick<Run, "history" | "result">, failure: Failure): number {
  const witness = lastWitness(result, failure);
  const crash = result.nodeEnds.find(({ kind }) => kind === "crash");
  const time =
    (witness === undefined ? crash?.time : history.events[witness]?.time) ?? history.events.at(-1)?.time ?? 0;
  return time / 1e9;
}
