/** What a hunt decides about a store's dense runs: their faults, their operations, and the scale of their times. */
import { failoverOf } from "../../../cluster/services/admin/nodes.ts";
import { servicesOf } from "../../../cluster/services/services.ts";
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import type { Fault } from "../../../core/fault.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { lowerMedian } from "../../../core/statistics.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { isOutage } from "../../search/dense/outages.ts";
import { type DenseOptions, densePlan } from "../../search/dense/plan.ts";
import { isRequest } from "../../search/dense/requests.ts";
import type { Observation } from "../observation/observation.ts";
import type { Chooser } from "../space/draw.ts";
import type { Space, WorkloadChoice } from "../space/space.ts";

/** Until a failover has been measured, it is taken for this share of the declared time, which is an upper bound. */
const USUAL_RATIO = 0.75;
/** The estimate doubles after each run until outages have caused an election, but a store may never fail over. */
const MOST_DOUBLINGS = 2;
/** The estimate comes from so many of the latest runs. */
const RECENT = 25;
/** The bounds on the seconds of a failover. A real backend cannot inject and heal faults much faster. */
const FAILOVER = { least: 0.5, most: 75 };
/** A store has other timers than its election's, such as leases and grace periods. So some runs stretch all times. */
const STRETCHES = { values: [0.4, 1, 3, 10], weights: [1, 5, 1.5, 0.2] };
/** For how many outages the load of programs has room. Only the end of a run shows a stuck node, or checks every key. */
const OUTAGES = { values: [7, 12, 30], weights: [2, 2, 0.5] };
/** The longest of those loads waits until the hunt allows runs of so many seconds. */
const LONG_HUNT = 60;
/** The share of the runs that have each kind of outage. */
const CHANCES: { readonly [fault: string]: number } = { partition: 0.7, kill: 0.4, power: 0.3, pause: 0.35 };
const CHANCE_OF_OTHER_OUTAGE = 0.1;
/** A run has so many kinds of request on average, and so many kinds of fault if the user has listed only a few. */
const PER_RUN = { requests: 1.3, faults: 2 };
const FEW_FAULTS = 8;
/** Among more faults than this, the chances fall, since a store that has too many at once serves nothing. */
const CROWDED = 24;
/** Each fault is missing from some runs, since it may repair what another has broken. */
const MOST_CHANCE = 0.8;
/** A load of a given length lasts at least so many failovers, even if its outages are then too short for an election. */
const LEAST_FAILOVERS = 6;
/**
 * With these choices, the clients spend much of their time waiting for nodes that are away, or the network has few
 * messages in flight when a fault begins.
 */
const RARER: { readonly [label: string]: readonly unknown[] } = {
  concurrency: [3, 5],
  timeout: [5],
  loss: [0.01, 0.05],
  latency: [0.5, 1],
};

function isModel({ deterministic, system }: Space): boolean {
  return deterministic && simulatedBackend.runs(system);
}

export function weightInDenseRuns(space: Space, label: string, value: unknown): number {
  return !isModel(space) && RARER[label]?.includes(value) ? 1 / 3 : 1;
}

/** Whether the system stores data for built-in workloads or in replicas, unlike an application with its own operations. */
export function isStore({ system, workloads }: Space): boolean {
  const hasBuiltInClient = workloads.some(({ allowsForRollbacks: hasOwnClient }) => !hasOwnClient);
  const isCluster = (system.quorum ?? system.leads ?? system.logs?.events?.["become-leader"]) !== undefined;
  return system.services === undefined && (hasBuiltInClient || isCluster);
}

export function settingsAgainstDenseRuns({ fixed }: Space): string[] {
  return (["roundsPerBoot", "faultSchedule"] as const).filter((name) => fixed[name] !== undefined);
}

/** Whether the hunt may choose when faults start. An attached cluster may be in use, and is left more time to recover. */
export function isTimingOpen(space: Space): boolean {
  return settingsAgainstDenseRuns(space).length === 0 && space.place !== "attached";
}

/** The share of the dense runs that have this fault among `all`. Undefined for a fault that is drawn by its weight. */
export function chanceOf(fault: Fault, all: readonly Fault[]): number | undefined {
  const requests = all.filter((each) => isRequest(each) || each.name === "membership");
  const ofRequest = requests.includes(fault) ? PER_RUN.requests / requests.length : 0;
  const usual = isOutage(fault) ? (CHANCES[fault.name] ?? CHANCE_OF_OTHER_OUTAGE) : ofRequest;
  const least = all.length <= FEW_FAULTS ? PER_RUN.faults / all.length : 0;
  return Math.min(MOST_CHANCE, Math.max(usual * Math.min(1, CROWDED / all.length), least)) || undefined;
}

