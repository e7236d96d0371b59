/** What one trial of a study has measured, as it travels from a worker and stands in a journal. */
import { z } from "zod";
import type { StoredFinding } from "../../findings/sightings.ts";
import { AssertionsOutline, ScopeOutline } from "../../store/stored-json.ts";
import type { TrialResult } from "../trial.ts";
import { Ceiling, StepLoad } from "./load/capacity.ts";
import { Curves, LoadFigures } from "./load/profile.ts";
import type { Sample } from "./metrics.ts";

/** One run of a candidate. The conclusion has only the scope, the load and the curves of all runs together. */
export interface Reading extends Pick<TrialResult, "validity" | "summary" | "scope" | "assertions"> {
  readonly seed: number;
  /** If it is the first invalid run of its candidate, the line that names its violation. */
  readonly headline?: string;
  /** Where the run is stored, if it is. */
  readonly stored?: StoredFinding;
  /** In a conclusion, the path of its report, if it was stored. */
  readonly report?: string;
  readonly samples: { readonly [metric: string]: Sample };
  /** Missing in the runs of earlier releases, which counted latency from sending and left failed requests out. */
  readonly load?: LoadFigures;
  readonly curves?: Curves;
  /** If the load was raised in steps: the step that gave the capacity or a violation, and what ended the search early. */
  readonly capacity?: { readonly load: StepLoad; readonly ceiling?: Ceiling | undefined };
  /** In the simulator, it is equal for two runs exactly if they went alike. */
  readonly fingerprint?: string;
}

export const ReadingOutline = z.object({
  seed: z.number(),
  validity: z.string(),
  summary: z.string(),
  headline: z.string().optional(),
  stored: z.object({ directory: z.string(), report: z.string(), repeat: z.string() }).optional(),
  samples: z.record(z.string(), z.object({ value: z.number() })),
  scope: ScopeOutline,
  assertions: AssertionsOutline,
  load: LoadFigures.optional(),
  curves: Curves.optional(),
  capacity: z.object({ load: StepLoad, ceiling: Ceiling.optional() }).optional(),
  fingerprint: z.string().optional(),
});
