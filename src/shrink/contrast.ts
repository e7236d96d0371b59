/**
 * What a small failing run depends on, found by experiment: its script is run again with one thing changed.
 *
 * Any change gives a run another course, so that one run which passes proves nothing. A change counts if the script as it
 * is fails with many seeds, and with the change with none of them.
 */

import { type Plan, type ScriptedCall, UsageError } from "../plan.ts";
import type { Contrast, Contrasts } from "../result.ts";
import type { Run } from "../runner/run.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { ShrinkHints } from "../workload.ts";
import { CRASH, type Failure, failureOf, LIVENESS, shows } from "./failure.ts";
import { operationsOf } from "./script.ts";
import { variations } from "./variations.ts";

const SEEDS = 20;
/** With the seed that was known to fail: 6 of the others against none come about by chance once in a hundred times (Fisher). */
const OFTEN = 7;
/** A longer script has too many variations to run, or to read. */
const MOST_CALLS = 16;
/** Of the simulator, in one run: some ten milliseconds. */
const MOST_EVENTS = 10_000;

type Play = (plan: Plan) => Promise<Run>;

/**
 * Of `failed`, which is the run of `plan` in the simulator. Undefined if that is no short script, if it fails too rarely
 * with other seeds, or if it only took too long. At most 40 runs for each variation; the same every time.
 */
export async function contrasts(
  plan: Plan,
  failed: Run,
  { run, workload }: { readonly run: Play; readonly workload: ShrinkHints },
): Promise<Contrasts | undefined> {
  const { script } = plan;
  const failure = failureOf(failed.result);
  const begun = failed.result.phases.load;
  if (script === undefined || script.length > MOST_CALLS || begun === undefined) return undefined;
  if (failure === undefined || LIVENESS.has(failure.checker)) return undefined;
  if (failed.result.counts.events > MOST_EVENTS) return undefined;
  const courses = new Courses(run, begun / SECOND);
  let failing = 0;
  for await (const { result } of courses.of(plan)) if (shows(result, failure)) failing++;
  if (failing < OFTEN) return undefined;
  const cures: Contrast[] = [];
  for (const { plan: varied, change, call = -1 } of variations(plan, workload)) {
    if (change === undefined) continue;
    const passed = await courses.passing(varied, failure);
    if (passed === undefined) continue;
    const operation = operationsOf(plan, failed.history)[call]?.invokeIndex;
    const after = operationsOf(varied, passed.history)[call];
    cures.push({
      change,
      ...(operation === undefined ? {} : { operation }),
      ...(after?.type === "ok" ? { answer: after.output } : {}),
    });
  }
  return { seeds: SEEDS, failing, cures };
}

/** The runs of a script with one seed after another, its own first. */
class Courses {
  readonly #run: Play;
  /** The second at which the cluster was ready for the script, in the run that its times are of. */
  readonly #begun: number;
  /** The same of others, by the plan without its script. */
  readonly #ready = new Map<string, number>();

  constructor(run: Play, begun: number) {
    this.#run = run;
    this.#begun = begun;
  }

  /** The first election takes longer with one seed than with another: calls keep their distance from its end. */
  async *of(plan: Plan): AsyncGenerator<Run> {
    for (let i = 0; i < SEEDS; i++) {
      const idle = { ...plan, seed: (plan.seed + i) % 2 ** 53, script: [] };
      const name = JSON.stringify(idle);
      const ready = this.#ready.get(name) ?? ((await this.#run(idle)).result.phases.load ?? 0) / SECOND;
      this.#ready.set(name, ready);
      const later = (call: ScriptedCall) => ({ ...call, at: Math.max(0, call.at + (ready - this.#begun)) });
      yield await this.#run({ ...idle, script: (plan.script ?? []).map(later) });
    }
  }

  /** The first run, if none breaks any promise, and the checker that had objected could judge many. */
  async passing(plan: Plan, { checker }: Failure): Promise<Run | undefined> {
    const judged: Run[] = [];
    try {
      for await (const course of this.of(plan)) {
        const { validity, verdicts } = course.result;
        if (validity === "invalid") return undefined;
        if (
          checker === CRASH ||
          verdicts.some((each) => each.checker === checker && each.validity === "valid")
        )
          judged.push(course);
      }
    } catch (error) {
      // A setting at its default may contradict another.
      if (error instanceof UsageError) return undefined;
      throw error;
    }
    return judged.length >= OFTEN ? judged[0] : undefined;
  }
}
