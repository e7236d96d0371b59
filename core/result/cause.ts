/** The cause of a failure, as found by running it again with changes. Each statement comes with the counts of its runs. */
import { z } from "zod";

/** How many runs were made, and how many of them failed in the same way. */
export const Tally = z.object({ runs: z.number(), failed: z.number() }).readonly();
export type Tally = z.infer<typeof Tally>;

/** The runs with a fault or a setting, and those without it. */
export const Comparison = z
  .object({
    with: Tally,
    without: Tally,
    /** Whether no run failed without it, and so many failed with it that the difference is significant. */
    isNeeded: z.boolean(),
  })
  .readonly();
export type Comparison = z.infer<typeof Comparison>;

export const FaultEvidence = z.object({ ...Comparison.unwrap().shape, fault: z.string() }).readonly();
export type FaultEvidence = z.infer<typeof FaultEvidence>;

/** A moment of a run, how many futures were drawn from there on, and how many of them failed as the run did. */
export const Moment = z
  .object({
    /** Seconds since the start. */
    at: z.number(),
    futures: z.number(),
    failed: z.number(),
  })
  .readonly();
export type Moment = z.infer<typeof Moment>;

/** Blocks of the user's code that ran in all `failing` runs, and in few of the `passing` ones. */
export const Suspects = z
  .object({
    failing: z.number(),
    passing: z.number(),
    blocks: z
      .array(
        z
          .object({
            /** The path, relative to the working directory. */
            file: z.string(),
            line: z.number(),
            /** The column at which the block begins, from 0, and the one at which it ends if that is in the same line. */
            column: z.number(),
            endColumn: z.number().exactOptional(),
            /** The block's first source lines. */
            source: z.array(z.string()).readonly(),
            /** How many passing runs executed the block. */
            passing: z.number(),
          })
          .readonly(),
      )
      .readonly(),
  })
  .readonly();
export type Suspects = z.infer<typeof Suspects>;

const CauseFields = z.object({
  /** The failure that the experiments looked for. */
  failure: z.object({ checker: z.string(), anomaly: z.string() }).readonly(),
  /** True if it is read with the original of the shrunk run. That has another seed and size, so none of it need hold there. */
  isOfAnotherRun: z.literal(true).exactOptional(),
  /** When the campaign that made the experiments started, in ISO 8601, if that was an earlier one. */
  foundAt: z.string().exactOptional(),
  /** The kinds of faults that are left in the shrunk run. Empty if the failure needs no fault. */
  faults: z.array(FaultEvidence).readonly(),
  /** The other fault kinds of the original run, which the failure does not need. */
  removed: z.array(z.string()).readonly(),
  /** The settings of a shrunk script by roles that are not at their default, each as "path=value". */
  settings: z
    .array(z.object({ ...Comparison.unwrap().shape, setting: z.string() }).readonly())
    .readonly()
    .exactOptional(),
  /** The fault that Faultline added at the end of the shrunk run, if the failure came after it. It was not tested. */
  ending: z.string().exactOptional(),
  /** How often new runs of the shrunk plan failed. Only real clusters have this. */
  repeated: Tally.exactOptional(),
  /** Only simulated runs have futures. Their times are those of the shrunk run. */
  futures: z
    .object({ proved: z.number(), moments: z.array(Moment).readonly() })
    .readonly()
    .optional(),
  /** The suspect lines of a guest's code, if any stand out. */
  suspects: Suspects.exactOptional(),
});
export interface Cause extends Readonly<z.infer<typeof CauseFields>> {}
export const Cause: z.ZodType<Cause> = CauseFields;
