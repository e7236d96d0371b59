/**
 * The nemesis makes one call at a time. So a slow call, such as a graceful stop that uses up its grace period, holds up
 * the heals of other faults. This names the faults that have therefore lasted longer than the plan allows.
 */
import { endsSpan, faultCall, spanKey } from "../core/history/fault-call.ts";
import { type Nanos, NEMESIS, type Op } from "../core/history/op.ts";
import { type Plan, statedSteps } from "../core/plan.ts";
import { SECOND, seconds } from "../core/runtime/runtime.ts";
import { altered, type Omission } from "../core/scope.ts";

/** Ordinary calls on real nodes may delay a heal by so much. */
const TOLERANCE: Nanos = 2 * SECOND;

export class LateHeals {
  readonly #plan: Plan;
  /** When each fault in force took effect, by the key of its span. */
  readonly #open = new Map<string, { readonly fault: string; readonly since: Nanos }>();
  /** The first late heal of each fault. */
  readonly #late = new Map<string, Omission>();
  #call: Op | undefined;

  constructor(plan: Plan) {
    this.#plan = plan;
  }

  get omissions(): Omission[] {
    return [...this.#late.values()];
  }

  noteEvent(event: Op): void {
    if (event.process !== NEMESIS) return;
    const { verb, fault } = faultCall(event.f);
    if (event.type === "invoke") {
      this.#call = event;
      for (const key of verb === "heal" ? [...this.#open.keys()] : [])
        if (fault === "core" || fault === "all" || endsSpan(fault, event.value, key)) this.#open.delete(key);
    } else if (this.#call !== undefined) {
      this.#noteWait(this.#call, event.time);
      if (verb === "start" && event.type === "ok")
        this.#open.set(spanKey(fault, this.#call.value), { fault, since: event.time });
    }
  }

  #noteWait(call: Op, until: Nanos): void {
    for (const { fault, since } of this.#open.values()) {
      const length = this.#lengthOf(fault);
      if (until - Math.max(call.time, since + length) <= TOLERANCE || this.#late.has(fault)) continue;
      const sentence = `The fault ${fault} lasted longer than the planned ${seconds(length, 1)}, because its heal had to wait for ${call.f}.`;
      this.#late.set(fault, altered(`the planned length of ${fault}`, sentence));
    }
  }

  /** The longest time for which the plan wants this fault in force. Random faults have only `maxFaultDuration`. */
  #lengthOf(fault: string): Nanos {
    const { maxFaultDuration = Infinity } = this.#plan;
    const stated = statedSteps(this.#plan).flatMap(({ step }) =>
      step.fault === fault ? (step.duration ?? Infinity) : [],
    );
    return SECOND * Math.min(maxFaultDuration, stated.length > 0 ? Math.max(...stated) : Infinity);
  }
}
