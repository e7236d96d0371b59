/** A trial: one cell of a suite with one seed, and its result. */

import { z } from "zod";
import type { Tallies } from "../../../checkers/isolation/checker.ts";
import { groupBy } from "../../../core/history/group.ts";
import { type Failure, FailureFields } from "../../../core/result/failure.ts";
import { OmissionSchema, ScopeSchema } from "../../../core/result/schemas.ts";
import type { RunResult } from "../../../core/result.ts";
import { FaultCount, RunResultFields } from "../../../core/result.ts";
import { MeasurementFields } from "../../decide/measurement.ts";
import { Seen } from "../../findings/sightings.ts";
import { signatureOf } from "../../findings/violation.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { Accounts } from "../hunt/accounts.ts";
import type { Observation } from "../observation/observation.ts";
import { Unreached } from "../observation/unreached.ts";
import { OutsideCode } from "./outside-code.ts";
import { TalliesSchema } from "./phenomena.ts";

/** A violation by its checker and anomaly alone, as a matrix lists it under `known`. */
const Found = z
  .object({
    ...FailureFields.shape,
    summary: z.string(),
    /** The rerun that showed it, if the trial's own run did not. */
    run: z.string().exactOptional(),
  })
  .readonly();
type Found = z.infer<typeof Found>;

/** The result of one run. */
export interface Attempt
  extends Observation,
    Pick<RunResult, "traceHash">,
    Pick<Trial, "runs" | "injections" | "lowerBounds" | "histograms" | "missing" | "isWhole" | "outside"> {
  readonly failures: readonly Found[];
  /** What the run measured, by name: the figures that nights compare, `unserved`, `longest-outage`, and some counts. */
  readonly figures: { readonly [metric: string]: number };
  /** Only the workload `isolation` has these. */
  readonly phenomena?: Tallies | undefined;
}

/** The result of a run that was stored. */
export interface Kept extends Attempt, Pick<RunResult, "nondeterminism"> {
  /** Path of the run directory. */
  readonly run: string;
  /** The line that repeats it. */
  readonly repeat: string;
}

export function isKept(attempt: Attempt): attempt is Kept {
  return "run" in attempt;
}

/** A real trial whose first run was inconclusive. */
export const Retry = z.object({
  /** Why the first run was inconclusive, and the path of its directory. */
  why: z.string(),
  run: z.string(),
  /** The result of the second run, which is the trial's. If that run is unfinished, the first run counts. */
  second: z.enum(["valid", "invalid", "unknown", "unfinished"]),
});

