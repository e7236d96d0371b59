/** Builds a plan from choices. The `Chooser` decides how they are made. */

import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import type { Fault } from "../../../core/fault.ts";
import { settingsOf } from "../../../core/plan/hints.ts";
import { withReplicas } from "../../../core/plan/services.ts";
import { NetworkOptions, type PlanInput } from "../../../core/plan.ts";
import { MALFUNCTIONS } from "../../../core/result/error-kinds.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { sumOf } from "../../../core/statistics.ts";
import {
  drawNetwork,
  drawOptions,
  drawTimeout,
  fittingSync,
  timeoutForRegions,
} from "../../../systems/swarm.ts";
import { builtins } from "../../registry.ts";
import type { Space, WorkloadChoice } from "./space.ts";
import { drawClock, slowed } from "./time.ts";

export interface Chooser {
  /** One of `values`. They are equally likely, unless `weights` say otherwise. */
  pick<Value>(label: string, values: readonly Value[], weights?: readonly number[]): Value;
  faults(nodes: number): readonly Fault[];
  /** Seconds of load that a new plan may have at most; the shortest are always allowed. */
  readonly longest: number;
  /** The seconds of timers and leases that a trial may outlast. */
  readonly waits?: readonly number[] | undefined;
}

interface Weighted {
  readonly values: readonly number[];
  readonly weights: readonly number[];
}

/** What the load of a trial is drawn from. */
interface Load {
  /** The durations in seconds. All the longer ones together get about a third of the time. */
  readonly durations: Weighted;
  /** Seconds that even the first trials may last. */
  readonly short: number;
  /** Operations a second. */
  readonly rates: Weighted;
  /** A long run is for what takes time, such as a timer of minutes. */
  readonly mostOperations: number;
  /** Seconds from one fault to the next. */
  readonly intervals: readonly number[];
  /** The limit on faults in one run; left out if a fault costs nothing. */
  readonly mostFaults?: number;
}

const SIMULATED: Load = {
  durations: { values: [5, 10, 20, 40, 100, 400, 1_500], weights: [1, 2, 1.5, 0.4, 0.08, 0.015, 0.003] },
  short: 10,
  rates: { values: [1, 3, 10, 20, 50, 100, 300, 1_000], weights: [0.7, 1, 1.5, 2.5, 2.5, 1, 0.5, 0.3] },
  mostOperations: 10_000,
  intervals: [0.5, 1, 1, 2, 2, 4, 8],
};
/** An operation of a guest costs ten times one of a simulated store, and it is faults that find most bugs. */
const GUESTS: Load = {
  durations: { values: [5, 10, 20, 40, 100, 400], weights: [1, 2, 1.5, 0.4, 0.08, 0.01] },
  short: 10,
  rates: { values: [1, 3, 10, 20, 50, 300], weights: [0.7, 1.5, 2.5, 2, 0.7, 0.5] },
  mostOperations: 500,
  intervals: [0.5, 0.5, 1, 1, 2, 4],
};
/**
 * An operation of a service costs a hundred times one of a simulated store, and its timeouts are tens of seconds. A
 * restart loads all its packages again, and repairs what an earlier fault has left stuck.
 */
const SIMULATED_SERVICES: Load = {
  durations: { values: [5, 10, 20, 40, 100, 400], weights: [1, 1.5, 1.5, 0.8, 0.1, 0.01] },
  short: 40,
  rates: { values: [1, 3, 10, 20, 50, 300], weights: [0.7, 2, 2.5, 1.5, 0.7, 0.5] },
  mostOperations: 200,
  intervals: [0.5, 1, 1, 2, 2, 4, 8],
  mostFaults: 10,
};
const REAL: Load = {
  durations: { values: [8, 15, 30, 90], weights: [1, 1, 0.3, 0.04] },
  short: 10,
  rates: { values: [30, 100, 300, 500], weights: [1, 2, 1, 1] },
  mostOperations: 10_000,
  intervals: [1, 2, 3, 5],
};

/** A request without a response for this long hangs, unless the user sets a timeout. */
const HANG_SECONDS = 5;
/** The simulated network now and then delays a message by dozens of latencies, which is no hang of the system. */
const LATENCIES_OF_HANG = 400;

export function loadOf({ deterministic, system }: Space): Load {
  if (!deterministic) return REAL;
  if (system.services !== undefined) return SIMULATED_SERVICES;
  return simulatedBackend.runs(system) ? SIMULATED : GUESTS;
}

