/**
 * The end of a random load. The load goes on beyond the plan's duration, for a bounded time, in three cases:
 *
 * - A requested kind of fault has not counted yet, so that bad luck would make the run vacuous.
 * - Random faults may have kept an operation from ever succeeding, which would make the verdict unknown.
 * - The probes show that the system does not serve yet. Faults end as planned meanwhile, and a system that cannot recover
 *   under load must not be helped by its end.
 */

import type { Fault } from "../../fault.ts";
import type { Context, OpGenerator, Step } from "../../generator/generator.ts";
import { Wrapper } from "../../generator/wrappers.ts";
import { faultCall } from "../../history/fault-call.ts";
import type { Nanos, Signature } from "../../history/op.ts";
import { isProbed } from "../../plan/measured.ts";
import type { Plan, PlanInput } from "../../plan.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { LONGEST_WAIT } from "../prober.ts";

/** The longest wait for the first two cases together. */
const MAX_OVERTIME: Nanos = 60 * SECOND;
/** Even a short load waits so long for its faults, which may need an election or two. */
const MIN_FOR_FAULTS: Nanos = 10 * SECOND;
/** A look costs CPU time, whereas only a real run pays for the wait until the next look. */
const LOOK_INTERVAL = { simulated: SECOND, real: SECOND / 4 };

/** How long a load may wait for its faults. A load of a second has no room for faults, and rounds give each fault more turns. */
export function overtimeForFaults({ duration, roundsPerBoot, maxOvertime }: Plan): Nanos {
  if (maxOvertime !== undefined) return Math.round(maxOvertime * SECOND);
  if (duration <= 1 || roundsPerBoot !== undefined) return 0;
  return Math.min(MAX_OVERTIME, Math.max(MIN_FOR_FAULTS, Math.round(duration * SECOND)));
}

export function overtimeForOutages(plan: Plan): Nanos {
  return isProbed(plan) ? LONGEST_WAIT : 0;
}

/** Whether a schedule only has optional entries, as those that a hunt draws. It gets overtime if the plan sets `maxOvertime`. */
export function isOptional(schedule: PlanInput["faultSchedule"] = []): boolean {
  return schedule.length > 0 && schedule.every(({ optional }) => optional);
}

/** What the run has achieved so far. */
export interface Progress {
  /** Those of the faults that have not counted, and still can. With `needsHeal`, an active injection does not count. */
  uncounted(faults: readonly Fault[], needsHeal: boolean): readonly Fault[];
  /** Whether some operation has often been tried, and has never succeeded. */
  lacksSuccess(): boolean;
  isServing(): boolean;
}

export class Overtime {
  /** Whether there is anything that the load might wait for. */
  readonly isPossible: boolean;
  /** When it next decides whether the load is over. */
  nextLook: Nanos;
  readonly #plan: Plan;
  readonly #end: Nanos;
  readonly #progress: Progress;
  /** Until then, the load may make up for bad luck with its random faults. */
  readonly #deadline: Nanos;
  #awaited: readonly Fault[];
  /** The last look at which a fault or a success was still awaited. */
  #lastAwaited: Nanos;
  #isOver = false;

  /** `end` is the planned end of the load, and `faults` are those that start at random times. */
  constructor(plan: Plan, end: Nanos, faults: readonly Fault[], progress: Progress) {
    this.#plan = plan;
    this.#end = end;
    this.#progress = progress;
    const isRandom = faults.length > 0 || (plan.maxOvertime !== undefined && isOptional(plan.faultSchedule));
    this.#deadline = end + (isRandom ? overtimeForFaults(plan) : 0);
    this.#awaited = faults;
    this.#lastAwaited = end;
    this.nextLook = end;
    this.isPossible = isRandom || overtimeForOutages(plan) > 0;
  }

  isOver(time: Nanos): boolean {
    if (this.#isOver || time < this.nextLook) return this.#isOver;
    const hasTime = time < this.#deadline;
    const awaitsFaults = hasTime && this.#awaited.length > 0;
    // A fault that the load has had to wait for gets its whole length.
    this.#awaited = awaitsFaults ? this.#progress.uncounted(this.#awaited, this.nextLook > this.#end) : [];
    if (this.#awaited.length > 0 || (hasTime && this.#progress.lacksSuccess())) this.#lastAwaited = time;
    else
      this.#isOver = time >= this.#lastAwaited + overtimeForOutages(this.#plan) || this.#progress.isServing();
    this.nextLook = time + LOOK_INTERVAL[this.#plan.place === "simulated" ? "simulated" : "real"];
    return this.#isOver;
  }

  /** Ends the generator when the load is over. */
  limit(load: OpGenerator): OpGenerator {
    return new UntilOver(load, this, this.#end);
  }

  /** After the planned end, a schedule only heals, unless its `fault` is awaited or may cause the event of such a fault. */
  restrict(schedule: OpGenerator, fault?: Fault): OpGenerator {
    const isNeeded = (): boolean =>
      fault !== undefined && this.#awaited.some((each) => each === fault || each.needs.includes("events"));
    return new Restricted(schedule, (time) => time < this.#end || isNeeded(), null);
  }
}

/** It remembers the time of the next look. */
class UntilOver extends Wrapper<Signature, Overtime, Nanos> {
  readonly due = this.inner.due === undefined ? undefined : Math.min(this.memory, this.inner.due);

  next(context: Context): Step {
    if (this.settings.isOver(context.time)) return { kind: "done" };
    const { nextLook } = this.settings;
    const step = this.inner.next(context);
    if (step.kind === "done" || (step.kind === "op" && step.at <= context.time))
      return this.pass(step, nextLook);
    const until = Math.min(nextLook, (step.kind === "op" ? step.at : step.until) ?? nextLook);
    return { kind: "wait", until, rest: this.with(step.kind === "op" ? this.inner : step.rest, nextLook) };
  }
}

/** Ends a schedule at the first start that is not allowed at its time. */
class Restricted extends Wrapper<Signature, (time: Nanos) => boolean> {
  readonly due = this.inner.due;

  next(context: Context): Step {
    const step = this.inner.next(context);
    const isLate = step.kind === "op" && !this.settings(step.at) && faultCall(step.call.f).verb !== "heal";
    return isLate ? { kind: "done" } : this.pass(step);
  }
}