export const TrialFields = z.object({
  ...RunResultFields.pick({ assertions: true, missedSteps: true }).shape,
  cell: z.string(),
  seed: z.number(),
  /** broken: it could not be run, and nothing is known of the system. */
  status: z.enum(["valid", "invalid", "unknown", "broken"]),
  /** Whether a usage error broke it, rather than an internal one. */
  refused: z.boolean().exactOptional(),
  summary: z.string(),
  /** Missing if the trial is broken. */
  scope: ScopeSchema.exactOptional(),
  /** The seed of a hunt, on the trial whose scope and counts include the hunt's cases. */
  search: z.number().exactOptional(),
  /** Beside `search`: what that search has never drawn or reached. Another shard may have done so. */
  missed: z.array(OmissionSchema).readonly().exactOptional(),
  /** Beside `search`: what its cases have reached, of the things that another shard may list as not tried. */
  reached: z.array(z.string()).readonly().exactOptional(),
  /** Beside `search`: the code that the search has not reached, and how many rounds and scripts it has checked. */
  unreached: Unreached.exactOptional(),
  checkedRounds: z.number().exactOptional(),
  checkedScripts: z.number().exactOptional(),
  /** For a single run of a hunt: its strategy, its workload and its CPU time. */
  strategy: z.string().exactOptional(),
  workload: z.string().exactOptional(),
  cpuSeconds: z.number().exactOptional(),
  /** In a hunt: the accounts of a trial that includes cases, and the faults that the hunt may draw. */
  accounts: Accounts.exactOptional(),
  failures: z.array(Found).readonly().exactOptional(),
  /** The violations of each run that failed, the trial's own first. A case has a plan of its own. */
  seen: z
    .array(
      z
        .object({
          ...Seen.unwrap().shape,
          /** In a round of a hunt's scripts, the strategy of the script. */
          strategy: z.string().exactOptional(),
          /** The plan that a hunt drew, or the variation of a scenario, if it failed. It has not passed the gate. */
          plan: z.record(z.string(), z.unknown()).readonly().exactOptional(),
        })
        .readonly(),
    )
    .readonly()
    .exactOptional(),
  /** If it failed: the plan that a hunt drew, that of a measuring run, or the variation of a scenario. It has not passed the gate. */
  plan: z.record(z.string(), z.unknown()).readonly().exactOptional(),
  /** How many runs it made, if it explored or repeated a scenario. */
  runs: z.number().exactOptional(),
  operations: z.number(),
  /** How many faults were injected in all its runs. Missing if the trial is broken. */
  injections: z.number().exactOptional(),
  /** The duration of the history, in virtual or real time. */
  seconds: z.number(),
  faults: z.array(FaultCount).readonly(),
  /** Missing on an internal error. */
  figures: z.record(z.string(), z.number()).readonly().exactOptional(),
  /** The metrics among `figures` whose true values may be far higher. */
  lowerBounds: z.array(z.string()).readonly().exactOptional(),
  /** Set for a measuring run, which has the test's plan with a steady load and probes. Only such a run has the next two fields. */
  isMeasuring: z.literal(true).exactOptional(),
  ...MeasurementFields.pick({ histograms: true, missing: true }).shape,
  /** Set if the run has failed, and yet has come to its end with all its nodes. */
  isWhole: z.literal(true).exactOptional(),
  /** What its nodes have run from outside the repository, if anything. */
  outside: z.array(OutsideCode).readonly().exactOptional(),
  phenomena: TalliesSchema.exactOptional(),
  /** Where the run is kept, and the line that repeats it; missing if it was not kept. */
  run: z.string().exactOptional(),
  repeat: z.string().exactOptional(),
  /** How often it failed, of how many attempts at the same plan; missing if it did not. */
  failed: z.object({ times: z.number(), of: z.number() }).readonly().exactOptional(),
  retried: Retry.readonly().exactOptional(),
  /** Milliseconds that the suite had run when the trial was over, interruptions left out. */
  elapsed: z.number(),
  /** The same for when the trial began, if that is known. */
  began: z.number().exactOptional(),
});
export interface Trial extends Readonly<z.infer<typeof TrialFields>> {}
export const Trial: z.ZodType<Trial> = withFormats(TrialFields, MIGRATIONS.trial);

/** A run that fails may end early, and its figures then do not count. An accepted bug may fail every run of a test. */
export function hasFigures({ status, isWhole }: Pick<Trial, "status" | "isWhole">): boolean {
  return status === "valid" || (status === "invalid" && isWhole === true);
}

export function failuresIn({ failures = [] }: Trial): readonly Found[] {
  return failures;
}

/**
 * The kinds that distinguish a simulated trial that is not valid from others of its cell. One run of each kind is
 * stored.
 */
export function kindsOf(
  cell: string,
  failures: readonly Failure[],
  status: Trial["status"],
): readonly string[] {
  return (failures.length === 0 ? [status] : failures.map(signatureOf)).map((kind) => `${cell} ${kind}`);
}

/** The first of each signature. */
export function distinct<F extends Failure>(failures: readonly F[]): readonly F[] {
  return [...groupBy<F, string>(failures, signatureOf).values()].map(([first]) => first);
}

export function keyOf({ cell, seed, isMeasuring }: Pick<Trial, "cell" | "seed" | "isMeasuring">): string {
  return `${cell} ${seed}${isMeasuring ? " measuring" : ""}`;
}

/** Keeps only the last outcome of a trial that was run again. */
export function latest(trials: readonly Trial[]): readonly Trial[] {
  return [...new Map(trials.map((trial) => [keyOf(trial), trial])).values()];
}
