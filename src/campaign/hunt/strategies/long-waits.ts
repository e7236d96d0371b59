/** Allows the faults that need many long waits, once the hunt can afford them. */
import type { Hunter } from "../hunter.ts";
import { isSlow, LONG_WAITS, SLOW } from "../time.ts";
import type { Strategy } from "./strategy.ts";

export function longWaits({ outlaster }: Hunter): Strategy {
  const { timers, leases } = outlaster.clocks;
  let credit = 0;
  const isKnown = (wait: number, i: number): boolean => i === 0 || timers.has(wait) || leases.has(wait);
  const affords = (wait: number): boolean => SLOW.waits * wait * outlaster.eventsPerSecond <= credit;
  return {
    propose: () => ({ waits: LONG_WAITS.filter(isKnown).filter(affords) }),
    absorb({ task, seen, isOrdinary, cost }, work) {
      if (seen && isOrdinary) credit += (work - Number(isSlow(task.plan))) * cost;
    },
  };
}
