/** Trials with one kind of fault, which outlasts a clock or a failover of the programs, or breaks their watches. */

import type { Fault } from "../../../core/fault.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { type Clocks, NO_WAIT } from "../../../core/search/waits.ts";
import { WeightedChooser } from "./chooser.ts";
import type { Draft } from "./draft.ts";
import { drawPlan } from "./draw.ts";
import { aimedAt, Failovers } from "./failovers.ts";
import { applies, type Space, whyRefused, withMembers } from "./space.ts";
import type { HuntTask, Observation } from "./trial.ts";

type Kind = keyof Clocks;

interface Outlasting {
  /** Seconds. */
  readonly wait: number;
  /** Undefined for an idle period. */
  readonly fault: string | undefined;
  /** Set for a trial of a failover. */
  readonly target?: string | undefined;
}

/** What may go wrong when each kind of clock runs out, the likeliest first. */
const FAULTS: { readonly [kind in Kind]: readonly (string | undefined)[] } = {
  watches: ["compact", "partition", "power"],
  retries: ["outage", "partition"],
  leases: ["partition", "pause", undefined, "outage"],
  timers: [undefined, "partition", "pause"],
};
/** One in so many trials is such a trial, if the hunt can afford one. */
export const PERIOD = 6;
/** The trials of each period that go to failovers, if the system has leaders. */
export const FAILOVER_TURNS: readonly number[] = [2, 4];
/** Beyond what ordinary trials in their place would cost, they may cost this share of those, and so many in advance. */
const CREDIT = { share: 1 / 5, advance: 2 };
/** Seconds. Outlasting a lease up to this long costs no more than an ordinary trial. */
const SHORT_LEASE = 40;
/** Seconds of load beside the fault's. */
const MARGIN = 6;
const BURSTS = { size: 3, inOutage: 8 };
/**
 * A later write repairs what a watch has missed. So each fault lasts to the end of a short round, after which the state
 * is checked.
 */
const WATCHED = { duration: 1.5, rate: 10, faultInterval: 1, faultDuration: 1.5 };
/** After a partition, a minority is broken once for each round. Four are enough to cut off each of three members. */
const ROUNDS: { readonly [fault: string]: number } = { compact: 20, partition: 4, power: 8 };

function isTimeFixed({ duration, faultDuration, maxFaultDuration, roundsPerBoot }: PlanInput): boolean {
  return (duration ?? faultDuration ?? maxFaultDuration ?? roundsPerBoot) !== undefined;
}

/** The rate in a system's defaults is meant for loads of the usual length. */
function mayStretch({ deterministic, system, fixed }: Space): boolean {
  return (
    deterministic &&
    system.services !== undefined &&
    !isTimeFixed(fixed) &&
    [undefined, system.defaults?.rate].includes(fixed.rate)
  );
}

/** Stretches a plan with at most one fault. */
function stretched(plan: PlanInput, wait: number, fixed: PlanInput): PlanInput {
  if (wait === NO_WAIT) {
    const roundsPerBoot = ROUNDS[plan.faults?.[0] ?? ""] ?? 1;
    // Under packet loss, no minority is left broken.
    return { ...plan, ...WATCHED, roundsPerBoot, network: { ...plan.network, loss: 0, ...fixed.network } };
  }
  const isIdle = plan.faults?.length === 0;
  // The gap between two bursts is at least half of the mean, and at most one and a half times it.
  const gap = isIdle ? 2 * wait : (wait + MARGIN) / BURSTS.inOutage;
  return {
    ...plan,
    duration: isIdle ? 1.5 * gap + 1 : wait + MARGIN,
    rate: Number((BURSTS.size / gap).toPrecision(3)),
    burstSize: BURSTS.size,
    ...(!isIdle && { faultDuration: wait, faultInterval: fixed.faultInterval ?? MARGIN / 2 }),
  };
}

