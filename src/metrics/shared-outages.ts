/** Says to which fault an outage belongs if it spans several faults. */
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Duration, Outage } from "../../core/timeline/outages.ts";
import type { Measured } from "./measured.ts";
import { isGuessed, provenLength } from "./rough-outages.ts";

/** Faults that begin within this time of each other cannot be told apart by their effect. */
const SIMULTANEOUS = 100 * MILLISECOND;

interface OwnOutage extends Pick<Duration, "length"> {
  /** Set if it may have lasted far longer. */
  readonly isLowerBound: boolean;
  /** Set if the service was down under the fault, in an outage whose whole length belongs to another fault. */
  readonly isShared?: boolean;
}

/** The longest time without service that is put down to the fault. */
export function ownOutageOf(measured: Measured, fault: FaultSpan): OwnOutage {
  const { outages } = measured.timeline;
  const whole = measured.outageOf(fault);
  const outage = outages.find((each) => each === whole);
  if (outage === undefined) {
    const isShared = outages.some(({ inner }) => inner.from < fault.until && inner.until > fault.from);
    return isShared ? { length: 0, isLowerBound: false, isShared } : provenOf(whole);
  }
  // The fault's part of a long outage may be shorter than another outage that it has caused alone.
  return [outage, ...measured.outagesAfter(fault)]
    .map((each) => partOf(measured, fault, each))
    .reduce((most, each) => (each.length > most.length ? each : most));
}

/**
 * The whole outage belongs to the fault that took the majority away, or else to the first fault, and to every fault that
 * began together with that one. An earlier fault keeps the time until then, as a lower bound. A later fault may have
 * prolonged the outage, so it gets the time from its start until the service returned.
 */
function partOf(measured: Measured, fault: FaultSpan, outage: Outage): OwnOutage {
  const sharers = measured.faults.filter((each) => each === fault || measured.outageOf(each) === outage);
  const [withoutMajority] = measured.timeline.unavoidableParts(outage);
  const owner = sharers.findLast(({ from }) => withoutMajority && from <= withoutMajority.from) ?? sharers[0];
  if (owner === undefined || Math.abs(owner.from - fault.from) <= SIMULTANEOUS) return provenOf(outage);
  const isEarlier = fault.from < owner.from;
  const until = isEarlier ? owner.from : isGuessed(outage) ? outage.inner.until : outage.until;
  const length = Math.max(0, until - Math.max(outage.from, fault.from));
  return { length, isLowerBound: length > 0 && (isEarlier || isGuessed(outage)), isShared: true };
}

function provenOf(outage: Duration): OwnOutage {
  return { length: provenLength(outage), isLowerBound: isGuessed(outage) };
}