export function drawPlan(space: Space, workload: WorkloadChoice, seed: number, chooser: Chooser): PlanInput {
  const { system, deterministic } = space;
  const { pick } = chooser;
  const fixed = Object.entries(space.replicas ?? {}).reduce(
    (plan, [service, sizes]) => withReplicas(plan, service, pick(`replicas of ${service}`, sizes)),
    space.fixed,
  );
  const nodes = (fixed.services && fixed.nodes) ?? pick("nodes", sizesFor(space, workload));
  const faults = chooser.faults(nodes).map(({ name }) => name);
  const { rates, mostOperations, intervals, mostFaults = Number.POSITIVE_INFINITY } = loadOf(space);
  const rate = fixed.rate ?? pick("rate", rates.values, rates.weights);
  const stretch = deterministic ? stretchAt(rate) : 1;
  const duration = fixed.duration ?? stretch * drawDuration(space, chooser);
  const calm = { latencyMs: 0, loss: 0, duplicate: 0 };
  const network = deterministic ? drawNetwork(pick, fixed, system) : calm;
  const options = Object.entries(workload.options)
    .filter(([name, values]) => values.length > 0 && !(name in workload.fixed))
    .map(([name, values]) => [name, pick(`${workload.name}.${name}`, values)]);
  const interval = stretch * pick("fault-interval", [...intervals, system.defaults?.faultInterval ?? 2]);
  const plan: PlanInput = {
    concurrency: pick("concurrency", [3, 5, 10, 10, 20]),
    rate: Math.min(rate, Math.ceil(mostOperations / duration)),
    faultInterval: Math.min(Math.max(interval, duration / mostFaults), duration / Math.max(2, faults.length)),
    timeout:
      (deterministic ? drawTimeout(pick, network, fixed) : pick("timeout", [1, 2, 5])) +
      timeoutForRegions(fixed),
    // A fault that misses in one trial gets its turn in another, and a longer trial would only delay that.
    maxOvertime: 0,
    ...fixed,
    seed,
    nodes,
    duration,
    faults,
    workload: workload.name,
    workloadOptions: { ...Object.fromEntries(options), ...workload.fixed },
    ...(deterministic && {
      network: { ...network, codec: pick("codec", [false, true], [9, 1]), ...fixed.network },
      disk: { syncMs: fittingSync(pick("sync", [0.2, 1, 1, 10, 30]), fixed, system), ...fixed.disk },
    }),
  };
  const given = settingsOf(fixed, system.name);
  const drawn = drawOptions(system.swarm ?? {}, {
    pick: (label, values) => pick(`${system.name}: ${label}`, values),
    given,
    faults,
    network: NetworkOptions.parse(plan.network ?? {}),
    input: plan,
  });
  const isBuiltIn = builtins.systems.some(({ name }) => name === system.name);
  const hasPrograms = deterministic && !simulatedBackend.runs(system);
  const timed = hasPrograms ? { ...slowed(plan, chooser, fixed), ...drawClock(chooser, space) } : plan;
  return { ...(isBuiltIn ? plan : failingOnErrors(timed, fixed)), [system.name]: { ...drawn, ...given } };
}

function sizesFor({ nodes, registry }: Space, { name }: WorkloadChoice): readonly number[] {
  const least = registry.workloads.find((each) => each.name === name)?.swarm?.leastNodes ?? 1;
  const sizes = nodes.filter((size) => size >= least);
  return sizes.length > 0 ? sizes : nodes;
}

/**
 * Makes findings of the errors before the first fault. Packet loss is a fault too, and a response that misses a drawn
 * short timeout is no hang, so a trial without faults has neither.
 */
function failingOnErrors(drawn: PlanInput, fixed: PlanInput): PlanInput {
  const timeout = fixed.timeout ?? HANG_SECONDS + timeoutForRegions(fixed);
  const network = drawn.network && { network: { ...drawn.network, loss: 0, ...fixed.network } };
  const plan = drawn.faults?.length === 0 ? { ...drawn, timeout, ...network } : drawn;
  const kinds = fixed.failOn ?? MALFUNCTIONS;
  if (plan.network?.loss) return fixed.failOn === undefined ? plan : { ...plan, failOn: [] };
  const isQuick = (plan.network?.latencyMs ?? 0) * LATENCIES_OF_HANG <= timeout * 1_000;
  const showsHangs = plan.timeout === timeout && isQuick;
  return { ...plan, failOn: kinds.filter((kind) => kind !== "timeout" || showsHangs) };
}

/**
 * Sparse traffic shows failures of progress that the next request would repair, and needs more time. A burst makes
 * requests overlap, and needs less.
 */
function stretchAt(rate: number): number {
  if (rate === 0 || rate >= 1_000) return 0.25;
  if (rate >= 300) return 0.5;
  return rate < 5 ? 3 : 1;
}

function drawDuration(space: Space, { pick, longest }: Chooser): number {
  const { deterministic, system } = space;
  const { values: seconds, weights } = loadOf(space).durations;
  // A real system knows best how long it takes to fail over.
  const usual = deterministic ? undefined : system.defaults?.duration;
  const values = usual === undefined ? seconds : [usual / 2, usual, 2 * usual, 6 * usual];
  const allowed = weights.map((weight, i) => (i === 0 || (values[i] as number) <= longest ? weight : 0));
  return pick("duration", values, allowed);
}

/** Picks by the seed alone, and gives these faults. */
export function plainChooser(seed: number, faults: readonly Fault[]): Chooser {
  const random = seededRandom(seed);
  return { pick: (label, values) => random.fork(label).pick(values), faults: () => faults, longest: 0 };
}

/** Undefined if no item has any weight. */
export function pickWeighted<Item>(
  random: Random,
  items: readonly Item[],
  weightOf: (item: Item) => number,
): Item | undefined {
  const weights = items.map(weightOf);
  let left = random.next() * sumOf(weights);
  return items.find((_, i) => {
    left -= weights[i] as number;
    return left < 0;
  });
}
