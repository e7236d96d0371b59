/** Trials with one kind of fault, which outlasts a clock or a failover of the programs, or breaks their watches. */

import { type ClockKind, NO_WAIT } from "../../../../core/cluster/waits.ts";
import type { Fault } from "../../../../core/fault.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { WATCH_OUTAGE } from "../../../../nemesis/dependency/watch-outage.ts";
import { namesLeaders } from "../../../../nemesis/network/partition.ts";
import { zonedIn } from "../../../../nemesis/network/zone.ts";
import { ZONE } from "../../../../nemesis/targets.ts";
import { faultsInTurn } from "../../../run/fault-schedule.ts";
import { resolveAll } from "../../../run/resolve.ts";
import type { Observation } from "../../observation/observation.ts";
import { drawPlan } from "../../space/draw.ts";
import { applies, type Space, whyRefused, withMembers } from "../../space/space.ts";
import { WeightedChooser } from "../chooser.ts";
import { type Draft, SEEDS } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import type { Trial, Turn } from "./strategy.ts";

export interface Outlasting {
  /** Seconds. */
  readonly wait: number;
  /** Undefined for an idle period. */
  readonly fault: string | undefined;
  /** Set for a trial of a failover. */
  readonly target?: string | undefined;
}

/** Whether the hunt has this fault for the trial's workload, or may leave a trial idle. */
export type IsAllowed = (fault: string | undefined) => boolean;

/** Beyond their share of the work, such trials get that of so many ordinary ones in advance. */
const ADVANCE = 2;
/** Seconds of load beside the fault's. */
const MARGIN = 6;
const BURSTS = { size: 3, inOutage: 8 };
/** A leader that is cut off may take writes for only a second. */
const FAILOVER = { rate: 10, mostOperations: 400 };
/** A later write repairs what a watch has missed. So each fault lasts to the end of a short round, and its check. */
const WATCHED = { duration: 1.5, rate: 10, faultInterval: 1, faultDuration: 1.5 };
/** After a partition, a minority is broken once for each round. Four are enough to cut off each of three members. */
const ROUNDS: { readonly [fault: string]: number } = {
  compact: 20,
  partition: 4,
  power: 8,
  [WATCH_OUTAGE]: 8,
};

const waits = (): Set<number> => new Set();

/** What the strategies that wait know: the clocks, those that were outlasted, and what waiting costs, in events. */
export class Outlaster {
  readonly clocks = { watches: waits(), retries: waits(), leases: waits(), timers: waits() };
  hasLongerClocks = false;
  readonly tried: Outlasting[] = [];
  /** Next to nothing, unless the programs poll. */
  eventsPerSecond = Infinity;
  #ordinary = { trials: 0, cost: 0 };
  /** What such trials have cost beyond ordinary ones in their place. */
  #spent = 0;

  absorb({ outlasts: wait, faults, target }: Draft, { clocks, counts }: Observation, cost: number): void {
    for (const [kind, known] of Object.entries(this.clocks))
      for (const each of clocks?.[kind as ClockKind] ?? []) known.add(each);
    this.hasLongerClocks ||= clocks?.hasLonger === true;
    if (counts.virtualSeconds > 0)
      this.eventsPerSecond = Math.min(this.eventsPerSecond, counts.events / counts.virtualSeconds);
    const ordinary = this.#ordinary;
    if (wait === undefined) this.#ordinary = { trials: ordinary.trials + 1, cost: ordinary.cost + cost };
    // The trials of zones have their own share, so they delay no others.
    else if (target !== ZONE) this.#spent += Math.max(0, cost - ordinary.cost / Math.max(1, ordinary.trials));
    if (wait !== undefined && target === undefined) this.tried.push({ wait, fault: faults[0] });
  }

  /** A repeated wait leaves half of the credit, so that the turn of a longer one comes. */
  affords({ wait, fault }: Outlasting, work: number, isRepeated = false): boolean {
    const { trials, cost } = this.#ordinary;
    const mean = cost / trials;
    const extra = (fault === undefined ? 3 : 1) * wait * this.eventsPerSecond - mean;
    return extra <= 0 || this.#spent + extra <= (work * cost + ADVANCE * mean) / (isRepeated ? 2 : 1);
  }
}

const TIME_SETTINGS = ["duration", "faultDuration", "maxFaultDuration", "roundsPerBoot"] as const;

/** The settings with which the user has fixed the time of trials. The rate in a system's defaults is meant for usual loads. */
export function settingsAgainstWaits({ system, fixed }: Space, what: "clock" | "failover"): string[] {
  const hasRate = what === "clock" && ![undefined, system.defaults?.rate].includes(fixed.rate);
  return [...TIME_SETTINGS.filter((name) => fixed[name] !== undefined), ...(hasRate ? ["rate"] : [])];
}

