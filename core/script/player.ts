/** Plays a script on any backend: calls at their times, steps by roles, and a schedule of faults beside the load. */

import { missedLeaders } from "../cluster/aimed-leaders.ts";
import { type Fault, type FaultOptions, takesShape } from "../fault.ts";
import { limit } from "../generator/combinators.ts";
import { simulate } from "../generator/simulate.ts";
import { nemesis } from "../generator/threads.ts";
import { type Fields, fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { isObject } from "../history/json.ts";
import { IDLE, type Json, type Nanos, NEMESIS, type NodeId } from "../history/op.ts";
import { UNMET, type Unmet } from "../history/unmet.ts";
import { withoutObserver } from "../plan/services.ts";
import { CONCLUDE, type Plan, type ScriptedCall } from "../plan.ts";
import type { MissedStep } from "../result.ts";
import { SECOND, type Timer } from "../runtime/runtime.ts";
import type { Omission } from "../scope.ts";
import { timeToTakeEffect } from "../timeline/in-force.ts";
import { Calls } from "./calls.ts";
import { Cast, NeverHeld } from "./cast.ts";
import { Clients } from "./clients.ts";
import { Damage, type Span } from "./damage.ts";
import { Feed } from "./feed.ts";
import { formOf } from "./functions.ts";
import type { Expiry } from "./lookups.ts";
import { Outcomes } from "./outcomes.ts";
import { STEP_BEGINS } from "./position.ts";
import type { OptionsOf, Scene } from "./scene.ts";
import { isScheduledAtLeader } from "./schedule.ts";
import { ROLES, type Step, valueOfFault, wordsOf } from "./steps.ts";
import { type Pauses, pausesOf } from "./timing.ts";

/** The partitions that stand for the targets which are drawn. */
const SHAPES: { readonly [target: string]: string } = {
  one: "isolate-one",
  minority: "random-halves",
  majority: "random-halves",
};

/** The targets that every cluster has. */
const GENERAL = /^(one|minority(-third)?|majority|leaders|followers|all)$/;

const INSTANT: Nanos = 1_000;
/** The share of the bound of a condition for which a script tries to add a member. The recovery tries again. */
const JOINING_SHARE = 1 / 4;

export class Player {
  /** The generator of its calls. */
  readonly feed: Feed;
  /** Whether the script wants the workload's random load at the moment. */
  isLoading = false;
  readonly #scene: Scene;
  readonly #optionsOf: OptionsOf;
  readonly #damage: Damage;
  readonly #clients: Clients;
  readonly #cast: Cast;
  readonly #outcomes: Outcomes;
  readonly #pauses: Pauses;
  /** For each step that is played, its position in the plan. A schedule is played in the order of its times. */
  #positions: readonly number[] | undefined;
  readonly #timers = new Set<Timer>();
  /** When the spans that have a duration end. */
  readonly #due = new Map<Span, Nanos>();
  /** When the spans of steps with `at` would end if they had taken effect at once. */
  readonly #plannedEnds = new Map<Span, Nanos>();
  /** The spans that have ended by their duration. */
  readonly #expired: (Expiry & { readonly planned: Nanos })[] = [];
  #isStopped = false;

  constructor(scene: Scene, optionsOf: OptionsOf) {
    const sleep = (time: Nanos): Promise<void> => this.#sleep(time);
    this.#scene = scene;
    this.#optionsOf = optionsOf;
    this.feed = new Feed(scene.wake);
    this.#damage = new Damage(scene, this.feed);
    this.#outcomes = new Outcomes(scene);
    this.#pauses = pausesOf(scene.plan);
    const calls = new Calls(scene, this.#damage, this.#outcomes);
    this.#clients = new Clients(scene, this.feed, this.#damage, calls, sleep, this.#pauses.settling);
    this.#cast = new Cast(scene, this.#damage, this.#clients, sleep);
  }

  /** Plays the plan's steps, heals their faults, and then makes its calls. */
  playScript({ scriptSteps: steps, script = [] }: Plan): void {
    const finish = async (): Promise<void> => {
      const { calls } = this.#clients;
      const ends = this.#damage.spans.flatMap((span) => this.#due.get(span) ?? []);
      if (ends.length > 0 && !this.#scene.isViolated()) await this.#sleepUntil(Math.max(...ends));
      this.isLoading = false;
      this.#outcomes.noteEndOfLoad();
      await this.#clients.stranded.awaitAll();
      for (const span of await this.#heal("all")) this.#outcomes.noteFailedHeal(span);
      if (calls.expectsResults)
        await this.feed.perform([NEMESIS], { f: IDLE, value: { stepCalls: await calls.made() } });
      this.#makeCalls(script);
    };
    if (steps === undefined) this.#makeCalls(script);
    else this.#play(steps, finish);
  }

  /** Plays the plan's `faultSchedule`. An entry whose fault the plan lacks is skipped, and so counts as missed. */
  playSchedule({ faultSchedule = [], faultDuration }: Plan): void {
    const entries = [...faultSchedule.entries()].sort(([, a], [, b]) => a.at - b.at);
    const steps = entries.map(([, entry]): Step => ({ ...entry, duration: entry.duration ?? faultDuration }));
    this.#positions = entries.map(([position]) => position);
    this.#play(steps, async () => {
      const last = Math.max(0, ...this.#due.values());
      await this.#sleepUntil(last);
      this.feed.close();
    });
  }

  /** Plays a step that no plan has. The fault draws from the `round`. It rejects with NeverHeld if no node has a role. */
  playStep(step: Step, round: number): Promise<void> {
    return this.#playStep(step, round, undefined);
  }

  /** The steps that did not happen. `isHealed` says whether the run has healed the faults that the script left. */
  missedSteps(history: History, isHealed: boolean, unseen: ReadonlySet<number>): MissedStep[] {
    const missed = this.#outcomes.missed(history, isHealed, unseen);
    const overtaken = this.#clients.stranded.missed.filter(({ step }) =>
      missed.every((each) => each.step !== step),
    );
    return [...missed, ...overtaken].sort((a, b) => a.step - b.step);
  }

  /** What the steps that did happen have left untested. */
  get omissions(): readonly Omission[] {
    return [
      ...this.#clients.stranded.omissions,
      ...this.#outcomes.passedOn(this.#scene.plan.scriptSteps ?? []),
      ...this.#outcomes.postponed(),
    ];
  }

  /** Ends the script wherever it is. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
  }

  #makeCalls(calls: readonly ScriptedCall[]): void {
    const { functions } = this.#scene;
    for (const { at, thread = NEMESIS, f, key = formOf(functions, f)?.key, value } of calls.toSorted(
      (a, b) => a.at - b.at,
    ))
      this.feed.add(Math.round(at * SECOND), thread, {
        f: thread === NEMESIS && f === CONCLUDE ? IDLE : f,
        ...(key !== undefined && { key }),
        value,
      });
    this.feed.close();
  }

  #play(steps: readonly Step[], finish: () => Promise<void>): void {
    this.#playSteps(steps)
      .then(finish)
      .catch((error: unknown) => this.feed.close(error));
  }

  async #playSteps(steps: readonly Step[]): Promise<void> {
    const { now, plan, isViolated } = this.#scene;
    const { settling, before } = this.#pauses;
    if (settling > 0) await this.#sleep(settling);
    const start = now();
    for (const [position, step] of steps.entries()) {
      const due = step.at === undefined ? undefined : start + Math.round(step.at * SECOND);
      await this.#sleepUntil(
        due === undefined ? now() + (before[position] ?? 0) : this.#afterEarlierSpans(due),
      );
      // Further faults would only make the failure look as if it needed them.
      if (step.fault !== undefined && plan.scriptSteps !== undefined && isViolated()) return;
      if (plan.scriptSteps !== undefined) this.#scene.runtime.trace(STEP_BEGINS, { position });
      if (!(await this.#tryStep(steps, position, due))) return;
    }
  }

  /** A step that is planned after the end of a fault waits for that end, even if the fault took effect late. */
  #afterEarlierSpans(due: Nanos): Nanos {
    const earlier = this.#damage.spans.filter((span) => (this.#plannedEnds.get(span) ?? Infinity) <= due);
    return Math.max(due, ...earlier.flatMap((span) => this.#due.get(span) ?? []));
  }

  /** Resolves to whether the script goes on. If the store began to owe service only during a wait, it gets its whole bound once more. */
  async #tryStep(steps: readonly Step[], position: number, due: Nanos | undefined): Promise<boolean> {
    const step = steps[position] as Step;
    const { now } = this.#scene;
    const [owedBefore, began] = [this.#damage.tolerableSince, now()];
    try {
      if (this.#needsLeaderFirst(steps, position)) await this.#cast.groupsOf("leader");
      const { excuses } = this.#clients.outages;
      await this.#playStep(step, position, due);
      if (step.until !== undefined && this.#clients.outages.excuses > excuses)
        this.#outcomes.noteUnserved(position);
      // The delay of a last condition is that of nothing else.
      const mayBeLate =
        step.until === undefined ? (step.f ?? step.fault) !== undefined : position < steps.length - 1;
      if (mayBeLate) this.#noteDelay(position, due, began);
      return true;
    } catch (error) {
      if (!(error instanceof NeverHeld)) throw error;
      const mayRepeat = error.probe !== undefined && (step.f === undefined || step.value === undefined);
      const owedSince = this.#damage.tolerableSince;
      const wasTolerable = owedSince !== undefined && owedSince === owedBefore;
      if (mayRepeat && !wasTolerable && owedSince !== undefined) return this.#tryStep(steps, position, due);
      await this.#giveUp(error, position, now() - began, wasTolerable);
      return false;
    }
  }

  /** An entry of a schedule is also late if a lookup for an earlier step has held it up. */
  #noteDelay(position: number, due: Nanos | undefined, began: Nanos): void {
    const { lookups, plan } = this.#scene;
    // In a script by roles, `at` is only the earliest time of a step.
    const time = plan.scriptSteps === undefined ? due : undefined;
    const expired = this.#expired.filter(({ planned }) => planned > (due ?? -1));
    const delay = lookups.delayOf(time ?? began, time !== undefined, expired);
    if (delay !== undefined) this.#outcomes.noteDelay(this.#positionOf(position), delay);
  }

  #positionOf(played: number): number {
    return this.#positions?.[played] ?? played;
  }

  /** The nodes of a step's roles. If no node has a role, and the script goes on, the step does not count. */
  async #groupsOf(target: string, position: number): Promise<NodeId[][]> {
    const { now, lookups } = this.#scene;
    const { outages } = this.#clients;
    const [began, excuses] = [now(), outages.excuses];
    const groups = await this.#cast.groupsOf(target);
    lookups.noteSearch(began);
    if (outages.excuses > excuses) this.#outcomes.noteUnserved(this.#positionOf(position));
    return groups;
  }

  /**
   * Whether the leader must be looked up before a step. `new-leader` needs the leader from before the first fault to
   * compare with. Inferring a leader would delay a fault, so that is done before the call that precedes the first fault.
   */
  #needsLeaderFirst(steps: readonly Step[], position: number): boolean {
    const hasRole = (step: Step | undefined): boolean =>
      wordsOf(step?.target ?? "").some((word) => /^(leader|follower)s?$/.test(word));
    const awaitsSuccessor = !this.#cast.hasSeenLeader && steps.some(({ until }) => until === "new-leader");
    const next = steps.findIndex(({ f }) => f === undefined);
    if (this.#scene.isLeaderInferred && position === next - 1) return hasRole(steps[next]) || awaitsSuccessor;
    const step = steps[position] as Step;
    return awaitsSuccessor && (step.until === "new-leader" || (step.fault !== undefined && !hasRole(step)));
  }

  async #playStep(step: Step, position: number, due: Nanos | undefined): Promise<void> {
    const { fault, heal, until, wait, load } = step;
    if ((fault ?? heal) !== undefined) this.#clients.stranded.noteStep(position, step);
    if (fault !== undefined) return this.#inject(step, position, due);
    if (until !== undefined) return this.#cast.name(step.as, await this.#cast.awaitCondition(until));
    if (wait !== undefined) return this.#sleep(wait * SECOND);
    if (heal !== undefined) {
      const [failed] = await this.#heal(heal);
      return failed && this.#outcomes.noteFailedHeal(failed, position);
    }
    if (load !== undefined) {
      this.isLoading = load;
      if (load) this.#outcomes.noteLoad(position);
      else this.#outcomes.noteEndOfLoad();
      this.#scene.wake();
    } else await this.#call(step, position);
  }

  /**
   * Resolves to the spans that it could not heal. Members are added last, and again until the cluster agrees, since that
   * needs the other heals and an election.
   */
  async #heal(name: string): Promise<Span[]> {
    const { now, bound } = this.#scene;
    const named = (): Span[] =>
      this.#damage.spans.filter((span) => [span.name, span.fault, "all"].includes(name));
    const failed: Span[] = [];
    for (const span of named())
      if (!span.changesMembers && !(await this.#damage.heal(span))) failed.push(span);
    for (const deadline = now() + bound * JOINING_SHARE; ; await this.#sleep(SECOND)) {
      for (const span of named()) await this.#damage.heal(span);
      if (named().length === 0 || now() >= deadline) return [...failed, ...named()];
    }
  }

  async #call(step: Step, position: number): Promise<void> {
    const { on = "any", times = 1 } = step;
    const { outages, stranded } = this.#clients;
    const nodes = on === "any" ? undefined : (await this.#groupsOf(on, position)).flat();
    const earlier = stranded.before(position, step, nodes);
    if (earlier !== undefined) await earlier;
    stranded.noteStep(position, step, nodes);
    for (let i = 0; i < times; i++) {
      const unserved = await (nodes
        ? this.#clients.callOn(nodes, step, i === 0, i === times - 1)
        : this.#clients.callAnywhere(step));
      if (unserved === undefined && (nodes || !outages.isUnserved)) continue;
      if (unserved === undefined) break;
      if (!outages.excuse()) throw new NeverHeld(unserved);
      // The store may still take the call, which it may then never acknowledge.
      await this.#clients.callOn([outages.standIn], step);
      break;
    }
    // Reports order by time, and would show a fault of the same instant before the response.
    await this.#sleep(INSTANT);
  }

  async #inject(step: Step, round: number, due: Nanos | undefined): Promise<void> {
    const { faults, now, cluster, plan } = this.#scene;
    const fault = faults.find(({ name }) => name === step.fault);
    if (fault === undefined) return;
    const groups = this.#hasRoles(fault, step)
      ? await this.#groupsOf(step.target as string, round)
      : undefined;
    const [on] =
      step.on === undefined || step.on === "any" ? [] : (await this.#groupsOf(step.on, round)).flat();
    const began = now();
    const value = this.#valueOf(fault, step, groups, round);
    const isToCutOffNode = on !== undefined && this.#damage.isCutOff(on);
    const misses = missedLeaders(cluster);
    const span = await this.#damage.inject(fault.name, on ? { ...fields(value), on } : value, step.as);
    const words = wordsOf(step.target ?? "");
    const named = words.includes("all")
      ? []
      : (groups?.flat() ?? words.filter((word) => cluster.nodes.includes(word)));
    const lacksLeader = missedLeaders(cluster) > misses && isScheduledAtLeader(step, plan);
    this.#outcomes.noteInjection(this.#positionOf(round), {
      span,
      named,
      isToCutOffNode,
      lacksLeader,
    });
    const { rest } = this.#damage;
    const cutOff = this.#scene.nodes.filter((node) => span.did.cut !== undefined && !rest.includes(node));
    const [zone] = Array.isArray(span.did.sides) ? span.did.sides.map(strings) : [];
    const victims = groups?.[0] ??
      zone ?? [...strings(span.did.nodes ?? [span.did.victim ?? span.did.to ?? null]), ...cutOff];
    this.#cast.name(step.as, victims);
    if (span.did.awaits === undefined) this.#cast.noteHit(victims);
    if (step.duration === undefined) return;
    const length = Math.round(step.duration * SECOND);
    // The fault may have been in force for most of its injection, and must not outlast `maxFaultDuration`.
    const slack = Math.max(0, Math.round((plan.maxFaultDuration ?? Infinity) * SECOND) - length);
    const end = began + Math.min(slack, timeToTakeEffect(fault.name, span.did, now() - began)) + length;
    if (due !== undefined) this.#plannedEnds.set(span, due + length);
    this.#due.set(span, end);
    void this.#sleepUntil(end);
  }

  /** Whether the player finds the nodes of the target. The fault itself draws those of "one", "minority" and so on. */
  #hasRoles({ effect }: Fault, { target }: Step): boolean {
    if (target === undefined) return false;
    const { cluster, plan } = this.#scene;
    const words = wordsOf(target);
    if (words.some((word) => ROLES.includes(word) || this.#cast.knows(word))) return true;
    // The fault itself would take an essential node for a follower.
    if (plan.essentialNodes !== undefined && words.includes("followers")) return true;
    const own = takesShape(effect) ? [...cluster.nodes, "followers", "all"] : cluster.nodes;
    return cluster.services === undefined && words.every((word) => own.includes(word));
  }

  #valueOf(fault: Fault, step: Step, groups: NodeId[][] | undefined, round: number): Json {
    const [{ target }, value] = [step, valueOfFault(step)];
    const { cluster } = this.#scene;
    const isCut = takesShape(fault.effect);
    const shape = isCut && cluster.services === undefined ? SHAPES[target ?? ""] : undefined;
    const named = groups
      ? isCut
        ? sidesOf(groups, withoutObserver(cluster).nodes)
        : groups.flat().join(",")
      : shape;
    const aim = (text: string | undefined): Fields => (text ? { [isCut ? "shape" : "target"]: text } : {});
    if (value !== undefined && fault.needs.includes("requests"))
      return { round, ...(isObject(value) ? fields(value) : { value }), ...aim(named ?? target) };
    if (value !== undefined)
      return target === undefined ? value : { ...fields(value), ...aim(named ?? target) };
    const usual = this.#optionsOf(fault);
    const wanted = groups?.[0]?.[0] ?? target;
    // A fault that waits for a system call would start late.
    const own = {
      random: usual.random.fork(round),
      hasSystemCalls: false,
      ...(wanted && { target: wanted }),
    };
    const start = drawn(fault, { ...usual, ...own });
    // A draw may leave the target out, and the fault then has to use it or to leave it unused.
    const isDropped = !isCut && start.target === undefined && GENERAL.test(target ?? "");
    return { ...start, ...aim(isDropped ? (named ?? target) : named), round };
  }

  async #giveUp(
    { message, probe }: NeverHeld,
    step: number,
    waited: Nanos,
    wasTolerable: boolean,
  ): Promise<void> {
    const { rest, rejoining } = this.#damage;
    const unmet: Unmet = {
      step,
      lack: message,
      waited,
      ...(probe && { f: probe.f }),
      nodes: rest,
      away: this.#scene.nodes.filter((node) => !rest.includes(node)),
      isOwed: probe !== undefined && this.#clients.hasServed && wasTolerable,
      ...(rejoining.length > 0 && { rejoining }),
    };
    await this.feed.perform([NEMESIS], { f: UNMET, value: unmet });
  }

  /** Then it heals what is due, so that a heal comes before a start at the same time. */
  async #sleepUntil(time: Nanos): Promise<void> {
    const { now } = this.#scene;
    while (time > now()) await this.#sleep(time - now());
    for (const [span, end] of this.#due) {
      if (end > now()) continue;
      this.#due.delete(span);
      if (this.#damage.spans.includes(span) && span.did.instant !== true)
        this.#expired.push({ fault: span.fault, time: end, planned: this.#plannedEnds.get(span) ?? end });
      if (!(await this.#damage.heal(span))) this.#outcomes.noteFailedHeal(span);
    }
  }

  #sleep(time: Nanos): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return;
      const timer = this.#scene.runtime.timer(Math.round(time), () => {
        this.#timers.delete(timer);
        resolve();
      });
      this.#timers.add(timer);
    });
  }
}

