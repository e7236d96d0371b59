/** Turns the steps of a script into calls, and keeps what became of them if the script expects results. */

import type { Call, Json, NodeId, Op } from "../history/op.ts";
import type { StepCall } from "../history/step-calls.ts";
import { UsageError } from "../usage-error.ts";
import type { Probe } from "../workload.ts";
import type { Damage } from "./damage.ts";
import { expectedOf, formOf, isValueExpected, whyOverlong } from "./functions.ts";
import type { Outcomes } from "./outcomes.ts";
import type { Scene } from "./scene.ts";
import type { Step } from "./steps.ts";
import { whyUnheard } from "./unheard.ts";

/** Above the serials of a load, and of the runner's own writes. */
const BESIDE_LOAD = 2_000_000;

/** Where a call of a step is sent. */
export interface Sent {
  readonly asked: NodeId;
  /** All nodes that the step has named. */
  readonly named?: readonly NodeId[];
  /** Whether a fault holds the asked node. */
  readonly isHeld?: boolean;
  readonly isRepeat?: boolean;
}

export class Calls {
  /** The keys that the script has written, the latest last. */
  readonly keys = new Set<string>();
  readonly expectsResults: boolean;
  readonly #scene: Scene;
  readonly #damage: Damage;
  readonly #outcomes: Outcomes;
  readonly #steps: readonly Step[];
  readonly #made: Promise<StepCall>[] = [];
  #serial: number;

  constructor(scene: Scene, damage: Damage, outcomes: Outcomes) {
    const steps = scene.plan.scriptSteps;
    this.#scene = scene;
    this.#damage = damage;
    this.#outcomes = outcomes;
    this.#steps = steps ?? [];
    this.expectsResults = this.#steps.some((step) => expectedOf(step, scene.functions) !== undefined);
    const given: readonly string[] =
      JSON.stringify(this.#steps.map(({ f, value }) => f && value)).match(/\d{1,15}/g) ?? [];
    const isAlone = steps?.every(({ load }) => !load) === true;
    this.#serial = 1 + given.reduce((a, b) => Math.max(a, Number(b)), isAlone ? 0 : BESIDE_LOAD);
  }

  isRead(f: string | undefined): boolean {
    const { probes, functions } = this.#scene;
    return (probes.find((each) => each.f === f) ?? formOf(functions, f))?.isRead === true;
  }

  /** Throws UsageError. */
  of({ f = "", key, value }: Step): Call[] {
    const form = formOf(this.#scene.functions, f);
    const isRead = this.isRead(f);
    const probe: Probe = this.#scene.probes.find((each) => each.f === f) ?? {
      f,
      isRead,
      draw: (serial, random) => ({ value: form?.draw?.(serial, random) ?? null }),
    };
    const drawn: Call = { ...this.drawn(probe, isValueExpected(form) ? undefined : value), isStep: true };
    if (
      probe.overwrites &&
      this.expectsResults &&
      new Set(this.#steps.flatMap((step) => step.key ?? [])).size > 1
    )
      throw new UsageError(
        "script: it expects results of several keys, but the client has one register; use one key",
      );
    // A store with one register ignores keys, so all calls must name the same.
    const takesKey = !probe.overwrites && (form === undefined || (form.key ?? form.keys) !== undefined);
    const own = (takesKey ? key : undefined) ?? drawn.key ?? form?.key;
    if (own === undefined) return [drawn];
    if (!isRead) this.keys.add(own);
    const keys = isRead && key === undefined && this.keys.size > 0 ? [...this.keys] : [own];
    return keys.map((each) => ({ ...drawn, key: each }));
  }

  drawn({ f, isRead, draw }: Probe, value?: Json): Call {
    const serial = isRead || value !== undefined ? 0 : this.#serial++;
    const drawn = draw?.(serial, this.#scene.runtime.random.fork("script").fork(serial));
    return { f, value: null, ...drawn, ...(value !== undefined && { value }) };
  }

  /** Returns the `completion`. */
  noted(step: Step, completion: Promise<Op>, sent: Sent): Promise<Op> {
    const { asked, named, isHeld = false, isRepeat = false } = sent;
    const { cluster, functions, nodes, plan, probes } = this.#scene;
    const damage = this.#damage;
    const stateOf = () => cluster.can.processes?.state(asked) ?? "running";
    const isExcused = (): boolean => damage.spans.length > 0 && !damage.isTolerable;
    const [wasDown, wasExcused, rest] = [stateOf() === "dead", isExcused(), damage.rest];
    const position = this.#steps.indexOf(step);
    const [form, isRead] = [formOf(functions, step.f), this.isRead(step.f)];
    const on = step.on === "any" ? undefined : step.on;
    const assess = (outcome: Op): string | undefined => {
      const { node = asked } = outcome;
      const isElsewhere = on !== undefined && nodes.includes(node) && !named?.includes(node);
      if (on !== undefined) this.#outcomes.noteServer(position, isElsewhere ? node : undefined);
      return whyUnheard(outcome, {
        asked,
        on,
        other: isElsewhere ? { node, isAway: !rest.includes(node) } : undefined,
        held: wasDown ? "down" : !isHeld ? undefined : stateOf() === "paused" ? "paused" : "cut off",
        mayStaySilent: wasExcused || isExcused(),
        isRead,
        isPlain: isRead || probes.some(({ f }) => f === step.f),
        listens: form?.listens === true,
        isRepeat,
        overlong: whyOverlong(form, step.value, plan.timeout),
      });
    };
    this.#outcomes.noteCall(position, completion.then(assess));
    if (this.expectsResults)
      this.#made.push(
        completion.then(({ index }) => ({
          step: position,
          completion: index,
          isHeld,
          ...(isHeld && (wasDown || stateOf() !== "running") && { isUnheard: true }),
        })),
      );
    return completion;
  }

  /** To be called with the completion of each call of a step, and of each probe. */
  noteOwn(completion: Op): void {
    this.#outcomes.noteOwnCall(completion);
  }

  /** Resolves once all noted calls have completed. */
  made(): Promise<StepCall[]> {
    return Promise.all(this.#made);
  }
}
