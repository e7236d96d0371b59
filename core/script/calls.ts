/** Turns the steps of a script into calls, and keeps what became of them if the script expects results. */

import type { Call, Json, NodeId, Op } from "../history/op.ts";
import type { StepCall } from "../history/step-calls.ts";
import { UsageError } from "../usage-error.ts";
import type { Probe } from "../workload.ts";
import { expectedOf, formOf, isValueExpected } from "./functions.ts";
import type { Outcomes } from "./outcomes.ts";
import type { Scene } from "./scene.ts";
import type { Step } from "./steps.ts";

/** Above the serials of a load, and of the runner's own writes. */
const BESIDE_LOAD = 2_000_000;

/** The errors of a call that found no process listening. */
const NOT_LISTENING = /\b(?:ECONNREFUSED|no connection)\b/;

export class Calls {
  /** The keys that the script has written, the latest last. */
  readonly keys = new Set<string>();
  readonly expectsResults: boolean;
  readonly #scene: Scene;
  readonly #outcomes: Outcomes;
  readonly #steps: readonly Step[];
  readonly #made: Promise<StepCall>[] = [];
  #serial: number;

  constructor(scene: Scene, outcomes: Outcomes) {
    const steps = scene.plan.scriptSteps;
    this.#scene = scene;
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

  /** Returns the `completion`. `held` is the node of the call, if a fault holds that. */
  noted(step: Step, completion: Promise<Op>, held?: NodeId): Promise<Op> {
    const stateOf = () => (held && this.#scene.cluster.can.processes?.state(held)) || "running";
    const wasDown = stateOf() === "dead";
    const position = this.#steps.indexOf(step);
    const whyUnheard = (outcome: Op): string | undefined => {
      if (!("error" in outcome)) return undefined;
      const { f, type, node, error } = outcome;
      if (wasDown) return `${held} was down during its ${f}`;
      // A write that waits at a paused node is still applied when the node resumes.
      if (stateOf() === "paused" && this.isRead(f)) return `${held} stayed paused during its ${f}`;
      if (held === undefined && NOT_LISTENING.test(error)) return `${node} did not hear its ${f} (${error})`;
      // Other functions may be refused for what they ask, as when a lock is taken.
      const isPlain = this.isRead(f) || (type === "fail" && this.#scene.probes.some((each) => each.f === f));
      return isPlain && (step.on ?? "any") === "any" ? `no node served its ${f} (${error})` : undefined;
    };
    this.#outcomes.noteCall(position, completion.then(whyUnheard));
    if (this.expectsResults)
      this.#made.push(
        completion.then(({ index }) => ({
          step: position,
          completion: index,
          isHeld: held !== undefined,
          ...((wasDown || stateOf() !== "running") && { isUnheard: true }),
        })),
      );
    return completion;
  }

  /** Resolves once all noted calls have completed. */
  made(): Promise<StepCall[]> {
    return Promise.all(this.#made);
  }
}
