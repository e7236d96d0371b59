/** Allows the faults that need many long waits, once the hunt can afford them. A second costs little unless programs poll. */
import { isSlow, LONG_WAITS, SLOW } from "../time.ts";
import type { Strategy } from "./strategy.ts";

export function longWaits(): Strategy {
  const known = new Set(LONG_WAITS.slice(0, 1));
  let [eventsPerSecond, credit, hasLeases] = [Infinity, 0, false];
  const affords = (wait: number): boolean => SLOW.waits * wait * eventsPerSecond <= credit;
  return {
    propose: () => ({ slow: { waits: [...known].filter(affords), hasLeases } }),
    absorb({ task, seen, isOrdinary, cost }, work) {
      if (seen === undefined || !isOrdinary) return;
      const { counts, clocks: { timers = [], leases = [] } = {} } = seen;
      for (const wait of LONG_WAITS) if ([...timers, ...leases].includes(wait)) known.add(wait);
      hasLeases ||= leases.length > 0;
      if (counts.virtualSeconds > 0)
        eventsPerSecond = Math.min(eventsPerSecond, counts.events / counts.virtualSeconds);
      credit += (work - Number(isSlow(task.plan))) * cost;
    },
  };
}
