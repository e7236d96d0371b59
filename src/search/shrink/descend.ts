/**
 * Descends from a failing plan to simpler ones that fail in the same way with some seed. Thinning out the schedule
 * of one run does not get far: without one fault the next election ends differently, and everything after it. In a
 * simpler configuration a search finds runs that are small to begin with.
 */

import { withFewerNodes } from "../../../core/plan/regions.ts";
import type { Plan } from "../../../core/plan.ts";
import type { PlanSpace } from "./plan-space.ts";

/** Runs a plan; true if it fails in the way wanted. False also if it cannot be run at all. */
export type Fails = (plan: Plan) => Promise<boolean>;

/** A simpler plan, or undefined if the plan is as simple already in this respect. */
export type Move = (plan: Plan) => Plan | undefined;

const SECONDS = [2, 5, 10, 20] as const;
const CLIENTS = [2, 3, 5] as const;
/** Operations per second. */
const RATES = [5, 20] as const;
/**
 * Seeds tried for each move: `patience` times as many as the last success took, and the more the shorter the runs become,
 * within limits. Other faults and fewer nodes get more, since no later stage makes up for them.
 */
const SEEDS = { patience: 4, ofCluster: { least: 15, most: 200 }, ofSettings: { least: 4, most: 16 } };

/** What needs no explanation, the simplest first. */
const FAMILIAR: readonly string[][] = [[], ["kill"], ["partition"]];

/** Familiar faults in the place of those that happened to be drawn. */
function familiar(rank: number): Move {
  return (plan) =>
    FAMILIAR.slice(0, rank + 1).some((faults) => faults.join() === plan.faults.join())
      ? undefined
      : { ...plan, faults: FAMILIAR[rank] as string[] };
}

function withoutFault(fault: string): Move {
  return (plan) =>
    plan.faults.length > 1 && plan.faults.includes(fault)
      ? { ...plan, faults: plan.faults.filter((other) => other !== fault) }
      : undefined;
}

const nodes: Move = (plan) => {
  const smaller = withFewerNodes(plan, 3);
  return smaller === plan ? undefined : smaller;
};
/** Refused for as long as a fault or the target needs the regions. */
const withoutRegions: Move = ({ regions, ...plan }) => (regions === undefined ? undefined : plan);
export const calmNetwork: Move = (plan) => {
  const { latencyMs, loss, duplicate, codec } = plan.network;
  if (latencyMs === 1 && loss === 0 && duplicate === 0 && !codec) return undefined;
  return { ...plan, network: { ...plan.network, latencyMs: 1, loss: 0, duplicate: 0, codec: false } };
};
/** Where messages pass as they are, it is known which entry of the log a request became. */
const plainMessages: Move = (plan) =>
  plan.network.codec ? { ...plan, network: { ...plan.network, codec: false } } : undefined;
const oneKey: Move = (plan) =>
  plan.workloadOptions.keys === 1
    ? undefined
    : { ...plan, workloadOptions: { ...plan.workloadOptions, keys: 1 } };
const quickClients: Move = (plan) =>
  plan.timeout > 1 && !plan.failOn?.includes("timeout") ? { ...plan, timeout: 1 } : undefined;

function clients(count: number): Move {
  return (plan) => (plan.concurrency > count ? { ...plan, concurrency: count } : undefined);
}

function slower(rate: number): Move {
  return (plan) => (plan.rate === 0 || plan.rate > rate ? { ...plan, rate } : undefined);
}

function shorter(duration: number): Move {
  return (plan) =>
    plan.duration > duration
      ? { ...plan, duration, faultInterval: Math.min(plan.faultInterval, duration / 2) }
      : undefined;
}

function reset(space: PlanSpace, names: readonly string[], group?: string): Move {
  return (plan) =>
    space.changed(plan, names, group).length > 0 ? space.reset(plan, names, group) : undefined;
}

/** An option that matters, or it would have its default by now, at the value that needs fewest operations. */
function least(space: PlanSpace, name: string, value: unknown): Move {
  return (plan) =>
    space.changed(plan, [name]).length === 0 || space.options(plan)[name] === value
      ? undefined
      : space.withOptions(plan, { [name]: value });
}

/** With such low limits, nodes might never catch up on a bad network, and for no other reason. */
function onCalmNetwork(move: Move): Move {
  return (plan) => (calmNetwork(plan) === undefined ? move(plan) : undefined);
}

/** Less time, the shortest first. */
export const shortenings: readonly Move[] = SECONDS.map(shorter);

/** What can be made simpler of a plan, from the large to the small; `stuck` if what fails is that nothing goes on. */
export function simplifications(plan: Plan, stuck: boolean, space: PlanSpace): readonly Move[] {
  const shortLogs = Object.entries(space.hints.least ?? {}).map(([name, value]) => least(space, name, value));
  return [
    nodes,
    // A bad network can do the work of faults, but unlike them it cannot be taken out bit by bit.
    calmNetwork,
    ...FAMILIAR.flatMap((faults, rank) =>
      faults.every((fault) => space.allows(fault)) ? familiar(rank) : [],
    ),
    ...plan.faults.map(withoutFault),
    withoutRegions,
    ...shortenings,
    reset(space, space.tunables),
    ...space.tunables.map((name) => reset(space, [name])),
    calmNetwork,
    plainMessages,
    reset(space, ["syncMs"], "disk"),
    ...(stuck ? shortLogs.map(onCalmNetwork) : shortLogs),
    oneKey,
    quickClients,
    ...CLIENTS.map(clients),
    ...shortenings,
    // What took many nodes in long runs may not in short ones.
    nodes,
    ...RATES.map(slower),
  ];
}

/**
 * The plan that is left when each simplification was tried with many seeds, and those that still failed were kept;
 * `plan` itself if none did. `plan` must fail; `stuck` says that it does so by not making progress.
 */
export async function descend(plan: Plan, stuck: boolean, space: PlanSpace, fails: Fails): Promise<Plan> {
  let current = plan;
  let took = 1;
  for (const move of simplifications(plan, stuck, space)) {
    const simpler = move(current);
    if (simpler === undefined) continue;
    const likely = SEEDS.patience * took * (current.duration / simpler.duration);
    const isOfCluster = simpler.faults !== current.faults || simpler.nodes !== current.nodes;
    const { least, most } =
      isOfCluster || simpler.duration < current.duration ? SEEDS.ofCluster : SEEDS.ofSettings;
    const tries = Math.min(most, Math.max(least, likely));
    for (let i = 0; i < tries; i++) {
      const candidate = { ...simpler, seed: current.seed + i };
      if (!(await fails(candidate))) continue;
      current = candidate;
      took = i + 1;
      break;
    }
  }
  return current;
}
