/** The load of each round of a run: the workload's operations at the plan's rate, and the schedules of its faults. */

import { type Fault, type FaultOptions, isPowerLoss } from "../fault.ts";
import { any } from "../generator/combinators.ts";
import type { Context, OpGenerator, Step } from "../generator/generator.ts";
import { clients, nemesis } from "../generator/threads.ts";
import { stagger } from "../generator/timing.ts";
import { Wrapper } from "../generator/wrappers.ts";
import type { Nanos, Signature } from "../history/op.ts";
import type { Stage } from "../place.ts";
import { isProbed } from "../plan/measured.ts";
import { servicesFor } from "../plan/services.ts";
import type { Plan } from "../plan.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import type { Player } from "../script/player.ts";
import type { OptionsOf } from "../script/scene.ts";
import type { Workload } from "../workload.ts";
import { ArrivalQueues, type Arrivals, isOpenLoop } from "./arrivals.ts";
import { Overtime, overtimeForFaults, overtimeForOutages, type Progress } from "./stages/overtime.ts";

/** In a plan with `roundsPerBoot` the faults take turns, so many in each. */
export const FAULTS_PER_ROUND = 2;

/** Why the plan cannot have a second round; undefined if it can. */
export function whyOneRound(plan: Plan, workload: Workload<Signature, never>): string | undefined {
  if (isProbed(plan)) return "the probes that measure availability end before the first recovery";
  return whyFinalIsLast(workload);
}

/** Why no operation can follow the workload's final reads; undefined if one can. */
export function whyFinalIsLast({
  name,
  quiet,
  final,
  isResumable,
}: Workload<Signature, never>): string | undefined {
  if ((quiet ?? final) === undefined || isResumable) return undefined;
  return `workload ${name} cannot go on after its final reads`;
}

export class Load {
  readonly #plan: Plan;
  readonly #faults: readonly Fault[];
  readonly #stage: Stage<unknown>;
  /** A round continues the workload's generator, so that unique values stay unique. */
  #operations: OpGenerator;
  readonly #playerOf: (optionsOf: OptionsOf) => Player;
  readonly #isStalled: (() => boolean) | undefined;
  /** By round. A round that begins again replaces its first attempt. */
  readonly #queues: ArrivalQueues[] = [];

  /** A load that `isStalled` ends at once, and can begin again. */
  constructor(
    plan: Plan,
    operations: OpGenerator,
    faults: readonly Fault[],
    stage: Stage<unknown>,
    playerOf: (optionsOf: OptionsOf) => Player,
    isStalled?: () => boolean,
  ) {
    this.#playerOf = playerOf;
    this.#isStalled = isStalled;
    this.#plan = plan;
    this.#operations = operations;
    this.#faults = faults;
    this.#stage = stage;
  }

  /** For each round of an open-loop load, what became of its requests. */
  get arrivals(): readonly Arrivals[] {
    return this.#queues.map(({ arrivals }) => arrivals);
  }

  /** Rounds count from 0, and none depends on how many follow it. */
  of(round: number, from: Nanos, progress: Progress): OpGenerator {
    const whole = this.#whole(round, from, progress);
    return this.#isStalled ? new Unless(whole, this.#isStalled, null) : whole;
  }

