/**
 * The pauses that a seed adds where a script by roles leaves its timing open. Without them, every seed would meet a
 * leader that is a few milliseconds old, and that has no lease yet. A pause sends no request, since traffic hides bugs.
 */
import type { Nanos } from "../history/op.ts";
import type { Plan, PlanInput } from "../plan.ts";
import { type Random, seededRandom } from "../runtime/random.ts";
import { SECOND } from "../runtime/runtime.ts";
import { isCondition, type Step } from "./steps.ts";

/**
 * A settled script begins after a pause, and a slow script also pauses between its steps. A hasty script does neither,
 * since some bugs need a young cluster. Seeds take turns, so the ten runs that `repro` makes at least have every pace.
 * Few seeds are slow, since many bugs need a fault that follows a write at once.
 */
const PACES = ["settled", "settled", "settled", "settled", "settled", "slow", "slow", "hasty"] as const;

type Seconds = readonly [least: number, most: number];
const SETTLING: Seconds = [0.5, 2];
const BETWEEN_STEPS: Seconds = [0.02, 2];

export interface Pauses {
  /** How long the cluster is left alone before the first step. */
  readonly settling: Nanos;
  /** The pause before each step, by the step's position. */
  readonly before: readonly Nanos[];
}

type Timed = Pick<Plan, "seed" | "scriptSteps" | "scriptTiming" | "maxFaultDuration" | "availability">;

export function pausesOf(plan: Timed): Pauses {
  const { seed, scriptSteps: steps, scriptTiming } = plan;
  const pace = PACES[seed % PACES.length];
  if (steps === undefined || scriptTiming !== "varied" || pace === "hasty")
    return { settling: 0, before: [] };
  const random = seededRandom(seed).fork("pauses");
  return {
    settling: aimsAtBoot(steps) ? 0 : drawn(SETTLING, random),
    before: steps.map((_, position) =>
      pace === "slow" && isOpenBefore(position, steps, plan) ? drawn(BETWEEN_STEPS, random) : 0,
    ),
  };
}

/** Each order of magnitude is equally likely, since the timers of the system are not known. */
function drawn([least, most]: Seconds, random: Random): Nanos {
  return Math.round(least * Math.exp(random.next() * Math.log(most / least)) * SECOND);
}

/** Whether a step waits for something that a node does, such as an event or a system call. */
function isAimed({ until, fault, value }: Step): boolean {
  if (until !== undefined) return !isCondition(until);
  return fault === "stall" || (fault !== undefined && "afterSystemCall" in Object(value));
}

/** Whether the script begins by waiting for something that may happen only in the first election. */
function aimsAtBoot([first]: readonly Step[]): boolean {
  return first !== undefined && isAimed(first);
}

/** Whether a pause before a step can contradict nothing that the plan says about time. */
export function isOpenBefore(
  position: number,
  steps: readonly Step[],
  plan: Pick<PlanInput, "maxFaultDuration" | "availability">,
): boolean {
  const [step, previous, earlier] = [steps[position], steps[position - 1], steps.slice(0, position)];
  if ((step?.fault ?? step?.heal) === undefined || (previous?.f ?? previous?.until) === undefined)
    return false;
  // A pause could make a later step late, or let something expire that a later step expects.
  if (steps.slice(position).some(({ at, expect }) => at !== undefined || expect !== undefined)) return false;
  if (steps.some(isAimed) || earlier.some(({ duration = 0 }) => duration > 0)) return false;
  const { maxFaultDuration, availability } = plan;
  const hasLimit = (maxFaultDuration ?? availability?.outage ?? availability?.recovery) !== undefined;
  return !hasLimit || earlier.every(({ fault }) => fault === undefined);
}
