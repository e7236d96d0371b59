/** When the load of a plan that measures outages may end. */
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Outage } from "../../core/timeline/outages.ts";
import { timelineOf } from "../../core/timeline/timeline.ts";
import { isAnyServed, latestOf } from "../../core/timeline/tracks.ts";

/** An outage that seems to have ended more recently may only lack its next failing request. */
const MIN_SERVING_TIME: Nanos = SECOND;
const MAX_SILENCE: Nanos = 10 * SECOND;

/** Whether what the plan awaits is over, in the history so far. */
export function isServingAgain({ availability }: Plan, history: History): boolean {
  const timeline = timelineOf(history);
  const { faults, outages, possibleOutages } = timeline;
  const settled = history.end - MIN_SERVING_TIME;
  const [last, healed] = [faults.at(-1), faults.findLast((each) => each.healed !== null)];
  const recovery = availability.awaits === "recovery" && healed ? timeline.recoveryOf(healed) : undefined;
  // A kind that failed long ago, and was not sent again, is not waited for.
  const isOver = ({ outer, misses }: Outage): boolean =>
    Math.min(outer.until, latestOf(misses, "ended") + MAX_SILENCE) <= settled;
  return (
    outages.every((outage) => isOver(outage) || (!outage.isOpen && outage.length < MIN_SERVING_TIME)) &&
    possibleOutages.every((outage) => !outage.isOpen || outage.from > settled || isOver(outage)) &&
    (last === undefined ||
      (last.doneBy <= settled && isAnyServed(timeline.tracks, last.doneBy, history.end))) &&
    (!healed || !recovery || healed.until + recovery.most <= settled)
  );
}
