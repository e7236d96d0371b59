/** The ordinary trials: their settings are drawn by weight. Those of a store are dense. */

import { SLOW_FAULTS } from "../../../../core/cluster/waits.ts";
import type { Fault } from "../../../../core/fault.ts";
import { FAULTS_PER_ROUND } from "../../../../core/runner/load.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { drawPlan, loadOf, plainChooser } from "../../space/draw.ts";
import { applies, type Space, whyRefused, withMembers } from "../../space/space.ts";
import { isSlow } from "../../space/time.ts";
import { type Preferences, WeightedChooser } from "../chooser.ts";
import { chanceOf, drawDense, isStore, isTimingOpen, weightInDenseRuns } from "../dense.ts";
import { SEEDS, type Size } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { sized } from "../size.ts";
import { choiceKey, faultKey } from "./avoiding.ts";
import type { Strategy, Trial, Turn } from "./strategy.ts";

/** No run is longer than this share of all runs before it together. */
const LONGEST = 1 / 20;
/** How many plans are drawn for one trial at most, since the system and the workload may refuse combinations. */
const ATTEMPTS = 200;

export const random = (hunter: Hunter): Strategy => ({ propose: (turn) => drawTrial(hunter, turn) });

/** A recalled draft keeps its size, whatever it costs. Throws UsageError if no plan can be run. */
export function drawTrial(hunter: Hunter, turn: Turn, required?: readonly Fault[]): Trial {
  const { space, ordinary } = hunter;
  const { workload, random, parent, secondsLeft, waits = [], weight } = turn;
  const recalled = parent?.change === 0 ? parent.draft : undefined;
  const seed = recalled?.seed ?? random.below(SEEDS);
  const sizer = recalled ? undefined : hunter.sizer;
  const size = possible(recalled ? recalled.size : sizer?.next(random.fork("size")), space, turn);
  const { rounds = 1 } = size ?? {};
  const apt = space.faults.filter((fault) => applies(space, fault, workload.name));
  const mayBeSlow = waits.length > 0 || space.namedFaults || recalled !== undefined;
  const affordable = apt.filter((fault) =>
    SLOW_FAULTS.includes(fault.name) ? mayBeSlow : (sizer?.affords(fault) ?? true),
  );
  // A real cluster also has to boot and to recover.
  const fitting = space.deterministic ? Infinity : secondsLeft / 2;
  const mayBeDense = isStore(space) && isTimingOpen(space) && size === undefined && !turn.isPlain;
  const failoverRatio = mayBeDense && (recalled ? recalled.failoverRatio : hunter.failover.ratio);
  const preferences: Preferences = {
    ...(failoverRatio && {
      chanceOf(fault: Fault) {
        const chance = chanceOf(fault, apt);
        const isTried = ordinary.workloads.get(workload.name)?.faults.has(fault.name);
        return chance && (isTried ? 1 : 1.25) * chance * (weight?.(faultKey(fault.name)) ?? 1);
      },
    }),
    faults: apt.length === 0 && space.namedFaults ? space.faults : affordable.length > 0 ? affordable : apt,
    faultWeight: (fault) => faultWeight(hunter, turn, fault),
    // The length of runs follows its own schedule, since a long one meets any violation more often.
    choiceWeight: (label, value) =>
      (label === "duration" ? 1 : (weight?.(choiceKey(label, value)) ?? 1)) *
      (failoverRatio ? weightInDenseRuns(space, label, value) : 1),
    calm: !space.namedFaults && ordinary.total >= space.workloads.length,
    longest: Math.min(fitting, Math.max(loadOf(space).short, ordinary.seconds * LONGEST)),
    waits,
    room: size && sizer && { least: rounds >> 1, most: FAULTS_PER_ROUND * rounds },
  };
  for (let attempt = 0; ; attempt++) {
    // The required faults may rule each other out.
    const wanted = attempt < ATTEMPTS / 10 ? { ...preferences, required } : preferences;
    const chooser = new WeightedChooser(wanted, random.fork(attempt), attempt < 3 ? parent : undefined);
    const { choices } = chooser;
    let plan = drawPlan(space, workload, seed, chooser);
    if ("wait" in choices) plan = drawPlan(withMembers(space, Math.min), workload, seed, chooser);
    else if (size !== undefined) plan = sized(plan, size, space.fixed);
    const dense = failoverRatio && plan.faults?.length && !isSlow(plan) ? { failoverRatio } : undefined;
    // A recalled draft needs all the faults that were drawn, even those for which a schedule had no room.
    const { faults = [] } = plan;
    if (dense) plan = drawDense(space, plan, workload, dense.failoverRatio, chooser);
    const refusal = whyRefused(space, plan);
    if (refusal !== undefined && attempt === ATTEMPTS) throw new UsageError(refusal);
    if (refusal !== undefined) continue;
    const draft = { seed, workload: workload.name, faults, choices, ...dense, ...(size && { size }) };
    return { plan, draft, ...(size?.rounds && sizer && { allowance: sizer.allowance(secondsLeft) }) };
  }
}

/** Rounds make up for a costly boot. A workload that cannot have several gets one long one. */
function possible(size: Size | undefined, space: Space, { workload }: Turn): Size | undefined {
  if (size?.rounds === undefined) return size;
  const { operations, burst, rounds } = size;
  const { fixed } = space;
  if (fixed.roundsPerBoot !== undefined || (fixed.duration && fixed.rate !== undefined))
    return { operations, burst };
  const plan = { ...drawPlan(space, workload, 0, plainChooser(0, [])), roundsPerBoot: rounds };
  return whyRefused(space, plan) === undefined ? size : { operations: operations * rounds, burst };
}

/** Prefers faults that the workload has not met yet, and those that take effect under it more than under others. */
function faultWeight(hunter: Hunter, { workload, weight }: Turn, { name, needs }: Fault): number {
  const { space, ordinary, outlaster } = hunter;
  const here = ordinary.workloads.get(workload.name)?.faults.get(name) ?? { drawn: 0, effective: 0 };
  let [drawn, effective] = [0, 0];
  for (const { faults } of ordinary.workloads.values()) {
    drawn += faults.get(name)?.drawn ?? 0;
    effective += faults.get(name)?.effective ?? 0;
  }
  const usual = (effective + 1) / (drawn + 1);
  const rate = (here.effective + 1) / (here.drawn + 1);
  const affinity = space.system.swarm?.onlyFor?.[name] === undefined ? rate / Math.sqrt(usual) : 3 * rate;
  // A hunt of services has few trials, so each fault gets its first one early.
  // So does an operator's own request, which the user has declared for the sake of the hunt.
  const isRequest = needs.includes("requests");
  const untried = space.system.services === undefined && !isRequest ? 4 : 50;
  const unmet = drawn === 0 ? untried : here.drawn === 0 ? 1.5 : 1;
  const outlastsLeases = outlaster.clocks.leases.size > 0 && name === "long-pause" ? 5 : 1;
  return (
    (weight?.(faultKey(name)) ?? 1) * Math.min(3, affinity) * unmet * outlastsLeases * (isRequest ? 2 : 1)
  );
}
