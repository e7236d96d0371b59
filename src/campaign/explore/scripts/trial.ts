/** One small script: a plan in, JSON out. */
import { z } from "zod";
import { fields } from "../../../../core/history/fault-spans.ts";
import { unmetIn } from "../../../../core/history/unmet.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { locationOf } from "../../../findings/sightings.ts";
import { kindOf } from "../../../findings/violation.ts";
import { notRepeated } from "../../../run/repeatability.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import type { TrialContext, TrialKind } from "../../executor/executor.ts";
import { type Observation, observe } from "../../hunt/trial.ts";
import { type Breakdown, breakdown } from "../../trial.ts";

interface ScriptTask {
  readonly plan: PlanInput;
  /** The kinds of violation for which a run is already stored. */
  readonly known: readonly string[];
}

const Calls = z.array(z.object({ name: z.string(), target: z.string(), count: z.int() }));

interface ScriptObservation extends Observation {
  /** Whether each of its kinds of fault took effect. */
  readonly isHit: boolean;
  /** What the script waited for in vain. */
  readonly lack?: string | undefined;
  /** The kinds of call that the nodes made while a restart waited for another. */
  readonly calls?: z.infer<typeof Calls> | undefined;
}

export type ScriptResult = ScriptObservation | Breakdown;

export const scriptTrial: TrialKind<ScriptTask, ScriptResult> = {
  name: "script",
  task: (plan) => z.object({ plan, known: z.array(z.string()) }),
  run: (task, context) =>
    runScript(task, context).catch((error: unknown) => {
      context.signal?.throwIfAborted();
      return breakdown(error);
    }),
};

async function runScript({ plan, known }: ScriptTask, context: TrialContext): Promise<ScriptObservation> {
  const { coverage: _, ...run } = await runInMemory(plan, context.project, undefined, {
    signal: context.signal,
  });
  const seen: ScriptObservation = {
    ...observe(plan.workload ?? "", run),
    features: [],
    isHit: !run.result.vacuous,
    lack: unmetIn(run.history)?.lack,
    calls: callsIn(run),
  };
  if (seen.violations.every((each) => known.includes(kindOf(each)))) return seen;
  const again = await context.keep(plan, run.result);
  if (again.result.validity !== "invalid")
    throw notRepeated(
      again.result,
      `two runs of one script differ: only the first was invalid (${seen.summary})`,
    );
  return { ...seen, stored: locationOf(again) };
}

function callsIn({ history }: Pick<Run, "history">): ScriptObservation["calls"] {
  const heal = history.nemesis.find(({ f, type }) => f === "heal-restart" && type === "ok");
  return Calls.safeParse(fields(heal?.value ?? null).seen).data;
}