/** A partition as text. A single group is cut off from all other nodes, and if it has all, each is alone. */
function sidesOf(groups: readonly NodeId[][], nodes: readonly NodeId[]): string {
  const [first = []] = groups;
  const others = nodes.filter((node) => !first.includes(node));
  const sides =
    groups.length > 1 ? groups : others.length > 0 ? [first, others] : first.map((node) => [node]);
  return sides.map((side) => side.join(",")).join("|");
}

/** The value of the first start on the fault's own schedule. */
function drawn(fault: Fault, options: FaultOptions): Fields {
  const [start] = simulate(nemesis(limit(1, fault.schedule(options))));
  return fields(start?.value ?? null);
}

/** How long a script waits for a condition: the time for a `recovery`, or longer if the plan allows more for a failover. */
export function boundOfSteps({ availability }: Plan, recovery: Nanos): Nanos {
  return Math.max(recovery, Math.round((availability.minority || 0) * SECOND));
}

/** The most that the script of a plan may take. */
export function lengthOfSteps(plan: Plan, recovery: Nanos): Nanos {
  const { scriptSteps: steps = [], script = [], timeout } = plan;
  const bound = boundOfSteps(plan, recovery);
  const each = ({ at = 0, wait = 0, duration = 0, times = 1 }: Step): Nanos =>
    3 * bound + Math.round((at + wait + duration + times * (timeout + 1)) * SECOND);
  const lastCall = script.reduce((last, { at }) => Math.max(last, at), 0);
  return steps.reduce((sum, step) => sum + each(step), Math.round(lastCall * SECOND));
}
