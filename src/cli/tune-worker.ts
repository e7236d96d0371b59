/** What a worker thread of a study does: one run, of which only what was measured is kept. */
import type { PlanInput } from "../../core/plan.ts";
import type { Reading } from "../campaign/tune/conclusion.ts";
import { Measured } from "../campaign/tune/metrics.ts";
import { tryPlan } from "./trial.ts";

export interface TuneTask {
  readonly plan: PlanInput;
  readonly seed: number;
  /** Faults that belong to the network. */
  readonly weather: readonly string[];
  /** Names of the metrics. */
  readonly wanted: readonly string[];
}

export default async function measure({ plan, seed, weather, wanted }: TuneTask): Promise<Reading> {
  const done = await tryPlan({ ...plan, seed });
  const { validity, summary } = done.result;
  return { seed, samples: new Measured(done, weather).samples(wanted), validity, summary };
}
