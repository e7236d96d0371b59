/** The end of a load whose outages are measured. Clients keep asking, since an outage that nobody sees end has no length. */
import type { Context, OpGenerator, Step } from "../generator/generator.ts";
import { Wrapper } from "../generator/wrappers.ts";
import { faultCall } from "../history/fault-call.ts";
import type { Nanos, Signature } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";

export const MAX_OVERTIME: Nanos = 60 * SECOND;
const LOOK_INTERVAL: Nanos = SECOND;

/** Ends `load` at the first look from `end` on at which the system `isServing`. */
export function untilServing(end: Nanos, isServing: () => boolean, load: OpGenerator): OpGenerator {
  return new UntilServing(load, isServing, end);
}

/** It remembers when it looks next. */
class UntilServing extends Wrapper<Signature, () => boolean, Nanos> {
  next(context: Context): Step {
    const isDue = context.time >= this.memory;
    if (isDue && this.settings()) return { kind: "done" };
    const look = isDue ? context.time + LOOK_INTERVAL : this.memory;
    const step = this.pass(this.inner.next(context), look);
    return step.kind === "wait" ? { ...step, until: Math.min(look, step.until ?? look) } : step;
  }
}

/** A schedule that starts no fault from `end` on, but heals the one that is active when it is due. */
export function onlyHealingFrom(end: Nanos, schedule: OpGenerator): OpGenerator {
  return new OnlyHealing(schedule, end, null);
}

class OnlyHealing extends Wrapper<Signature, Nanos> {
  readonly due = this.inner.due;

  next(context: Context): Step {
    const step = this.inner.next(context);
    const isLate = step.kind === "op" && step.at >= this.settings && faultCall(step.call.f).verb !== "heal";
    return isLate ? { kind: "done" } : this.pass(step);
  }
}
