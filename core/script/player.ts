/** Plays a script on any backend: calls at their times, steps by roles, and a schedule of faults beside the load. */

import type { Fault, FaultOptions } from "../fault.ts";
import { limit } from "../generator/combinators.ts";
import { simulate } from "../generator/simulate.ts";
import { nemesis } from "../generator/threads.ts";
import { type Fields, fields, strings } from "../history/fault-spans.ts";
import { isObject } from "../history/json.ts";
import { IDLE, type Json, type Nanos, NEMESIS, type NodeId } from "../history/op.ts";
import { UNMET, type Unmet } from "../history/unmet.ts";
import { CONCLUDE, type Plan, type ScriptedCall } from "../plan.ts";
import { SECOND, type Timer } from "../runtime/runtime.ts";
import { Cast, NeverHeld } from "./cast.ts";
import { Clients } from "./clients.ts";
import { Damage, MEMBERSHIP, type Span } from "./damage.ts";
import { Feed } from "./feed.ts";
import { formOf } from "./functions.ts";
import { STEP_BEGINS } from "./position.ts";
import type { OptionsOf, Scene } from "./scene.ts";
import { CUTS, ROLES, type Step, valueOfFault, wordsOf } from "./steps.ts";

/** The partitions that stand for the targets which are drawn. */
const SHAPES: { readonly [target: string]: string } = {
  one: "isolate-one",
  minority: "random-halves",
  majority: "random-halves",
};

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
  readonly #timers = new Set<Timer>();
  /** When the spans that have a duration end. */
  readonly #due = new Map<Span, Nanos>();
  #isStopped = false;

  constructor(scene: Scene, optionsOf: OptionsOf) {
    const sleep = (time: Nanos): Promise<void> => this.#sleep(time);
    this.#scene = scene;
    this.#optionsOf = optionsOf;
    this.feed = new Feed(scene.wake);
    this.#damage = new Damage(scene, this.feed);
    this.#clients = new Clients(scene, this.feed, this.#damage, sleep);
    this.#cast = new Cast(scene, this.#damage, this.#clients, sleep);
  }

  /** Plays the plan's steps, heals their faults, and then makes its calls. */
  playScript({ scriptSteps: steps, script = [] }: Plan): void {
    const finish = async (): Promise<void> => {
      const { calls } = this.#clients;
      const ends = this.#damage.spans.flatMap((span) => this.#due.get(span) ?? []);
      if (ends.length > 0 && !this.#scene.isViolated()) await this.#sleepUntil(Math.max(...ends));
      this.isLoading = false;
      await this.#clients.awaitStranded();
      await this.#heal("all");
      if (calls.expectsResults)
        await this.feed.perform([NEMESIS], { f: IDLE, value: { stepCalls: await calls.made() } });
      this.#makeCalls(script);
    };
    if (steps === undefined) this.#makeCalls(script);
    else this.#play(steps, finish);
  }

  /** Plays the plan's `faultSchedule`. Entries of faults that it lacks are left out, so that a search can drop a fault. */
  playSchedule({ faultSchedule = [], faultDuration }: Plan): void {
    const steps = faultSchedule
      .toSorted((a, b) => a.at - b.at)
      .map((entry): Step => ({ ...entry, duration: entry.duration ?? faultDuration }));
    this.#play(steps, async () => {
      const last = Math.max(0, ...this.#due.values());
      await this.#sleepUntil(last);
      this.feed.close();
    });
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
    const start = now();
    for (const [position, step] of steps.entries()) {
      const due = step.at === undefined ? undefined : start + Math.round(step.at * SECOND);
      await this.#sleepUntil(due ?? 0);
      // Further faults would only make the failure look as if it needed them.
      if (step.fault !== undefined && plan.scriptSteps !== undefined && isViolated()) return;
      if (plan.scriptSteps !== undefined) this.#scene.runtime.trace(STEP_BEGINS, { position });
      if (!(await this.#tryStep(steps, position, due))) return;
    }
  }

  /** Resolves to whether the script goes on. If a fault has ended during a wait, the store gets its whole bound once more. */
  async #tryStep(steps: readonly Step[], position: number, due: Nanos | undefined): Promise<boolean> {
    const step = steps[position] as Step;
    const { now } = this.#scene;
    const [began, wasTolerable] = [now(), this.#damage.isTolerable];
    try {
      if (this.#precedesRoles(steps, position)) await this.#cast.groupsOf("leader");
      await this.#playStep(step, position, due);
      if (step.until === "writable") this.#damage.noteWrite();
      return true;
    } catch (error) {
      if (!(error instanceof NeverHeld)) throw error;
      const mayRepeat = error.probe !== undefined && (step.f === undefined || step.value === undefined);
      if (mayRepeat && !wasTolerable && this.#damage.isTolerable) return this.#tryStep(steps, position, due);
      await this.#giveUp(error, position, now() - began, wasTolerable);
      return false;
    }
  }

  /** Whether it is a call before the first fault, and that needs the leader. Inferring that would delay the fault. */
  #precedesRoles(steps: readonly Step[], position: number): boolean {
    const next = steps.findIndex(({ f }) => f === undefined);
    const needsLeader = wordsOf(steps[next]?.target ?? "").some((word) => /^(leader|follower)s?$/.test(word));
    return this.#scene.isLeaderInferred && position === next - 1 && needsLeader;
  }

  async #playStep(step: Step, position: number, due: Nanos | undefined): Promise<void> {
    const { fault, heal, until, wait, load } = step;
    if (fault !== undefined) return this.#inject(step, position, due);
    if (until !== undefined) return this.#cast.name(step.as, await this.#cast.awaitCondition(until));
    if (wait !== undefined) return this.#sleep(wait * SECOND);
    if (heal !== undefined) return this.#heal(heal);
    if (load !== undefined) {
      this.isLoading = load;
      this.#scene.wake();
    } else await this.#call(step);
  }

  /** Members are added last, and again until the cluster agrees, since that needs the other heals and an election. */
  async #heal(name: string): Promise<void> {
    const { now, bound } = this.#scene;
    const named = (): Span[] =>
      this.#damage.spans.filter((span) => [span.name, span.fault, "all"].includes(name));
    for (const span of named()) if (span.fault !== MEMBERSHIP) await this.#damage.heal(span);
    for (const deadline = now() + bound * JOINING_SHARE; ; await this.#sleep(SECOND)) {
      for (const span of named()) await this.#damage.heal(span);
      if (named().length === 0 || now() >= deadline) return;
    }
  }

  async #call(step: Step): Promise<void> {
    const { on = "any", times = 1 } = step;
    const nodes = on === "any" ? undefined : (await this.#cast.groupsOf(on)).flat();
    for (let i = 0; i < times; i++) {
      const unserved = await (nodes
        ? this.#clients.callOn(nodes, step, i === times - 1)
        : this.#clients.callAnywhere(step));
      if (unserved) throw new NeverHeld(unserved);
    }
    // Reports order by time, and would show a fault of the same instant before the response.
    await this.#sleep(INSTANT);
  }

  async #inject(step: Step, round: number, due: Nanos | undefined): Promise<void> {
    const { faults, now } = this.#scene;
    const fault = faults.find(({ name }) => name === step.fault);
    if (fault === undefined) return;
    const groups = this.#hasRoles(step) ? await this.#cast.groupsOf(step.target as string) : undefined;
    const [on] =
      step.on === undefined || step.on === "any" ? [] : (await this.#cast.groupsOf(step.on)).flat();
    const began = due ?? now();
    const value = this.#valueOf(fault, step, groups, round);
    const span = await this.#damage.inject(fault.name, on ? { ...fields(value), on } : value, step.as);
    const { rest } = this.#damage;
    const cutOff = this.#scene.nodes.filter((node) => span.did.cut !== undefined && !rest.includes(node));
    const victims = groups?.[0] ?? [
      ...strings(span.did.nodes ?? [span.did.victim ?? span.did.to ?? null]),
      ...cutOff,
    ];
    this.#cast.name(step.as, victims);
    if (span.did.awaits === undefined) this.#cast.noteHit(victims);
    if (step.duration === undefined) return;
    const end = began + Math.round(step.duration * SECOND);
    this.#due.set(span, end);
    void this.#sleepUntil(end);
  }

  /** Whether the player finds the nodes of the target. The fault itself draws those of "one", "minority" and so on. */
  #hasRoles({ fault = "", target }: Step): boolean {
    if (target === undefined) return false;
    const { cluster } = this.#scene;
    const words = wordsOf(target);
    if (words.some((word) => ROLES.includes(word) || this.#cast.knows(word))) return true;
    const own = CUTS.includes(fault) ? [...cluster.nodes, "followers", "all"] : cluster.nodes;
    return cluster.services === undefined && words.every((word) => own.includes(word));
  }

  #valueOf(fault: Fault, step: Step, groups: NodeId[][] | undefined, round: number): Json {
    const [{ target }, value] = [step, valueOfFault(step)];
    const { cluster } = this.#scene;
    const isCut = CUTS.includes(fault.name);
    const shape = isCut && cluster.services === undefined ? SHAPES[target ?? ""] : undefined;
    const named = groups ? (isCut ? sidesOf(groups, cluster.nodes) : groups.flat().join(",")) : shape;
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
    return { ...drawn(fault, { ...usual, ...own }), ...aim(named), round };
  }

  async #giveUp(
    { message, probe }: NeverHeld,
    step: number,
    waited: Nanos,
    wasTolerable: boolean,
  ): Promise<void> {
    const { rest, isTolerable } = this.#damage;
    const unmet: Unmet = {
      step,
      lack: message,
      waited,
      ...(probe && { f: probe.f }),
      nodes: rest,
      away: this.#scene.nodes.filter((node) => !rest.includes(node)),
      isOwed: probe !== undefined && this.#clients.hasServed && wasTolerable && isTolerable,
    };
    await this.feed.perform([NEMESIS], { f: UNMET, value: unmet });
  }

  /** Then it heals what is due, so that a heal comes before a start at the same time. */
  async #sleepUntil(time: Nanos): Promise<void> {
    const { now } = this.#scene;
    while (time > now()) await this.#sleep(time - now());
    for (const [span, end] of this.#due)
      if (end <= now() && this.#due.delete(span)) await this.#damage.heal(span);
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

/** The most that the script of a plan may take, if a condition is waited for until `bound`. */
export function lengthOfSteps({ scriptSteps: steps = [], script = [], timeout }: Plan, bound: Nanos): Nanos {
  const each = ({ at = 0, wait = 0, duration = 0, times = 1 }: Step): Nanos =>
    3 * bound + Math.round((at + wait + duration + times * (timeout + 1)) * SECOND);
  const lastCall = script.reduce((last, { at }) => Math.max(last, at), 0);
  return steps.reduce((sum, step) => sum + each(step), Math.round(lastCall * SECOND));
}