/** Learns the time of a failover over the declared time. That ratio also holds for a run that draws other timeouts. */
export class FailoverEstimate {
  #ratios: readonly number[] = [];
  #doublings = 0;
  #hasElected = false;
  readonly #space: Space;

  constructor(space: Space) {
    this.#space = space;
  }

  get isMeasured(): boolean {
    return this.#ratios.length > 0;
  }

  get ratio(): number {
    const guess = USUAL_RATIO * (1 << this.#doublings);
    // A light load with overlapping outages measures roughly, so the guess counts as one more measurement.
    return lowerMedian(
      this.#space.deterministic || !this.isMeasured ? [guess, ...this.#ratios] : this.#ratios,
    );
  }

  absorb(plan: PlanInput, { failoverSeconds, elections, hasInferredLeader }: Observation): void {
    const space = this.#space;
    const { leads, logs } = space.system;
    if (failoverSeconds)
      this.#ratios = [...this.#ratios, failoverSeconds / declaredFailover(space, plan)].slice(-RECENT);
    // A model need not show its elections.
    const hasLeader = !isModel(space) && (hasInferredLeader ?? leads ?? logs?.events?.["become-leader"]);
    this.#hasElected ||= Boolean(elections);
    if (
      hasLeader &&
      !this.#hasElected &&
      elections === 0 &&
      plan.faultSchedule?.some(({ target }) => target?.startsWith("leader"))
    )
      this.#doublings = Math.min(MOST_DOUBLINGS, this.#doublings + 1);
  }
}

/** The seconds within which the system says that it fails over, with the options of this plan. */
export function declaredFailover({ system }: Space, plan: PlanInput): number {
  return failoverOf(servicesOf(system, parsePlan(plan))) / SECOND;
}

export function expectedFailover(space: Space, plan: PlanInput, ratio: number): number {
  return Math.min(FAILOVER.most, Math.max(FAILOVER.least, ratio * declaredFailover(space, plan)));
}

/** Replaces the timing of a drawn plan. `load` stands in for what the user has not fixed. */
export function madeDense(
  space: Space,
  drawn: PlanInput,
  load: PlanInput,
  options: Omit<DenseOptions, "faults">,
): PlanInput {
  const { rate: _, duration: __, faultInterval: ___, maxOvertime: ____, ...plan } = drawn;
  const faults = (plan.faults ?? []).flatMap((name) => space.faults.filter((each) => each.name === name));
  return densePlan(
    { ...load, ...space.fixed, ...plan },
    { ...options, faults, isRealTime: !space.deterministic },
  );
}

export function drawDense(
  space: Space,
  drawn: PlanInput,
  { name, mixes = [] }: WorkloadChoice,
  failoverRatio: number,
  { pick, longest }: Chooser,
): PlanInput {
  const mix = pick(`${name}: mix`, [{}, ...mixes]);
  const plan = { ...drawn, workloadOptions: { ...drawn.workloadOptions, ...mix } } as PlanInput;
  // Nothing happens while a single node is away.
  const usual = plan.nodes === 1 ? FAILOVER.least : expectedFailover(space, plan, failoverRatio);
  const stretch = space.deterministic ? pick("stretch", STRETCHES.values, STRETCHES.weights) : 1;
  // A model's operations cost less than their checks, so it gets loads of every rate and length, and is checked once.
  const { rate, duration } = drawn;
  const load: PlanInput =
    isModel(space) || !space.deterministic ? { rate, duration, failFast: !isModel(space) } : {};
  const room = (space.fixed.duration ?? load.duration ?? Infinity) / LEAST_FAILOVERS;
  const weights = OUTAGES.weights.map((weight, i) => (i < 2 || longest >= LONG_HUNT ? weight : 0));
  // Even an idle store sends heartbeats, so a stretched run has few outages.
  const outages = stretch > 1 ? Math.min(...OUTAGES.values) : pick("outages", OUTAGES.values, weights);
  return madeDense(space, plan, load, { failover: Math.min(FAILOVER.most, room, stretch * usual), outages });
}
