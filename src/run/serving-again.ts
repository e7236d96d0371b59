/** When the load of a plan that measures outages may end. */
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Outage } from "../../core/timeline/outages.ts";
import { periodAt } from "../../core/timeline/periods.ts";
import { type Timeline, timelineOf } from "../../core/timeline/timeline.ts";
import { isAnyServed, latestOf } from "../../core/timeline/tracks.ts";

/** An outage that seems to have ended more recently may only lack its next failing request. */
const MIN_SERVING_TIME: Nanos = SECOND;
const MAX_SILENCE: Nanos = 10 * SECOND;

/** Whether what the plan awaits is over, in the history so far. */
export function isServingAgain({ availability }: Plan, history: History, hasUnservedProbe = false): boolean {
  const timeline = timelineOf(history);
  if (
    availability.recovery !== undefined &&
    isRecovering(timeline, availability.recovery * SECOND, history.end)
  )
    return false;
  if ((availability.awaits ?? availability.outage) === undefined) return true;
  const { faults, outages, possibleOutages } = timeline;
  const settled = history.end - MIN_SERVING_TIME;
  const [last, healed] = [faults.at(-1), faults.findLast((each) => each.healed !== null)];
  const recovery = availability.awaits === "recovery" && healed ? timeline.recoveryOf(healed) : undefined;
  // A kind that failed long ago, and was not sent again, is not waited for.
  const isOver = ({ outer, misses }: Outage): boolean =>
    Math.min(outer.until, latestOf(misses, "ended") + MAX_SILENCE) <= settled;
  // Under a fault, the latest requests may only have gone to its victims.
  const mayBeOfVictims = ({ from }: Outage): boolean => from > settled && !periodAt(timeline.calm, from);
  return (
    outages.every((outage) => isOver(outage) || (!outage.isOpen && outage.length < MIN_SERVING_TIME)) &&
    possibleOutages.every((outage) => !outage.isOpen || mayBeOfVictims(outage) || isOver(outage)) &&
    (last === undefined ||
      (last.doneBy <= settled && isAnyServed(timeline.tracks, last.doneBy, history.end))) &&
    (!healed || !recovery || (healed.until + recovery.most <= settled && !hasUnservedProbe))
  );
}

/** Whether requests have been failing since the last fault ended, but not yet for long enough to break the limit. */
function isRecovering(timeline: Timeline, limit: Nanos, now: Nanos): boolean {
  const fault = timeline.unrecoveredAt(now);
  const recovery = fault && timeline.recoveryOf(fault);
  return recovery?.isOpen === true && recovery.length > 0 && recovery.least <= limit;
}
