/** Allows the faults that need many long waits, once the hunt can afford them. */
import type { Hunter } from "../hunter.ts";
import { isSlow, LONG_WAITS, SLOW } from "../time.ts";
import type { Strategy } from "./strategy.ts";

export function longWaits({ outlaster }: Hunter): Strategy {
  const { timers, leases } = outlaster.clocks;
  const tried = new Set<unknown>();
  let credit = 0;
  const isKnown = (wait: number, i: number): boolean => i === 0 || timers.has(wait) || leases.has(wait);
  // A repeated wait leaves half of the credit, so that the turn of a longer one comes.
  const affords = (wait: number): boolean =>
    SLOW.waits * wait * outlaster.eventsPerSecond <= credit / (tried.has(wait) ? 2 : 1);
  return {
    propose: () => ({ waits: LONG_WAITS.filter(isKnown).filter(affords) }),
    absorb({ task, seen, isOrdinary, cost }, work) {
      tried.add(task.draft.choices.wait);
      if (seen && isOrdinary) credit += (work - Number(isSlow(task.plan))) * cost;
    },
  };
}
