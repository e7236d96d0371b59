/** Outlasts the timers, leases and retries that the simulator has seen in the programs, and breaks their watches. */
import { type ClockKind, NO_WAIT } from "../../../../core/cluster/waits.ts";
import { WATCH_OUTAGE } from "../../../../nemesis/dependency/watch-outage.ts";
import type { Hunter } from "../hunter.ts";
import {
  drawOutlasting,
  type IsAllowed,
  mayOutlast,
  type Outlasting,
  outlastingFaults,
} from "./outlasting.ts";
import type { Strategy } from "./strategy.ts";

/** What may go wrong when each kind of clock runs out, the likeliest first. */
const FAULTS: { readonly [kind in ClockKind]: readonly (string | undefined)[] } = {
  watches: ["compact", "partition", "power", WATCH_OUTAGE],
  retries: ["outage", "partition"],
  leases: ["partition", "pause", undefined, "outage"],
  timers: [undefined, "partition", "pause"],
};
/** Seconds. Outlasting a lease up to this long costs no more than an ordinary trial. */
const SHORT_LEASE = 40;

/**
 * The bugs of a program that watches, or registers in a store, lie mostly there. So its first trials outlast its
 * shortest lease, and give its watches each of their faults.
 */
export function watches(hunter: Hunter): Strategy {
  const { space, outlaster } = hunter;
  const listsKeys = Object.values(space.system.services ?? {}).some(({ admin }) => admin?.keys);
  const has = (name: string | undefined): boolean =>
    outlastingFaults(space).some((fault) => fault.name === name);
  const begun: Outlasting[] = [];
  const due = (): Outlasting | undefined => {
    const { watches, leases } = outlaster.clocks;
    const lease = { wait: Math.min(...leases), fault: ["outage", "partition"].find(has) };
    return [
      ...(lease.wait <= SHORT_LEASE && (listsKeys || watches.size > 0) ? [lease] : []),
      ...(watches.size > 0 ? FAULTS.watches : []).map((fault) => ({ wait: NO_WAIT, fault })),
    ].find((each) => has(each.fault) && timesIn([...begun, ...outlaster.tried], each) === 0);
  };
  return {
    applies: () => mayOutlast(space, "clock") && due() !== undefined,
    propose(turn) {
      const chosen = due() as Outlasting;
      begun.push(chosen);
      return drawOutlasting(hunter, turn, () => chosen);
    },
  };
}

/** Takes the longest of the waits that have had the fewest trials, among those that the hunt can afford. */
export function clocks(hunter: Hunter): Strategy {
  const { space, outlaster } = hunter;
  const { clocks, tried } = outlaster;
  const trials = ({ wait }: Outlasting): number => tried.filter((each) => each.wait === wait).length;
  const choose = (isAllowed: IsAllowed, work: number): Outlasting | undefined =>
    (Object.keys(FAULTS) as ClockKind[])
      .flatMap((kind) => [...clocks[kind]].flatMap((wait) => FAULTS[kind].map((fault) => ({ wait, fault }))))
      .filter((each) => isAllowed(each.fault) && outlaster.affords(each, work, trials(each) > 0))
      .sort((a, b) => trials(a) - trials(b) || b.wait - a.wait || timesIn(tried, a) - timesIn(tried, b))[0];
  return {
    applies: () => mayOutlast(space, "clock"),
    propose: (turn, work) => drawOutlasting(hunter, turn, (isAllowed) => choose(isAllowed, work)),
  };
}

function timesIn(all: readonly Outlasting[], { wait, fault }: Outlasting): number {
  return all.filter((each) => each.wait === wait && each.fault === fault).length;
}
