/** The trial kind of suites: it runs a plan and returns its result. */

import { talliesIn } from "../../../checkers/isolation/checker.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { injectionsOf } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { sumOf } from "../../../core/statistics.ts";
import { violationsOf } from "../../findings/violation.ts";
import type { StoredRun } from "../../run/stored-run.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import { asRun, type HuntTask, huntTrial, playTask } from "../hunt/trial.ts";
import { runMetered } from "../observation/cost.ts";
import { type Observation, observe } from "../observation/observation.ts";
import { figuresOfRun } from "./figures.ts";
import { outsideCodeOf } from "./outside-code.ts";
import { type Attempt, distinct, type Kept } from "./trial.ts";

export function attemptOf(run: Run, { workload = "" }: PlanInput, log?: Iterable<string>): Attempt {
  return attemptWith(observe(workload, run, log), run);
}

function attemptWith(seen: Observation, run: Run): Attempt {
  return {
    ...seen,
    traceHash: run.result.traceHash,
    failures: distinct(violationsOf(run, true).map((each) => ({ ...each.failure, summary: each.summary }))),
    ...figuresOfRun(run),
    injections: sumOf(run.result.faults.map(injectionsOf)),
    phenomena: talliesIn(run.result.verdicts),
  };
}

async function withOutsideCode<Result extends Attempt>(
  attempt: Result,
  plan: PlanInput,
  { project }: TrialContext,
): Promise<Result> {
  const outside = await outsideCodeOf(plan, project);
  return outside.length === 0 ? attempt : { ...attempt, outside };
}

export const suiteTrial: TrialKind<PlanInput, Attempt | Kept> = {
  name: "suite",
  reportsCpu: true,
  task: (plan) => plan,
  async run(plan, context) {
    const run = await runMetered(plan, context);
    return withOutsideCode(await ended(plan, run, attemptOf(run, plan), context), plan, context);
  },
};

/** The same for a run that a hunter has drawn. */
export const drawnSuiteTrial: TrialKind<HuntTask, Attempt | Kept> = {
  ...huntTrial,
  name: "suite-drawn",
  async run(task, context) {
    const { run, seen } = await playTask(task, context);
    return ended(asRun(task, seen).plan, run, attemptWith(seen, run), context);
  },
};

async function ended(plan: PlanInput, run: Run, attempt: Attempt, context: TrialContext): Promise<Attempt> {
  // A run that was cut short cannot be confirmed by a second one, so it is stored as it is.
  if (run.result.cutShort) return keptOf(await context.keep(plan, run));
  if (attempt.validity === "invalid") context.suspect?.(attempt.violations.map(({ signature }) => signature));
  return attempt;
}

/** Like `suiteTrial`, but a run that is valid is stored too. A whole run that fails is stored later, by a second run. */
export const keptSuiteTrial: TrialKind<PlanInput, Attempt | Kept> = {
  ...suiteTrial,
  name: "suite-kept",
  async run(plan, context) {
    const { keepIf, suspect } = context;
    const attempts: Attempt[] = [];
    const isWanted = (run: Run): boolean => {
      attempts.push(attemptOf(run, plan));
      return run.result.validity === "valid" || run.result.cutShort !== undefined;
    };
    // Messages would take a fifth of a night's time, and explain nothing in a run that has passed.
    const stored = await keepIf(plan, isWanted, { messages: false });
    const attempt = await withOutsideCode(attempts[0] as Attempt, plan, context);
    if (attempt.validity === "invalid") suspect?.(attempt.violations.map(({ signature }) => signature));
    return stored ? { ...attempt, run: stored.directory.path, repeat: stored.repeat } : attempt;
  },
};

export function keptOf(run: StoredRun): Kept {
  const { nondeterminism } = run.result;
  return {
    ...attemptOf(run, run.plan, run.directory.logLines()),
    ...(nondeterminism !== undefined && { nondeterminism }),
    run: run.directory.path,
    repeat: run.repeat,
  };
}

/** The same trial on a real cluster. */
export const realSuiteTrial: TrialKind<PlanInput, Kept> = {
  ...suiteTrial,
  name: "suite-real",
  isSerial: () => true,
  run: async (plan, context) => withOutsideCode(keptOf(await context.keep(plan)), plan, context),
};
