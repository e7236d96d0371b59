/** What a study knows and says of one configuration in one network. */

import { z } from "zod";
import { UncheckedPlan } from "../../../core/result/schemas.ts";
import { StoredFinding } from "../../findings/sightings.ts";
import type { Runs } from "./effect.ts";
import { Groups } from "./groups.ts";
import { ErrorCount } from "./load/errors.ts";
import { Curves, LoadFigures } from "./load/profile.ts";
import { Exercise } from "./mechanisms.ts";
import { FaultOutages } from "./outages.ts";
import type { Asked } from "./questions.ts";
import { Reading } from "./reading.ts";
import { Server } from "./server.ts";
import { Figures } from "./words.ts";

/**
 * `best` has the best mean of the goal among those within the limits. Compared with it, `as good` is equivalent within the
 * study's margin, `worse` is significantly worse, and `undecided` is not shown to be either. `bad` exceeds a limit or had
 * an invalid run, `doubtful` may exceed a limit, had no valid run or is incomplete. `measured` is for a study that is vacuous or has no goal.
 */
export const Standing = z.enum(["best", "as good", "undecided", "worse", "doubtful", "bad", "measured"]);
export type Standing = z.infer<typeof Standing>;

/**
 * How a metric compares with the baseline's. `no worse` rules out a loss beyond the margin. More seeds would not decide an
 * `unmeasured` one, since its figures are missing, are only bounds, or leave out the cost of bytes.
 */
const Change = z.enum(["worse", "better", "no worse", "undecided", "unmeasured"]);
export type Change = z.infer<typeof Change>;

const RatedFields = z.object({
  ...Figures.unwrap().shape,
  network: z.string(),
  setting: z.string(),
  plan: UncheckedPlan,
  /** The system with its version, and its settings in the server's own terms. */
  server: Server.exactOptional(),
  standing: Standing,
  /** The reason for its standing. */
  reason: z.string(),
  /** Its goal, compared with that of the `best` in its network. */
  comparison: z
    .object({ verdict: z.enum(["better", "worse", "equivalent", "undecided"]) })
    .readonly()
    .exactOptional(),
  /** In a study without a goal or limits, by metric. The baseline itself has none. */
  changes: z.record(z.string(), Change).readonly().exactOptional(),
  /** The metrics other than the goal in which it differs significantly from the `best`. */
  differences: z
    .record(z.string(), z.enum(["better", "worse"]))
    .readonly()
    .exactOptional(),
  /** By metric, the two groups into which its runs fall. Missing if no metric of the study has such groups. */
  groups: z.record(z.string(), Groups).readonly().exactOptional(),
  /** The guarantees that its own settings give up. Missing if there are none. */
  givesUp: z.array(z.string()).readonly().exactOptional(),
  /** The kinds of fault that took effect in its runs. */
  faults: z.array(z.string()).readonly().exactOptional(),
  /** The typical and the longest outage of each scheduled fault, and of each kind of random fault. */
  outages: z.array(FaultOutages).readonly().exactOptional(),
  /** The faults whose limit on CPU time or bandwidth was in force, and throttled no node in any run. */
  unreachedLimits: z.array(z.string()).readonly().exactOptional(),
  /** The TTL in seconds that the server granted instead of a shorter one. */
  raisedTtl: z.number().exactOptional(),
  /** Whether it keeps all of the study's limits; missing if there are none, or if the runs do not decide that. */
  keepsLimits: z.boolean().exactOptional(),
  /** The limited metrics for which the runs do not decide that. */
  openLimits: z.array(z.string()).readonly().exactOptional(),
  /** The error that most of its unserved requests got, and their number in all runs. */
  commonestError: ErrorCount.exactOptional(),
  /** If more seeds would not decide that comparison, this says why. */
  obstacle: z.string().exactOptional(),
  /** Set if its runs have left out something that a pass requires, such as a fault. The study then does not pass. */
  incomplete: z.string().exactOptional(),
  /** Its first run that broke a guarantee: the directory, the report, and the command that repeats it. */
  stored: StoredFinding.exactOptional(),
  /** Whether the mechanisms of the varied settings ran in any of its runs. */
  mechanisms: z.array(Exercise).readonly().exactOptional(),
  /** How the load went, and what the page draws. Both are means over the runs. */
  load: LoadFigures.exactOptional(),
  curves: Curves.exactOptional(),
  readings: z.array(Reading).readonly(),
});
export interface Rated extends Readonly<z.infer<typeof RatedFields>> {}
export const Rated: z.ZodType<Rated> = RatedFields;

export type Measured = Runs & {
  /** How many seeds it was to run; by default the study's. */
  readonly planned?: number;
  /** How many more of its runs have finished, whose seeds the other configurations had no time for. */
  readonly spare?: number;
  /** Says which of its settings had no effect, so that it is not compared with the others. */
  readonly idle?: string;
};
/** `limits` has the answer for each limit of the study. */
export type Figured = Measured & Figures & { readonly limits: readonly Asked[] };
export type Rating = Pick<
  Rated,
  "standing" | "reason" | "comparison" | "differences" | "changes" | "obstacle" | "keepsLimits" | "openLimits"
>;