  /** The plan's script, and the workload's operations while that asks for them. */
  scripted(from: Nanos): OpGenerator {
    const plan = this.#plan;
    const player = this.player(from);
    player.playScript(plan);
    if (!plan.scriptSteps?.some(({ load }) => load)) return player.feed;
    return any(player.feed, new WhileLoading(clients(paced(this.#operations, plan)), player, null));
  }

  /** A player that has no steps yet. */
  player(from: Nanos): Player {
    return this.#playerOf(this.#optionsOf(this.#faults, 0, from));
  }

  #optionsOf(faults: readonly Fault[], round: number, from: Nanos): OptionsOf {
    const plan = this.#plan;
    const { cluster, runtime } = this.#stage;
    const duration = Math.round(plan.duration * SECOND);
    return (fault): FaultOptions => ({
      nodes: cluster.nodes,
      services: servicesFor(fault.needs, cluster.services),
      regions: cluster.can.regions?.names,
      // The interval grows with the number of fault kinds, so that the overall rate is that of the plan.
      interval: Math.round(plan.faultInterval * Math.max(1, faults.length) * SECOND),
      span: Math.round((plan.faultInterval / 2) * SECOND),
      ...(plan.faultDuration !== undefined && { leastSpan: Math.round(plan.faultDuration * SECOND) }),
      ...(plan.maxFaultDuration !== undefined && { mostSpan: Math.round(plan.maxFaultDuration * SECOND) }),
      load: { from, until: from + duration, round, hasOvertime: overtimeForFaults(plan) > 0 },
      random: runtime.random.fork(round === 0 ? fault.name : `${fault.name} ${round}`),
      hasSystemCalls: cluster.can.systemCalls !== undefined,
      allowsPowerLoss: faults.some(isPowerLoss),
      ...(plan.target === undefined ? {} : { target: plan.target }),
    });
  }

  #whole(round: number, from: Nanos, progress: Progress): OpGenerator {
    const plan = this.#plan;
    const duration = Math.round(plan.duration * SECOND);
    const random = this.#faults.filter(
      ({ name }) => !plan.faultSchedule?.some(({ fault }) => fault === name),
    );
    const faults = plan.roundsPerBoot === undefined ? random : inTurn(random, round);
    const optionsOf = this.#optionsOf(faults, round, from);
    const overtime = new Overtime(plan, from + duration, faults, progress);
    const schedules = faults.map((fault) => overtime.restrict(fault.schedule(optionsOf(fault)), fault));
    const operations =
      (plan.roundsPerBoot ?? this.#isStalled) === undefined
        ? this.#operations
        : this.#remembering(this.#operations);
    const { entry, nodes } = this.#stage.cluster;
    const queues = isOpenLoop(plan)
      ? new ArrivalQueues(
          plan,
          (entry ?? nodes).length,
          from,
          (time) => !overtime.isPossible || overtime.isOver(time),
        )
      : undefined;
    if (queues) this.#queues[round] = queues;
    const requests = clients(queues?.pace(operations) ?? paced(operations, plan));
    const load = [requests];
    if (schedules.length > 0) load.push(nemesis(any(...schedules)));
    if (plan.faultSchedule !== undefined) {
      const player = this.#playerOf(optionsOf);
      player.playSchedule(plan);
      load.push(overtime.restrict(player.feed));
    }
    // The requests that wait in a queue at the end are still sent.
    if (queues && (queues.failover || overtimeForOutages(plan) === 0))
      return any(requests, overtime.limit(any(...load.slice(1))));
    return overtime.limit(any(...load));
  }

  /** Most results of `next` are discarded, but only the generator that the schedule has kept is updated. */
  #remembering(inner: OpGenerator): OpGenerator {
    return {
      next: (context) => {
        const step = inner.next(context);
        return step.kind === "done" ? step : { ...step, rest: this.#remembering(step.rest) };
      },
      update: (context, event) => {
        this.#operations = inner.update(context, event);
        return this.#remembering(this.#operations);
      },
    };
  }
}

/** Ends a generator once a condition holds. The generator still hears how its pending operations end. */
class Unless extends Wrapper<Signature, () => boolean> {
  next(context: Context): Step {
    return this.settings() ? { kind: "done" } : this.pass(this.inner.next(context));
  }
}

/** Pauses a load while its script does not ask for it, and ends it with the script. */
class WhileLoading extends Wrapper<Signature, Player> {
  next(context: Context): Step {
    const { isLoading, feed } = this.settings;
    if (!feed.isOpen) return { kind: "done" };
    return isLoading ? this.pass(this.inner.next(context)) : { kind: "wait", rest: this };
  }
}

function inTurn(faults: readonly Fault[], round: number): readonly Fault[] {
  const first = (round * FAULTS_PER_ROUND) % faults.length;
  const due = [...faults, ...faults].slice(first, first + FAULTS_PER_ROUND);
  return faults.filter((fault) => due.some((each) => each === fault || each.provokedBy === fault.name));
}

function paced(operations: OpGenerator, { rate, burstSize = 1, network }: Plan): OpGenerator {
  if (rate === 0) return operations;
  if (burstSize === 1) return stagger(SECOND / rate, operations);
  const period = (burstSize * SECOND) / rate;
  const bursts = (inner: OpGenerator, due: Nanos, started: number): OpGenerator => ({
    due,
    next(context) {
      if (context.time < due) return { kind: "wait", until: due, rest: this };
      const step = inner.next(context);
      if (step.kind === "done") return step;
      if (step.kind === "wait") return { ...step, rest: bursts(step.rest, due, started) };
      const share = context.random.fork("burst").next();
      const isLast = (started + 1) % burstSize === 0;
      const gap = isLast ? (0.5 + share) * period : share * network.latencyMs * MILLISECOND;
      return { ...step, rest: bursts(step.rest, step.at + Math.round(gap), started + 1) };
    },
    update: (context, event) => bursts(inner.update(context, event), due, started),
  });
  return bursts(operations, 0, 0);
}
