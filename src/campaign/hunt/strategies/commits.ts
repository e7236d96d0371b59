/**
 * The early trials of a system with an SQL database, in which commits are slow. A reader skips a row only if a later
 * write and its own read both fall within one slow commit. So these trials are short and busy, and have no other fault.
 */
import { SLOW_COMMIT } from "../../../../nemesis/dependency/calls.ts";
import { applies } from "../../space/space.ts";
import { SEEDS } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { drawTrial } from "./random.ts";
import type { Strategy } from "./strategy.ts";

/** The choices that are not left to chance, by the labels of `drawPlan`. */
const BUSY = { rate: 50, duration: 5, "fault-interval": 0.5, concurrency: 10, latency: 1, loss: 0 };
/** How many trials the strategy makes. After those, the fault is drawn like any other. */
const TRIALS = { least: 1, perWorkload: 2 };

export function commits(hunter: Hunter): Strategy {
  const { space } = hunter;
  const fault = space.faults.find(({ name }) => name === SLOW_COMMIT);
  // A resumed hunt has finished trials that this strategy has not begun.
  let [begun, finished] = [0, 0];
  return {
    applies: ({ workload }) =>
      fault !== undefined &&
      applies(space, fault, workload.name) &&
      Math.max(begun, finished) < TRIALS.least + TRIALS.perWorkload * space.workloads.length,
    absorb({ task }) {
      if (task.strategy === "commits") finished++;
    },
    propose(turn) {
      begun = Math.max(begun, finished) + 1;
      const { workload, random } = turn;
      const size = hunter.sizer?.isCostly ? hunter.sizer.next(random.fork("size")) : undefined;
      // With more keys, more writes pass the locks of a held one. With more reconnects, more reads begin meanwhile.
      const options = Object.entries(workload.options).flatMap(([name, values]) =>
        values.length > 0 && values.every((value) => typeof value === "number")
          ? [[`${workload.name}.${name}`, Math.max(...values.map(Number))]]
          : [],
      );
      const draft = {
        seed: random.below(SEEDS),
        workload: workload.name,
        faults: [SLOW_COMMIT],
        choices: { ...BUSY, ...Object.fromEntries(options) },
        ...(size && { size }),
      };
      return drawTrial(hunter, { ...turn, parent: { draft, change: 0 } });
    },
  };
}
