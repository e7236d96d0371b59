/**
 * Records what each step of a script did, so that a step which did not happen does not count towards a valid run.
 *
 * A fault has happened if its own span had a visible effect, whatever the other spans of that fault did. A heal has
 * happened if its fault is over afterwards, and a heal that is no step is a part of its fault's step.
 * unheard.ts has the rule for calls. A node that is cut off passes by refusing, so a request to such a node has happened
 * once it is sent. A load has happened if the store heard one of its requests. A condition that never holds ends the script.
 * If the plan lets the script go on without service, a step that has lacked its condition or its role has not happened.
 * fixed-times.ts applies these rules to calls at fixed times.
 */
import { fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId, Op } from "../history/op.ts";
import { statedSteps } from "../plan.ts";
import type { MissedStep } from "../result.ts";
import { STALL } from "../runtime/stalls.ts";
import type { Omission } from "../scope.ts";
import type { Span } from "./damage.ts";
import { missedCalls } from "./fixed-times.ts";
import type { Delay } from "./lookups.ts";
import { playOf } from "./play.ts";
import { hadNoEffect, healFailed, startFailed, UNSERVED } from "./reasons.ts";
import type { Scene } from "./scene.ts";
import { whyUnplayable } from "./schedule.ts";
import { nameOfStep } from "./step-scope.ts";
import type { Step } from "./steps.ts";
import { isUnserved } from "./unheard.ts";

interface Injection {
  readonly span: Span;
  /** The nodes that the step has named one by one. */
  readonly named: readonly NodeId[];
  readonly isToCutOffNode: boolean;
  /** Whether it was meant for the leader, and has hit a random node instead. */
  readonly lacksLeader: boolean;
}

