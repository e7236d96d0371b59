/** A bug with its history. Its record in the store and the types that campaigns return are views of it. */

import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { CrossCheck } from "../../core/result/cross-check.ts";
import { UncheckedPlan } from "../../core/result/schemas.ts";
import type { CrossChecked } from "../run/shrinking/cross-check.ts";
import type { ShrunkRun } from "../run/shrunk-run.ts";
import { Bisection } from "../store/bisection.ts";
import { Commit } from "../store/commit.ts";
import type { Acceptance } from "./accepted.ts";
import type { Pattern } from "./pattern.ts";
import { StoredPattern } from "./pattern.ts";
import { Evidence } from "./presence.ts";
import type { Rechecked } from "./recheck.ts";
import type { FindingRecord } from "./records.ts";
import type { KnownBug } from "./set/bug-set.ts";
import { type Sighting, StoredFinding, trialsOf } from "./sightings.ts";
import type { Need } from "./strength.ts";
import { Violation, ViolationFields } from "./violation.ts";

export interface Bug {
  patterns: Pattern[];
  /** What the trials of this campaign showed of it. The first is its example. */
  readonly cases: Sighting[];
  /** The result of shrinking the example. */
  reduction?: Reduction | undefined;
  /** The same on a real backend. */
  crossChecked?: CrossChecked | undefined;
  /** The needs of its acceptance that no run of this campaign could test. */
  untested?: readonly Need[];
  /** Why its acceptance does not cover its failures, if so. */
  excess?: string | undefined;
  /** What earlier campaigns knew of it. A new bug has none of the fields from here on. */
  readonly known?: KnownBug;
  readonly record?: FindingRecord;
  readonly acceptance?: Acceptance | undefined;
  /** It could be shrunk, and never was: its patterns may explain other bugs too. */
  readonly isRough?: boolean;
  /** How its stored plan is run again, or why it cannot be. */
  readonly retest?: Retest | string | undefined;
  /** One of these is set: it is gone, what its reproducer still shows, or why neither is known. */
  readonly passes?: true;
  readonly failing?: Sighting;
  readonly why?: string | undefined;
  /** The runs behind that, if any were made or counted. */
  readonly presence?: Rechecked | undefined;
  /** The violations of those runs that are not this bug, if they are to become findings. */
  readonly strays?: readonly Sighting[] | undefined;
}

export interface Retest {
  /** The settings to run the plan with. */
  readonly given: PlanInput;
  /** Whether a failure counts like a trial. */
  readonly counts: boolean;
  /** Whether a pass is to be recorded. Under other settings, it says nothing about the finding of another campaign. */
  readonly closes?: boolean;
}

export interface Reduction {
  readonly original: StoredFinding | undefined;
  readonly shrunk: ShrunkRun;
  /** The violations of the shrunk run, the wanted one first. */
  readonly shows: readonly [Sighting, ...Sighting[]];
  /** Whether so little is left that all of it is likely to be needed. */
  readonly isMinimal: boolean;
  /** Whether it is minimal, and experiments have shown that it needs each of its faults. */
  readonly isProven: boolean;
}

const ConditionsFields = z.object({
  /** Its shrunk plan failed with each of these, and never without. */
  needed: z.string(),
  /** A run failed without each of these. */
  needless: z.string(),
  /** Its runs had these too. */
  untested: z.string(),
});
/** What is known of the faults, calls and settings of a finding. Each is in words, and may be "". */
export interface Conditions extends Readonly<z.infer<typeof ConditionsFields>> {}
export const Conditions: z.ZodType<Conditions> = ConditionsFields;
export const NO_CONDITIONS: Conditions = { needed: "", needless: "", untested: "" };

