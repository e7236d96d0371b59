/** Says to which fault an outage belongs if it spans several faults. */
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Duration } from "../../core/timeline/outages.ts";
import type { Measured } from "./measured.ts";

/** Faults that begin within this time of each other cannot be told apart by their effect. */
const SIMULTANEOUS = 100 * MILLISECOND;

/**
 * The part of its longest outage that is put down to the fault. The whole outage belongs to the fault that took the
 * majority away, or else to the first fault, and to every fault that began together with that one. An earlier fault keeps
 * the time until then, as a lower bound.
 */
export function ownOutageOf(measured: Measured, fault: FaultSpan): Pick<Duration, "length" | "isOpen"> {
  const whole = measured.outageOf(fault);
  const outage = measured.timeline.outages.find((each) => each === whole);
  if (outage === undefined) return whole;
  const sharers = measured.faults.filter((each) => measured.outageOf(each) === outage);
  const [withoutMajority] = measured.timeline.unavoidableParts(outage);
  const owner = sharers.findLast(({ from }) => withoutMajority && from <= withoutMajority.from) ?? sharers[0];
  if (owner === undefined || Math.abs(owner.from - fault.from) <= SIMULTANEOUS) return outage;
  const length = fault === sharers[0] ? Math.max(0, owner.from - outage.from) : 0;
  return { length, isOpen: length > 0 };
}