/** Learns the clocks, and chooses which to outlast next. Costs are in events. */
export class Outlaster {
  readonly #seen: { readonly [kind in Kind]: Set<number> } = {
    watches: new Set(),
    retries: new Set(),
    leases: new Set(),
    timers: new Set(),
  };
  readonly #tried: Outlasting[] = [];
  /** Those that were drawn, whether or not they have ended. */
  readonly #begun: Outlasting[] = [];
  readonly #failovers = new Failovers();
  #eventsPerSecond = Infinity;
  readonly #ordinary = { trials: 0, cost: 0 };
  #spent = 0;

  /** `done` is set for one of its own trials. */
  absorb(
    { clocks, counts, hasFailedOver = false, hasInferredLeader = false }: Observation,
    cost: number,
    done: Outlasting | undefined,
  ): void {
    for (const kind of Object.keys(FAULTS) as Kind[])
      for (const wait of clocks?.[kind] ?? []) this.#seen[kind].add(wait);
    if (counts.virtualSeconds > 0)
      this.#eventsPerSecond = Math.min(this.#eventsPerSecond, counts.events / counts.virtualSeconds);
    this.#failovers.hasInferredLeader ||= hasInferredLeader;
    const ordinary = this.#ordinary;
    if (done === undefined) {
      ordinary.trials++;
      ordinary.cost += cost;
    } else {
      const { wait, fault = "", target } = done;
      if (target === undefined) this.#tried.push(done);
      else this.#failovers.absorb({ wait, fault, target }, hasFailedOver);
      this.#spent += Math.max(0, cost - ordinary.cost / Math.max(1, ordinary.trials));
    }
  }

  /**
   * The bugs of a program that watches, or registers in a store, lie mostly there. So its first trials outlast its
   * shortest lease, and give its watches each of their faults.
   */
  opening(space: Space): Outlasting | undefined {
    const { watches, leases } = this.#seen;
    const listsKeys = Object.values(space.system.services ?? {}).some(({ admin }) => admin?.keys);
    if ((watches.size === 0 && !listsKeys) || !mayStretch(space)) return undefined;
    const has = (name: string | undefined): boolean => space.faults.some((fault) => fault.name === name);
    const lease = { wait: Math.min(...leases), fault: ["outage", "partition"].find(has) };
    return [
      ...(lease.wait <= SHORT_LEASE ? [lease] : []),
      ...(watches.size > 0 ? FAULTS.watches : []).map((fault) => ({ wait: NO_WAIT, fault })),
    ].find(
      ({ wait, fault }) =>
        has(fault) &&
        ![...this.#tried, ...this.#begun].some((each) => each.wait === wait && each.fault === fault),
    );
  }

  /** Undefined if no clock is known, none can be afforded, or the user has fixed the time of the trials. */
  draw(
    space: Space,
    seed: number,
    recalled: Draft | undefined,
    random: Random,
    isFailoversTurn = false,
  ): Pick<HuntTask, "plan" | "draft"> | undefined {
    const isOfFailover = recalled
      ? recalled.target !== undefined
      : isFailoversTurn && this.opening(space) === undefined;
    if (isOfFailover ? isTimeFixed(space.fixed) : !mayStretch(space)) return undefined;
    const workload =
      space.workloads.find(({ name }) => name === recalled?.workload) ?? random.pick(space.workloads);
    const named = (name: string | undefined): Fault[] =>
      space.faults.filter((fault) => fault.name === name && applies(space, fault, workload.name));
    const mayIdle = !space.namedFaults || space.faults.length === 0;
    const choose = (): Outlasting | undefined =>
      isOfFailover
        ? this.#failovers.next(space, (each) => named(each.fault).length > 0 && this.#affords(each, false))
        : (this.opening(space) ??
          this.next((name) => (name === undefined ? mayIdle : named(name).length > 0)));
    const { wait, fault, target } = recalled
      ? { wait: recalled.outlasts, fault: recalled.faults[0], target: recalled.target }
      : (choose() ?? {});
    if (wait === undefined) return undefined;
    if (target === undefined) this.#begun.push({ wait, fault });
    const chooser = new WeightedChooser(
      { faults: named(fault), faultWeight: () => 1, choiceWeight: () => 1, calm: false, longest: 0 },
      random,
      recalled && { draft: recalled, change: 0 },
    );
    // A watch on a member that is cut off needs several members.
    const sized = withMembers(space, wait === NO_WAIT && fault === "partition" ? Math.max : Math.min);
    const drawn = drawPlan(sized, workload, seed, chooser);
    const plan =
      target === undefined
        ? stretched(drawn, wait, space.fixed)
        : aimedAt(drawn, { wait, target }, MARGIN, space.fixed);
    const draft = {
      seed,
      workload: workload.name,
      faults: plan.faults ?? [],
      choices: chooser.choices,
      outlasts: wait,
      ...(target !== undefined && { target }),
    };
    return whyRefused(space, plan) === undefined ? { plan, draft } : undefined;
  }

  /** The longest of the waits that have had the fewest trials, among those that the hunt can afford. */
  next(isAllowed: (fault: string | undefined) => boolean): Outlasting | undefined {
    const candidates = (Object.keys(FAULTS) as Kind[]).flatMap((kind) =>
      [...this.#seen[kind]].flatMap((wait) =>
        FAULTS[kind].filter(isAllowed).map((fault) => ({ wait, fault })),
      ),
    );
    const trialsOf = ({ wait }: Outlasting) => this.#tried.filter((each) => each.wait === wait);
    const repeats = (each: Outlasting) => trialsOf(each).filter(({ fault }) => fault === each.fault).length;
    return candidates
      .filter((each) => this.#affords(each, trialsOf(each).length > 0))
      .sort(
        (a, b) => trialsOf(a).length - trialsOf(b).length || b.wait - a.wait || repeats(a) - repeats(b),
      )[0];
  }

  /** A repeated wait leaves half of the credit, so that the turn of a longer one comes. */
  #affords({ wait, fault }: Outlasting, isRepeated: boolean): boolean {
    const { trials, cost } = this.#ordinary;
    const mean = cost / trials;
    const extra = (fault === undefined ? 3 : 1) * wait * this.#eventsPerSecond - mean;
    const credit = CREDIT.share * cost + CREDIT.advance * mean;
    return extra <= 0 || this.#spent + extra <= (isRepeated ? credit / 2 : credit);
  }
}
