/** Allows the faults that need many long waits, once the hunt can afford them. */

import { isSlow, LONG_WAITS, SLOW } from "../../space/time.ts";
import type { Outlaster } from "./outlasting.ts";
import type { Finished } from "./strategy.ts";

/** The share of a hunt's work that such trials may take. */
const SHARE = 1 / 4;

export function longWaits(outlaster: Outlaster): { affordable(): number[]; absorb(trial: Finished): void } {
  const { timers, leases } = outlaster.clocks;
  const tried = new Set<unknown>();
  let credit = 0;
  const isKnown = (wait: number, i: number): boolean => i === 0 || timers.has(wait) || leases.has(wait);
  // A repeated wait leaves half of the credit, so that the turn of a longer one comes.
  const affords = (wait: number): boolean =>
    SLOW.waits * wait * outlaster.eventsPerSecond <= credit / (tried.has(wait) ? 2 : 1);
  return {
    affordable: () => LONG_WAITS.filter(isKnown).filter(affords),
    absorb({ task, seen, isOrdinary, cost }) {
      tried.add(task.draft.choices.wait);
      if (seen && isOrdinary) credit += (SHARE - Number(isSlow(task.plan))) * cost;
    },
  };
}
