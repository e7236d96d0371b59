/** A trial of a study: one run, which is measured, and stored if no command repeats it, or it is the first of its candidate to break a guarantee. */
import { z } from "zod";
import { unlessThrown } from "../../../core/attempt.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { storyOf } from "../../../reports/explain/story.ts";
import { locationOf } from "../../findings/sightings.ts";
import { explainerOf, isDeterministic, type Registry } from "../../registry.ts";
import { runInMemory, type StoredRun } from "../../run/stored-run.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import type { Reading } from "./conclusion.ts";
import { Measured } from "./metrics.ts";
import { isRepeatable } from "./study.ts";

export interface TuneTask {
  readonly plan: PlanInput;
  readonly seed: number;
  /** The faults that are part of the network conditions. Workers of a queue read them under this key. */
  readonly weather: readonly string[];
  /** Names of the metrics. */
  readonly wanted: readonly string[];
  /** Whether to store the run if it is invalid. */
  readonly keep?: boolean | undefined;
}

export const tuneTrial: TrialKind<TuneTask, Reading> = {
  name: "tune",
  task: (plan) =>
    z.object({
      plan,
      seed: z.number(),
      weather: z.array(z.string()),
      wanted: z.array(z.string()),
      keep: z.boolean().optional(),
    }),
  isSerial: ({ plan }) => !isDeterministic(plan),
  async run({ plan, seed, weather, wanted, keep = false }, context) {
    const isKept = ({ result }: Run): boolean =>
      !isRepeatable(plan) || (keep && result.validity === "invalid");
    const seeded = { ...plan, seed };
    const [run, stored] = await (isDeterministic(plan) ? simulated : real)(seeded, isKept, context);
    const { validity, summary, scope, assertions } = run.result;
    const headline = stored && headlineOf(stored, context.project);
    return {
      seed,
      samples: new Measured(run, weather).samples(wanted),
      validity,
      summary,
      ...(headline && { headline }),
      ...(stored && { stored: locationOf(stored) }),
      ...(scope && { scope }),
      ...(assertions && { assertions }),
    };
  },
};

type Runner = (
  plan: PlanInput,
  isKept: (run: Run) => boolean,
  context: TrialContext,
) => Promise<readonly [Run, StoredRun | undefined]>;

/** It is run again to be stored, since recording the messages of every run costs more. */
const simulated: Runner = async (plan, isKept, { project, signal, keep }) => {
  const run = await runInMemory(plan, project, undefined, { signal });
  return [run, isKept(run) ? await keep(plan, run.result) : undefined];
};

/** A real run cannot be repeated, so it is always recorded. That also gives all runs the same overhead. */
const real: Runner = async (plan, isKept, { keepIf }) => {
  const runs: Run[] = [];
  const stored = await keepIf(plan, (run) => {
    runs.push(run);
    return isKept(run);
  });
  return [runs[0] as Run, stored];
};

/** A headline quotes values of the history, so they are masked as in the report. */
function headlineOf({ directory, plan, result }: StoredRun, project: Registry): string | undefined {
  if (result.validity !== "invalid") return undefined;
  return unlessThrown(() => storyOf(directory.readMasked(), explainerOf(plan, project)))?.headline;
}
