/**
 * The neighbours of a reproducer. A partial fix, such as a shorter lease or a check on one path of two, makes the
 * reproducer pass while a script like it still fails.
 */
import type { Plan, PlanInput } from "../../core/plan.ts";
import { statedCalls } from "../../core/script/play.ts";
import type { Step } from "../../core/script/steps.ts";
import { smallScripts } from "../../core/shrink/small-scripts.ts";
import { stretched } from "./timings.ts";

/** The factors for the script's own waits, beyond those of its usual variations. */
const STRETCHES = [1 / 10, 10];
/** Seconds before the first fault. A lease runs out in them, and the read that follows takes a whole new one. */
const RESTS = [2, 3, 1.5, 5, 2.5, 12];
/** How many writes come before a script, so that its key is no longer new and its log no longer short. */
const EARLIER_WRITES = [1, 100];
/** Seconds in which a follower that has missed a snapshot gets it. */
const CATCH_UPS = [1, 2, 3, 0.5, 1.5, 5];
/** Seconds by which the last fault gets longer. */
const DELAYS = [1, 10];
/** The factor for repeated calls, and the most of them that a step may have. */
const REPEATS = { factor: 4, most: 10_000 };

/** Their kinds take turns, so any first few are a fair sample. They keep the limits of the plan. `first` moves their seeds. */
export function neighboursOf(plan: Plan, first = 0): PlanInput[] {
  const { exploredCase, availability, script, scriptSteps } = plan;
  // Another fault may rightly exceed a bound in seconds.
  if ((exploredCase ?? availability.outage ?? availability.recovery) !== undefined) return [];
  // Another script may rightly have other results than those that this one expects.
  if (
    statedCalls(plan).some(
      ({ f, value = null, expect }) =>
        expect !== undefined || (scriptSteps && f === "read" && value !== null),
    )
  )
    return [];
  const small = smallScriptsLike(plan);
  const ofEachFault = small.filter(({ faults }, i) => faults[0] !== small[i - 1]?.faults[0]);
  const bases = scriptSteps === undefined ? ofEachFault : [plan];
  const kinds: PlanInput[][] = [
    small,
    RESTS.flatMap((seconds) => bases.map((base) => rested(base, seconds))),
    EARLIER_WRITES.flatMap((times) => bases.map((base) => aged(base, times))),
    plan.maxFaultDuration === undefined ? CATCH_UPS.map((seconds) => caughtUp(plan, seconds)) : [],
    script === undefined ? [] : STRETCHES.map((factor) => stretched(plan, factor)),
    plan.maxFaultDuration === undefined
      ? bases.flatMap((base) => [...DELAYS.flatMap((seconds) => delayed(base, seconds)), repeated(base)])
      : [],
  ];
  const inTurn = kinds.flatMap((all) => [...all.entries()]).sort(([a], [b]) => a - b);
  const distinct = new Map(inTurn.map(([, each]) => [JSON.stringify(each), each]));
  distinct.delete(JSON.stringify(plan));
  return [...distinct.values()].map((each, i) => ({
    ...each,
    seed: (plan.seed + first + i + 1) % Number.MAX_SAFE_INTEGER,
  }));
}

/** A store that survives the faults of a script need not survive them on more nodes, or on its leader. */
function smallScriptsLike(plan: Plan): Plan[] {
  const own = plan.scriptSteps?.filter(({ fault }) => fault !== undefined);
  const isCovered = ({ fault, target = "" }: Step): boolean => {
    if (fault === undefined || (plan.script ?? plan.faultSchedule) === undefined) return true;
    if (own === undefined) return target !== "all" && target !== "followers";
    return /^follower\b/.test(target) || own.some((each) => [target, "all"].includes(each.target ?? ""));
  };
  const hasLeader = !own?.some(({ target = "" }) => /^n\d/.test(target));
  return smallScripts(plan, { hasLeader }).filter(
    ({ faults, scriptSteps = [] }) =>
      faults.length > 0 === plan.faults.length > 0 && scriptSteps.every(isCovered),
  );
}

function rested(plan: Plan, wait: number): Plan {
  const { scriptSteps: steps = [] } = plan;
  const position = steps.findIndex(({ fault }) => fault !== undefined);
  const read = steps.some(({ f }) => f === "read") && plan.workload === "register" ? [{ f: "read" }] : [];
  return position < 0 ? plan : { ...plan, scriptSteps: steps.toSpliced(position, 0, { wait }, ...read) };
}

function aged(plan: Plan, times: number): Plan {
  if (plan.workload !== "register") return plan;
  return { ...plan, scriptSteps: [{ f: "write", times }, ...(plan.scriptSteps ?? [])] };
}

/** A follower misses the script's first snapshot or run of writes, and so gets from its leader what the others made. */
function caughtUp(plan: Plan, wait: number): Plan {
  const { scriptSteps: steps = [], faults, nodes, workload } = plan;
  const position = steps.findIndex(({ fault, times = 1 }) => fault !== undefined || times > 1);
  const step = steps[position];
  const fault = ["partition", "kill"].find((each) => faults.includes(each));
  const compacts = step?.fault === "snapshot" || (step?.f === "write" && step.on === undefined);
  if (!compacts || fault === undefined || nodes < 3 || workload !== "register") return plan;
  const away: Step[] = [{ f: "write" }, { fault, target: "follower", as: "missing" }, { f: "write" }];
  const missed = step.fault === undefined ? step : { ...step, target: "rest" };
  return {
    ...plan,
    scriptSteps: steps.toSpliced(position, 1, ...away, missed, { heal: "missing" }, { wait }),
  };
}

/** A wait right after the last fault, and one before the last step. */
function delayed(plan: Plan, wait: number): Plan[] {
  const { scriptSteps: steps = [] } = plan;
  return [steps.findLastIndex(({ fault }) => fault !== undefined) + 1, -1].map((position) => ({
    ...plan,
    scriptSteps: steps.toSpliced(position, 0, { wait }),
  }));
}

function repeated(plan: Plan): Plan {
  const more = (step: Step): Step =>
    step.times === undefined ? step : { ...step, times: Math.min(REPEATS.most, REPEATS.factor * step.times) };
  return { ...plan, scriptSteps: plan.scriptSteps?.map(more) };
}