const OnOneBackend = z.object({
  id: z.string(),
  /**
   * The state is "gone" if the finding's reproducer, the stored plan that showed it, has passed often enough. The
   * output calls this state "passing", because the fix may be partial, and only `faultline repro` searches for other
   * ways to trigger the bug. The state is "unconfirmed" if no trial showed the finding, and the reproducer was
   * inconclusive or was not run.
   */
  state: z.enum(["new", "ongoing", "gone", "unconfirmed"]),
  signature: z.string(),
  headline: z.string(),
  /** For a service, the lines of its account: its operations, their calls, the fault and the wrong result. */
  explanation: z.array(z.string()).readonly().exactOptional(),
  /** For a finding that has neither an `explanation` nor a `script`, the steps of its report. */
  steps: z.array(z.string()).readonly().exactOptional(),
  /** The positions in `explanation` or `steps` of the steps that a short verdict may leave out, most important first. */
  lesserSteps: z.array(z.number()).readonly().exactOptional(),
  /** What a node kept repeating while the store did not serve, in words. */
  livelock: z.string().exactOptional(),
  /** A limit of a fault that may have caused the failure. */
  caveat: z.string().exactOptional(),
  /** The conditions under which it occurs, in words; "" if none are known. */
  needs: z.string(),
  /** True if experiments confirmed all of `needs`. */
  isProven: z.boolean(),
  /** The same conditions, by what experiments have shown. */
  conditions: Conditions,
  /** True if a run has shown it before any fault was injected. */
  isFaultless: z.boolean().exactOptional(),
  /** The other settings of its runs that differ from their defaults, such as packet loss, and whether it needs them, in words. */
  otherSettings: z.string().exactOptional(),
  /** If only its stored steps still fail: the settings, as "path=value", that it was found with and this campaign does not set. */
  formerSettings: z.array(z.string()).readonly().exactOptional(),
  /** Says that its script has failed with options that the bug's own test does not give it, and what the user can do. */
  keptOptions: z.string().exactOptional(),
  /** For a store, the lines of a plan file that shows it, with a script by roles if one fails. */
  script: z.array(z.string()).readonly().exactOptional(),
  patterns: z.array(StoredPattern).readonly(),
  /** The reason for which it is accepted. */
  accepted: z.string().exactOptional(),
  /** Its headline at the time when it was accepted, if that differs from `headline`. */
  acceptedAs: z.string().exactOptional(),
  /** If it is accepted, but fails because its failures were not shown to be the accepted bug: why not. */
  excess: z.string().exactOptional(),
  /** If it is gone, but under a higher limit than the one that it exceeded: that change, in words. */
  raisedLimit: z.string().exactOptional(),
  /** If it is gone, but without an option that it was seen with: that change, in words. */
  changedOptions: z.string().exactOptional(),
  /**
   * Set if the finding was gone and has come back. Its `state` is then "new", and "ongoing" in later campaigns. `gone`
   * is the start time of the campaign that marked the finding as gone. `accepted` is the reason of an
   * acceptance that lapsed at that time.
   */
  regressed: z.object({ gone: z.string(), accepted: z.string().exactOptional() }).readonly().exactOptional(),
  /** The command that accepts it, if it fails or keeps a suite from passing. */
  accept: z.string().exactOptional(),
  /** True if the finding makes the campaign invalid. */
  fails: z.boolean(),
  /** The start of the first and the last campaign that saw it, and the numbers of such campaigns and trials. */
  seen: z
    .object({ first: z.string(), last: z.string(), campaigns: z.number(), trials: z.number() })
    .readonly(),
  /** Why it is unconfirmed. */
  why: z.string().exactOptional(),
  /** If it is gone or unconfirmed: the runs of its reproducer. */
  evidence: Evidence.exactOptional(),
  /** True if it is unconfirmed and keeps the campaign from being valid. */
  isUndecided: z.boolean().exactOptional(),
  /** In a suite: what the user can do so that it is decided. */
  step: z.string().exactOptional(),
  /** The command that tells whether it is fixed, if it fails or is unconfirmed. */
  repro: z.string().exactOptional(),
  /** Its smallest run, made by this campaign. */
  shrunk: StoredFinding.exactOptional(),
  /** The run of a trial that showed it. */
  stored: StoredFinding.exactOptional(),
  /** How many trials of this campaign showed it, if any did. */
  trials: z.number().exactOptional(),
  /** Its other symptoms in those trials. */
  also: z.array(Violation).readonly().exactOptional(),
  /** The workloads of those trials. */
  workloads: z.array(z.string()).readonly().exactOptional(),
  /** In a suite: the cells that showed it, or in which its stored plan was run. */
  cells: z.array(z.string()).readonly().exactOptional(),
  /**
   * In a suite, the commits with which `bisect` begins. `at` is the commit at which the suite first showed the finding, or
   * showed it again after it was gone. `after` is the commit of the last earlier run of the suite that tested one of the
   * finding's `cells`. That run may have missed the finding, so `after` may have the bug too.
   */
  appeared: z.object({ after: Commit.exactOptional(), at: Commit }).readonly().exactOptional(),
  /** What `faultline bisect` has found out since it appeared. */
  bisection: Bisection.exactOptional(),
  /** In a suite: true if its matrices list it as `known`. */
  known: z.boolean().exactOptional(),
  /** In a suite that it keeps from passing: the other matrix that lists it as `known`, and the line to add, in words. */
  knownElsewhere: z.string().exactOptional(),
  /** In a suite on a real cluster: how often its plans failed, of how many runs. */
  failed: z.object({ times: z.number(), of: z.number() }).readonly().exactOptional(),
  /** On a real backend: whether the simulator has reproduced and shrunk it, and whether real nodes have confirmed that. */
  crossCheck: CrossCheck.exactOptional(),
  /** On a real backend: the shrunk run in the simulator. `shrunk` is the real run that has confirmed it. */
  simulated: StoredFinding.exactOptional(),
  /** On a real backend: the id of the simulated finding that is the same bug. */
  sameAs: z.string().exactOptional(),
});