export class Outcomes {
  readonly #scene: Scene;
  readonly #injections = new Map<number, Injection>();
  readonly #failedHeals = new Map<number, string>();
  /** For each step that a lookup has delayed by much, the reason. */
  readonly #delays = new Map<number, Delay>();
  /** For each step, how many of its calls may have been heard, and why another was not. */
  readonly #calls = new Map<number, { heard: number; why?: string }>();
  /** For each step with `on`, the other node at which its calls have ended. Undefined once a named node has had one. */
  readonly #servers = new Map<number, NodeId | undefined>();
  /** For each step with `load: true`, when its load ran. */
  readonly #loads = new Map<number, { from: Nanos; until?: Nanos }>();
  /** The indexes of the completions of the script's own calls, which are no part of a load. */
  readonly #own = new Set<number>();
  /** The steps that have waited in vain for their condition or their role. */
  readonly #unserved = new Set<number>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  noteInjection(position: number, injection: Injection): void {
    this.#injections.set(position, injection);
  }

  /** `position` is that of the step with `heal`. Any other heal belongs to the step that has injected the fault. */
  noteFailedHeal(span: Span, position?: number): void {
    const step = position ?? [...this.#injections].find(([, each]) => each.span === span)?.[0];
    if (step !== undefined) this.#failedHeals.set(step, healFailed(span.fault, span.error));
  }

  noteDelay(position: number, delay: Delay): void {
    this.#delays.set(position, delay);
  }

  noteLoad(position: number): void {
    this.#loads.set(position, { from: this.#scene.now() });
  }

  noteEndOfLoad(): void {
    for (const load of this.#loads.values()) load.until ??= this.#scene.now();
  }

  noteOwnCall({ index }: Op): void {
    this.#own.add(index);
  }

  noteUnserved(position: number): void {
    this.#unserved.add(position);
  }

  /** The entries of a schedule that have happened, but only after a long election. */
  postponed(): Omission[] {
    return [...this.#delays].flatMap(([position, { why, isMissed }]) =>
      isMissed ? [] : { what: `faultSchedule.${position} at its time`, why },
    );
  }

  noteServer(position: number, other: NodeId | undefined): void {
    if (other === undefined || !this.#servers.has(position)) this.#servers.set(position, other);
  }

  /** The steps that have happened, although their nodes have only passed the calls on. */
  passedOn(steps: readonly Step[]): Omission[] {
    return steps.flatMap((step, position) => {
      const other = this.#servers.get(position);
      if (other === undefined || this.#calls.get(position)?.heard === 0) return [];
      const what = `${nameOfStep({ path: `script.${position}`, step })} on ${step.on}`;
      return { what, why: `the call went on to ${other}` };
    });
  }

  /** The call counts as heard until `whyUnheard` resolves to a reason. */
  noteCall(position: number, whyUnheard: Promise<string | undefined>): void {
    const calls = this.#calls.get(position) ?? { heard: 0 };
    this.#calls.set(position, calls);
    calls.heard++;
    const note = (why: string | undefined): void => {
      if (why !== undefined) Object.assign(calls, { heard: calls.heard - 1, why });
    };
    // The step that waits for the call reports its error.
    whyUnheard.then(note, () => {});
  }

  /**
   * The steps that did not happen. Many faults count their effects only when they are healed, so `isHealed` says whether
   * the run has healed those that the script left. `unseen` has the indexes of the injections that no request overlapped.
   */
  missed(history: History, isHealed: boolean, unseen: ReadonlySet<number>): MissedStep[] {
    const { plan } = this.#scene;
    if (playOf(plan).kind === "calls") return missedCalls(this.#scene, history);
    return statedSteps(plan).flatMap(({ step: { fault, load } }, step) => {
      const [calls, delay] = [this.#calls.get(step), this.#delays.get(step)];
      const why =
        (fault !== undefined ? this.#whyNotInjected(step, fault, isHealed, unseen) : undefined) ??
        (load ? this.#whyNotLoaded(step, history) : undefined) ??
        (calls?.heard === 0 ? calls.why : undefined) ??
        (this.#unserved.has(step) ? UNSERVED : undefined) ??
        (delay?.isMissed ? delay.why : undefined) ??
        this.#failedHeals.get(step);
      return why === undefined ? [] : { step, why };
    });
  }

  #whyNotLoaded(position: number, { client, events }: History): string | undefined {
    const { from, until } = this.#loads.get(position) ?? {};
    if (from === undefined || until === undefined) return undefined;
    const outcomes = client
      .filter(
        (each) => from <= each.invokeTime && each.invokeTime < until && !this.#own.has(each.completeIndex),
      )
      .flatMap(({ completeIndex }) => events[completeIndex] ?? []);
    if (outcomes.length === 0) return "its load made no request (add a wait after it)";
    return outcomes.every((each) => isUnserved(each, false))
      ? "no node served a request of its load"
      : undefined;
  }

  #whyNotInjected(
    position: number,
    fault: string,
    isHealed: boolean,
    unseen: ReadonlySet<number>,
  ): string | undefined {
    const injection = this.#injections.get(position);
    if (injection === undefined) {
      const { plan } = this.#scene;
      if (plan.scriptSteps !== undefined) return `the script ended before its ${fault}`;
      return whyUnplayable(plan, position)?.why ?? `the load ended before its ${fault} could start`;
    }
    const { span, named, isToCutOffNode, lacksLeader } = injection;
    const { did, error, hasStarted, isOver } = span;
    if (isToCutOffNode) return undefined;
    if (!hasStarted) return startFailed(fault, error);
    if (lacksLeader)
      return `its ${fault} found no leader and hit a random node (target: leader waits for an election)`;
    const spared =
      did.effects === undefined ? [] : named.filter((node) => !strings(did.nodes).includes(node));
    if (spared.length > 0)
      return `its ${fault} of ${spared.join(", ")} had no effect (down or paused already)`;
    if (unseen.has(span.index ?? -1)) return `its ${fault} overlapped no request`;
    // An operator's request that was under way may end during a later span. Its fault says whether any request succeeded.
    if (did.outcome === "pending") return undefined;
    if (span.hits() > 0 || !(isOver || isHealed)) return undefined;
    if (span.progress() !== undefined) return `its ${fault} did not finish (${span.progress()})`;
    if (did.awaits !== undefined) return `its ${fault} waited for a call that never came`;
    if (fault === STALL)
      return `${did.point === undefined ? "its stall held no thread" : "no thread came to the point of its stall"} (the event heal-stall in history.jsonl lists the points that threads did reach)`;
    const { unknown } = fields(did.removed ?? did.added ?? null);
    return unknown === undefined ? hadNoEffect(fault) : `its ${fault} was not acknowledged (${unknown})`;
  }
}

/**
 * The steps of a failing run, of which exactly those that did not happen are `optional`. The failure does not need those
 * steps. So another run counts as a pass without them, but not without any other step.
 */
export function withOptionalSteps<S extends Pick<Step, "optional">>(
  steps: readonly S[],
  missed: readonly MissedStep[] = [],
): S[] {
  return steps.map(
    ({ optional: _, ...step }, position) =>
      (missed.some((each) => each.step === position) ? { ...step, optional: true } : step) as S,
  );
}

/** The positions of the steps that had to happen, and went on without their condition or their role. */
export function unservedSteps(
  steps: readonly Pick<Step, "optional">[],
  missed: readonly MissedStep[] = [],
): number[] {
  return missed.flatMap(({ step, why }) => (why === UNSERVED && !steps[step]?.optional ? step : []));
}
