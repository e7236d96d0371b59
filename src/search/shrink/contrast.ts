/**
 * Finds by experiment what a small failing run depends on: its script is run again with one thing changed.
 *
 * Any change alters the whole run, so one passing run proves nothing. A change counts if the original script
 * fails with many seeds, and the changed one with none of them.
 */

import type { SearchableSystem } from "../../../core/plan/hints.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import { anomaliesOf, type Failure, failureOf, LIVENESS, shows } from "../../../core/result/failure.ts";
import { type Contrast, type Contrasts, CRASH } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { operationsOf, scripted } from "../../../core/script/recorded.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Experiment, ShrinkHints } from "../../../core/workload.ts";
import { PlanSpace } from "./plan-space.ts";
import { variations } from "./variations.ts";

const SEEDS = 20;
/** How many seeds must fail, including the known one. 6 of the others against none has p = 0.01 in Fisher's test. */
const OFTEN = 7;
/** A longer script has too many variations to run, or to read. */
const MOST_CALLS = 16;
/** The limit on simulated events in one run, which is some ten milliseconds of CPU time. */
const MOST_EVENTS = 10_000;

type Play = (plan: Plan) => Promise<Run>;

/**
 * The contrasts of `failed`, which is the simulated run of `plan`. Undefined if that is not a short script, if it fails
 * too rarely with other seeds, or if it only took too long. Makes at most 40 runs for each variation, and is
 * deterministic.
 */
export async function contrasts(
  plan: Plan,
  failed: Run,
  {
    run,
    workload,
    system,
  }: { readonly run: Play; readonly workload: ShrinkHints; readonly system: SearchableSystem },
): Promise<Contrasts | undefined> {
  const { script } = plan;
  const failure = failureOf(failed.result);
  const begun = failed.result.phases.load;
  if (plan.scriptSteps !== undefined) return undefined;
  if (script === undefined || script.length > MOST_CALLS || begun === undefined) return undefined;
  if (failure === undefined || LIVENESS.has(failure.checker)) return undefined;
  if (failed.result.counts.events > MOST_EVENTS) return undefined;
  const courses = new Courses(run, begun / SECOND);
  let failing = SEEDS;
  for await (const { result } of courses.of(plan))
    if (!shows(result, failure) && --failing < OFTEN) return undefined;
  const cures: Contrast[] = [];
  const space = new PlanSpace(plan, system);
  const options = Object.keys(space.options(plan));
  for (const { plan: varied, change, call = -1 } of variations(plan, workload, space, options)) {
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
  const experiments = await experiment(plan, failed, failure, run, workload);
  return { seeds: SEEDS, failing, cures, ...(experiments.length > 0 && { experiments }) };
}

/**
 * Runs the workload's experiments, but only for a failure that needs neither a fault nor a race, so that one run of
 * each decides.
 */
async function experiment(
  plan: Plan,
  { history, result }: Run,
  failure: Failure,
  run: Play,
  { experiments }: ShrinkHints,
): Promise<NonNullable<Contrasts["experiments"]>> {
  if (experiments === undefined || history.nemesis.length > 0) return [];
  const begun = (result.phases.load ?? 0) / SECOND;
  const inTurn = (calls: Experiment["calls"]): Promise<Run> =>
    run(
      scripted(
        plan,
        calls.map((call, i) => ({ thread: 0, ...call, at: begun + i })),
      ),
    );
  const calls = history.client
    .toSorted((a, b) => a.completeTime - b.completeTime)
    .map(({ process, f, key, input }) => ({
      thread: process % plan.concurrency,
      f,
      ...(key !== undefined && { key }),
      value: input,
    }));
  const control = await inTurn(calls);
  // Any anomaly of the checker counts: a cycle of transactions has another name once they do not overlap.
  const anomaly = anomaliesOf(control.result, failure.checker).at(0);
  const outcomes = [];
  for (const { change, means, calls: changed } of anomaly === undefined ? [] : experiments(calls, anomaly)) {
    const tried = await inTurn(changed);
    const last = tried.history.client.at(-1);
    const found = anomaliesOf(tried.result, failure.checker)[0]?.explanation;
    if (last?.type === "ok" && (found !== undefined || isPassed(tried, failure)))
      outcomes.push({
        change,
        answer: last.output,
        ...(found !== undefined && { found }),
        ...(means && { conclusion: found === undefined ? means.passing : means.failing }),
      });
  }
  return outcomes;
}

/** Whether a run violates no guarantee, and the checker of the original failure was able to check it. */
export function isPassed(
  { result: { validity, verdicts } }: Pick<Run, "result">,
  { checker }: Failure,
): boolean {
  const isChecked = verdicts.some((each) => each.checker === checker && each.validity === "valid");
  return validity !== "invalid" && (checker === CRASH || isChecked);
}

/** The runs of a script with one seed after another, its own first. */
class Courses {
  readonly #run: Play;
  /** The time in seconds at which the cluster was ready, in the run that the script's times come from. */
  readonly #begun: number;
  /** The same time for other runs, keyed by the plan without its script. */
  readonly #ready = new Map<string, number>();

  constructor(run: Play, begun: number) {
    this.#run = run;
    this.#begun = begun;
  }

  /** The first election takes longer with some seeds, so calls are shifted to keep their distance from its end. */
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

  /** The first run, if no run violates a guarantee, and the checker of the original failure was able to check many. */
  async passing(plan: Plan, failure: Failure): Promise<Run | undefined> {
    const checked: Run[] = [];
    try {
      for await (const course of this.of(plan)) {
        if (course.result.validity === "invalid") return undefined;
        if (isPassed(course, failure)) checked.push(course);
      }
    } catch (error) {
      // A setting at its default may contradict another.
      if (error instanceof UsageError) return undefined;
      throw error;
    }
    return checked.length >= OFTEN ? checked[0] : undefined;
  }
}
