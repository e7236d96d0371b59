/** What one trial of a study has measured, as it travels from a worker and stands in a journal. */
import { z } from "zod";
import { MeasurementFields } from "../../decide/measurement.ts";
import { StoredFinding } from "../../findings/sightings.ts";
import { TrialResultFields } from "../trial.ts";
import { ServerLimit } from "./causes/server-limits.ts";
import { Ceiling, StepLoad } from "./load/capacity.ts";
import { ErrorCount } from "./load/errors.ts";
import { Curves, LoadFigures } from "./load/profile.ts";
import { Exercise } from "./mechanisms.ts";
import { InjectionOutage } from "./outages.ts";
import { Server } from "./server.ts";
import { GivenUp } from "./weakenings.ts";

/** What a run has measured in a part of its load. */
const Part = MeasurementFields.pick({ figures: true, histograms: true }).readonly();

/** One run of a candidate. The conclusion has only the scope, the load and the curves of all runs together. */
export const Reading = z
  .object({
    ...MeasurementFields.shape,
    ...TrialResultFields.pick({
      validity: true,
      summary: true,
      assertions: true,
      missedSteps: true,
    }).shape,
    /** Both are missing in a conclusion. */
    scope: TrialResultFields.shape.scope.exactOptional(),
    faults: TrialResultFields.shape.faults.exactOptional(),
    /** The faults whose limit was in force under load, and never throttled a node. */
    unreachedLimits: z.array(z.string()).readonly().exactOptional(),
    /** The TTL in seconds that the server granted instead of a shorter one. */
    raisedTtl: z.number().exactOptional(),
    /** Only the first run of a configuration has it. */
    server: Server.exactOptional(),
    /** The guarantees that its settings give up. Only the first run of a configuration has them, too. */
    givenUp: z.array(GivenUp).readonly().exactOptional(),
    /** If it is the first invalid run of its candidate, the line that names its violation. */
    headline: z.string().exactOptional(),
    /** The limit of the server that alone has kept the run from being valid. */
    serverLimit: ServerLimit.exactOptional(),
    /** Where the run is stored, if it is. */
    stored: StoredFinding.exactOptional(),
    /** In a conclusion, the path of its report, if it was stored. */
    report: z.string().exactOptional(),
    /** Set if the budget or an interruption has kept its figures from being compared. */
    isLate: z.boolean().exactOptional(),
    /** The outage of each injected fault. Missing in a run without faults. */
    outages: z.array(InjectionOutage).readonly().exactOptional(),
    /** Both are missing in a conclusion. */
    load: LoadFigures.exactOptional(),
    errors: z.array(ErrorCount).readonly().exactOptional(),
    /** The time of the scheduled faults, with and without its outages or, if it measures those, its failovers. */
    duringFaults: z
      .object({ all: Part, outsideOutages: Part, outsideFailovers: Part.exactOptional() })
      .readonly()
      .exactOptional(),
    curves: Curves.exactOptional(),
    /** If the load was raised in steps: the step that gave the capacity or a violation, and what ended the search early. */
    capacity: z.object({ load: StepLoad, ceiling: Ceiling.optional() }).readonly().exactOptional(),
    /** Whether the mechanisms of the system's options ran. */
    mechanisms: z.array(Exercise).readonly().exactOptional(),
    /** In the simulator, it is equal for two runs exactly if they went alike. */
    fingerprint: z.string().exactOptional(),
  })
  .readonly();
export type Reading = z.infer<typeof Reading>;
