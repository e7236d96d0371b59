/** Configurations in which what takes a long run to fail may do so in a short one. */

import { withFewerNodes } from "../../../core/plan/regions.ts";
import type { Plan } from "../../../core/plan.ts";
import { calmNetwork } from "./descend.ts";
import type { PlanSpace } from "./plan-space.ts";

/**
 * What takes long runs elsewhere may show in short ones here: with few operations, logs differ for longer; with slow
 * disks, more is lost or late.
 */
const SLOW = { nodes: 3, rate: 20, syncMs: 50 };
/** In a short run, few of many clients get to a second operation, and so to use what their first has left: a login, say. */
const FEW_CLIENTS = 3;
/** Seconds from one fault to the next, where the system does not say. */
const INTERVAL = 2;

/**
 * With the faults of the plan, with partitions besides, and with partitions alone; and once more with such limits that what
 * takes many operations elsewhere takes few; and with few clients.
 */
export function unfavourable(plan: Plan, space: PlanSpace): readonly Plan[] {
  const slow = slowed(plan);
  const narrow = narrowed(slow, space);
  if (plan.faults.length === 0 || !space.allows("partition")) return [slow, narrow, withFewClients(plan)];
  const others = plan.faults.filter((fault) => fault !== "partition");
  const partitioned = [[...others, "partition"], ["partition"]].map((faults) => ({ ...slow, faults }));
  return [slow, ...partitioned, narrow, withFewClients(plan)];
}

/** One fault in a cluster where nothing else happens. Defaults make for quick runs: there are many to search. */
export function calm(plan: Plan, space: PlanSpace): readonly Plan[] {
  if (plan.faults.length === 0) return [withFewClients(plan)];
  const { hints, tunables } = space;
  const usual = space.reset(
    plan,
    tunables.filter((name) => hints.variants?.includes(name) !== true),
  );
  const relevant = hints.faults?.(plan) ?? Object.fromEntries(plan.faults.map((fault) => [fault, INTERVAL]));
  const injected = Object.entries(relevant).map(([fault, interval]) => ({
    ...narrowed(slowed(usual), space),
    faults: [fault],
    faultInterval: Math.min(plan.faultInterval, interval),
    rate: SLOW.rate / 2,
  }));
  return [...injected, withFewClients(plan)];
}

/** On a good network: with such low limits, nodes might never catch up on a bad one, and for no other reason. */
function narrowed(plan: Plan, space: PlanSpace): Plan {
  const { least, eager } = space.hints;
  return space.withOptions(
    { ...plan, network: { ...space.defaults.network, window: 1 } },
    { ...least, ...eager },
  );
}

/** Few clients, and nothing wrong but slow disks. */
function withFewClients(plan: Plan): Plan {
  const concurrency = Math.min(plan.concurrency, FEW_CLIENTS);
  return { ...slowed(calmNetwork(plan) ?? plan), concurrency, faults: [] };
}

/** A short run would get only the beginning of a drawn schedule, with every seed, so it draws its own faults. */
function slowed(given: Plan): Plan {
  const { faultSchedule, ...unscheduled } = given;
  const plan = faultSchedule?.every(({ optional }) => optional) ? unscheduled : given;
  const { nodes, rate, syncMs } = SLOW;
  return {
    ...withFewerNodes(plan, nodes),
    rate: plan.rate === 0 ? rate : Math.min(plan.rate, rate),
    disk: { ...plan.disk, syncMs },
  };
}
