/**
 * Finds by experiment what a small failing run depends on: its script is run again with one thing changed.
 *
 * Any change alters the whole run, so one passing run proves nothing. A change counts if the original script
 * fails with many seeds, and the changed one with none of them.
 */

import type { SearchableSystem } from "../../../core/plan/hints.ts";
import type { Plan } from "../../../core/plan.ts";
import { anomaliesOf, type Failure, failureOf, LIVENESS, shows } from "../../../core/result/failure.ts";
import { type Contrast, type Contrasts, CRASH } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { operationsOf, scripted } from "../../../core/script/recorded.ts";
import type { Experiment, ShrinkHints } from "../../../core/workload.ts";
import { compare, remembering, type Source, tally } from "./comparison.ts";
import { PlanSpace } from "./plan-space.ts";
import { variations } from "./variations.ts";

const SEEDS = 20;
/** How many seeds must fail, including the known one. 6 of the others against none has p = 0.01 in Fisher's test. */
const OFTEN = 7;
const BUDGET = { with: { runs: SEEDS, passes: SEEDS - OFTEN + 1 }, without: { runs: SEEDS, failures: 1 } };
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
  const runAt = reseeding(run, begun / SECOND);
  const control: Source = remembering(async (own, i) => shows((await runAt(own, i)).result, failure));
  const { failed: failing } = await tally(plan, control, BUDGET.with);
  if (failing < OFTEN) return undefined;
  const cures: Contrast[] = [];
  const space = new PlanSpace(plan, system);
  const options = Object.keys(space.options(plan));
  for (const { plan: varied, change, call = -1 } of variations(plan, workload, space, options)) {
    if (change === undefined) continue;
    let passed: Run | undefined;
    const seeds: Source = async (each, i) => {
      if (each === plan) return control(plan, i);
      const tried = await runAt(each, i);
      // A cure violates no guarantee at all, and the checker of the failure must be able to check its runs.
      if (!isPassed(tried, failure)) return tried.result.validity === "invalid" || "unclear";
      passed ??= tried;
      return false;
    };
    const { without } = await compare({ from: plan, to: varied }, seeds, BUDGET);
    if (passed === undefined || without.failed > 0 || without.runs < OFTEN) continue;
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

/**
 * Runs a script with one seed after another, its own first. The first election takes longer with some seeds, so calls
 * keep their distance from its end, which was second `begun` of the run that their times come from.
 */
function reseeding(run: Play, begun: number): (plan: Plan, position: number) => Promise<Run> {
  const readyAt = remembering(async (idle: Plan) => ((await run(idle)).result.phases.load ?? 0) / SECOND);
  return async (plan, position) => {
    const idle = { ...plan, seed: (plan.seed + position) % 2 ** 53, script: [] };
    const delay = (await readyAt(idle)) - begun;
    const script = plan.script?.map((call) => ({ ...call, at: Math.max(0, call.at + delay) }));
    return run({ ...idle, script });
  };
}