export function mayOutlast(space: Space, what: "clock" | "failover"): boolean {
  const { deterministic, system } = space;
  const applies = deterministic && (what === "failover" || system.services !== undefined);
  return applies && settingsAgainstWaits(space, what).length === 0;
}

export function outlastingFaults({ faults, faultsOfWatches = [] }: Space): Fault[] {
  return [...faults, ...faultsOfWatches];
}

/** Undefined if nothing is chosen, or its plan cannot be run. */
export function drawOutlasting(
  { space, seed: huntSeed }: Hunter,
  turn: Turn,
  choose: (isAllowed: IsAllowed) => Outlasting | undefined,
  recalled?: Draft,
): Trial | undefined {
  const random = seededRandom(huntSeed).fork("outlasting").fork(turn.number);
  const seed = recalled?.seed ?? random.below(SEEDS);
  const workload =
    space.workloads.find(({ name }) => name === recalled?.workload) ?? random.pick(space.workloads);
  const named = (name: string | undefined): Fault[] =>
    outlastingFaults(space).filter((fault) => fault.name === name && applies(space, fault, workload.name));
  const mayIdle = !space.namedFaults || space.faults.length === 0;
  const { wait, fault, target } =
    choose((name) => (name === undefined ? mayIdle : named(name).length > 0)) ?? {};
  if (wait === undefined || !mayOutlast(space, target === undefined ? "clock" : "failover")) return undefined;
  const chooser = new WeightedChooser(
    { faults: named(fault), faultWeight: () => 1, choiceWeight: () => 1, calm: false, longest: 0 },
    random,
    recalled && { draft: recalled, change: 0 },
  );
  // A zone needs several members, and so does a watch on a member that is cut off.
  const needsMembers = target === ZONE || (wait === NO_WAIT && fault === "partition");
  const sized = withMembers(space, needsMembers ? Math.max : Math.min);
  const drawn = drawPlan(sized, workload, seed, chooser);
  const timed = target === ZONE ? zonesInTurn(space, drawn, wait) : timing(drawn, wait, target, space.fixed);
  if (timed === undefined) return undefined;
  const plan = { ...drawn, ...timed };
  const draft = { seed, workload: workload.name, faults: plan.faults ?? [], choices: chooser.choices };
  if (whyRefused(space, plan) !== undefined) return undefined;
  return { plan, draft: { ...draft, outlasts: wait, ...(target !== undefined && { target }) } };
}

function rateOfFailover(duration: number, fixed: PlanInput): number {
  return fixed.rate ?? Math.min(FAILOVER.rate, Math.ceil(FAILOVER.mostOperations / duration));
}

/**
 * Cuts off the zone of every caller in turn, since nothing may show which replica is active. Undefined if the plan has no
 * zones.
 */
function zonesInTurn(space: Space, plan: PlanInput, wait: number): PlanInput | undefined {
  if (whyRefused(space, plan) !== undefined) return undefined;
  const { callers } = zonedIn(resolveAll(plan, space.registry).faultTable().services);
  const zones = callers.flatMap(({ nodes }) => nodes.map((node) => `${node}:${ZONE}`));
  if (zones.length === 0) return undefined;
  const timed = faultsInTurn("partition", zones, wait, MARGIN);
  return { ...timed, rate: rateOfFailover(timed.duration, space.fixed) };
}

/** What changes in a plan with at most one fault. */
function timing(plan: PlanInput, wait: number, target: string | undefined, fixed: PlanInput): PlanInput {
  const [duration, faultInterval] = [wait + MARGIN, fixed.faultInterval ?? MARGIN / 2];
  if (target !== undefined) {
    const rate = rateOfFailover(duration, fixed);
    return { target, duration, rate, faultInterval, ...(namesLeaders(target) && { faultDuration: wait }) };
  }
  if (wait === NO_WAIT) {
    const roundsPerBoot = ROUNDS[plan.faults?.[0] ?? ""] ?? 1;
    // Under packet loss, no minority is left broken.
    return { ...WATCHED, roundsPerBoot, network: { ...plan.network, loss: 0, ...fixed.network } };
  }
  const isIdle = plan.faults?.length === 0;
  // The gap between two bursts is at least half of the mean, and at most one and a half times it.
  const gap = isIdle ? 2 * wait : duration / BURSTS.inOutage;
  const bursts = { rate: Number((BURSTS.size / gap).toPrecision(3)), burstSize: BURSTS.size };
  if (isIdle) return { ...bursts, duration: 1.5 * gap + 1 };
  return { ...bursts, duration, faultDuration: wait, faultInterval };
}
