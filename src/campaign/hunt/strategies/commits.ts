/**
 * The early trials of a system with an SQL database, in which commits are slow. A reader skips a row only if a later
 * write and its own read both fall within one slow commit. So these trials are short and busy, and have no other fault.
 * The fault counts the commits that were overtaken in that way, and a workload that has had few of them gets more trials.
 */
import type { Omission } from "../../../../core/scope.ts";
import { sumOf } from "../../../../core/statistics.ts";
import { SLOW_COMMIT } from "../../../../nemesis/dependency/slow-commit.ts";
import { MORE_TIME, omitted } from "../../scope.ts";
import { applies } from "../../space/space.ts";
import { SEEDS } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { drawTrial } from "./random.ts";
import type { Strategy } from "./strategy.ts";

/**
 * The choices that are not left to chance, by the labels of `drawPlan`. Many clients are needed, since those that wait
 * for the locks of a held write can neither overtake it nor read. The timeout outlasts every hold, since a checker
 * cannot miss a write whose outcome is unknown.
 */
const BUSY = {
  rate: 50,
  duration: 5,
  "fault-interval": 0.5,
  concurrency: 20,
  timeout: 5,
  latency: 1,
  loss: 0,
  sync: 1,
};
/** How many trials the strategy makes at least. After its trials, the fault is drawn like any other. */
const TRIALS = { least: 1, perWorkload: 2 };
/** A workload with fewer overtaken commits gets further trials, until the strategy has made twice as many. */
const ENOUGH_OVERTAKEN = 10;
/** A system in which so many runs with the fault have overtaken no commit may not allow that, as with a single writer. */
const HOPELESS_RUNS = 2;

export function commits(hunter: Hunter): Strategy {
  const { space, ledger } = hunter;
  const least = TRIALS.least + TRIALS.perWorkload * space.workloads.length;
  const trialsFor = (workload: string): number =>
    (ledger.workloads.get(workload)?.overtakenCommits ?? 0) < ENOUGH_OVERTAKEN ? 2 * least : least;
  const fault = space.faults.find(({ name }) => name === SLOW_COMMIT);
  // A resumed hunt has finished trials that this strategy has not begun.
  let [begun, finished] = [0, 0];
  return {
    applies: ({ workload }) =>
      fault !== undefined &&
      applies(space, fault, workload.name) &&
      Math.max(begun, finished) < trialsFor(workload.name),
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

function hasOvertaken({ ledger }: Hunter): boolean {
  return [...ledger.workloads.values()].some(({ overtakenCommits }) => overtakenCommits > 0);
}

/** Whether the hunt has neither overtaken a slow commit, nor tried that often enough to give up. */
export function awaitsOvertaking(hunter: Hunter): boolean {
  const { space, ledger } = hunter;
  const runs = sumOf([...ledger.workloads.values()].map(({ faults }) => faults.get(SLOW_COMMIT)?.drawn ?? 0));
  return (
    space.faults.some(({ name }) => name === SLOW_COMMIT) && runs < HOPELESS_RUNS && !hasOvertaken(hunter)
  );
}

/** What a hunt has left out if it has only delayed commits. `effective` lists the faults that took effect. */
export function withoutOvertaking(hunter: Hunter, effective: readonly string[]): Omission[] {
  if (!effective.includes(SLOW_COMMIT) || hasOvertaken(hunter)) return [];
  return omitted(
    ["SQL commits out of order"],
    "no later write and read have passed a held commit",
    awaitsOvertaking(hunter) ? MORE_TIME : undefined,
  );
}