export const TrackedFindingFields = OnOneBackend.extend({
  /** In a suite: the findings of real backends that are the same bug, and so are not listed by themselves. */
  onRealBackends: z
    .array(
      OnOneBackend.pick({
        id: true,
        state: true,
        signature: true,
        cells: true,
        crossCheck: true,
        stored: true,
        shrunk: true,
      }).readonly(),
    )
    .readonly()
    .exactOptional(),
});
/** A finding, compared with those of earlier campaigns. */
export interface TrackedFinding extends Readonly<z.infer<typeof TrackedFindingFields>> {}
export const TrackedFinding: z.ZodType<TrackedFinding> = TrackedFindingFields;

const FindingFields = z.object({
  ...ViolationFields.shape,
  /** Signatures that showed in exactly the same trials, most likely as symptoms of the same bug. */
  also: z.array(Violation).readonly(),
  /** How many trials showed it. */
  trials: z.number(),
  /** The number of the first such trial, from 1. */
  firstTrial: z.number(),
  workloads: z.array(z.string()).readonly(),
  /** The plan of that trial. */
  plan: UncheckedPlan,
  stored: StoredFinding.exactOptional(),
  shrunk: StoredFinding.exactOptional(),
});
/** A violation that a hunt found, with the trials that showed it. */
export interface Finding extends Readonly<z.infer<typeof FindingFields>> {}
export const Finding: z.ZodType<Finding> = FindingFields;

/** A finding that the trials of a campaign showed, with its history. */
export const ShownFinding: z.ZodType<Finding & TrackedFinding> = TrackedFindingFields.extend(
  FindingFields.shape,
);

/** A finding of a night. If a trial showed the finding, the night has also stored that trial's violation. */
export const NightFinding: z.ZodType<TrackedFinding> = FindingFields.partial().extend(
  TrackedFindingFields.shape,
);

/** The first of the sightings is its example. */
export function findingOf(sightings: readonly Sighting[]): Finding {
  const { violation, plans, stored } = sightings[0] as Sighting;
  const others = new Map(sightings.map((each) => [each.violation.signature, each.violation]));
  others.delete(violation.signature);
  const trials = trialsOf(sightings);
  return {
    ...violation,
    also: [...others.values()],
    trials: trials.length,
    firstTrial: trials[0] as number,
    workloads: [...new Set(sightings.map(({ workload }) => workload))],
    plan: plans[0],
    ...(stored && { stored }),
  };
}
