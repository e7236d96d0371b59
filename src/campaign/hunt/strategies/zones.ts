/** The trials of services with a replicated store: the zone of each caller is cut off in turn, for longer than a failover. */

import { WAITS } from "../../../../core/cluster/waits.ts";
import { ZONE } from "../../../../nemesis/targets.ts";
import type { Hunter } from "../hunter.ts";
import { drawOutlasting, mayOutlast } from "./outlasting.ts";
import type { Strategy } from "./strategy.ts";

/** The lengths of the partitions, which take turns. The others must notice the loss, and then take over. */
const LENGTHS = WAITS.filter((wait) => wait > 10 && wait < 100);
/** The numbers of the trials from which a hunt makes its first such trials, whatever they cost. */
const DUE_AT = [0, 9];

export function zones(hunter: Hunter): Strategy {
  const { space, outlaster } = hunter;
  let [begun, done, spent] = [0, 0, 0];
  return {
    applies: () =>
      space.system.services !== undefined &&
      space.fixed.target === undefined &&
      mayOutlast(space, "failover"),
    propose(turn, work) {
      const taken = Math.max(begun, done);
      const isAffordable = taken === done && spent <= work * hunter.cost;
      if (turn.number < (DUE_AT[taken] ?? Infinity) && !isAffordable) return undefined;
      // No other replica takes over before the shortest lease has expired.
      const lease = Math.min(...outlaster.clocks.leases);
      const lengths = LENGTHS.some((wait) => wait >= lease)
        ? LENGTHS.filter((wait) => wait >= lease)
        : LENGTHS;
      const chosen = { wait: lengths[taken % lengths.length] as number, fault: "partition", target: ZONE };
      const trial = drawOutlasting(hunter, turn, (isAllowed) =>
        isAllowed(chosen.fault) ? chosen : undefined,
      );
      if (trial !== undefined) begun = taken + 1;
      return trial;
    },
    absorb({ task, cost }) {
      if (task.draft.target === ZONE) [done, spent] = [done + 1, spent + cost];
    },
  };
}
