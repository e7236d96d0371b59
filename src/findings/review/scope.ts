/** What a campaign tells the review of its findings. */
import type { PlanInput } from "../../../core/plan.ts";
import { isDeterministic } from "../../registry.ts";
import type { Shard } from "../../settings/shard.ts";
import type { Commit } from "../../store/commit.ts";
import { type Acceptance, readAccepted } from "../accepted.ts";
import type { Bug } from "../finding.ts";
import type { FoundBy } from "../found-by.ts";
import type { Rechecked, Terms } from "../recheck.ts";
import type { FindingRecord } from "../records.ts";
import type { Rate } from "../reproducer.ts";
import type { BugSet, KnownBug } from "../set/bug-set.ts";
import { readSaved } from "../set/saved.ts";
import type { Share } from "../severity.ts";
import type { Simulator } from "../simulator.ts";

export interface Scope {
  /** The command that has made the runs, unless it is a sweep. */
  readonly command?: "hunt" | "explore" | "suite" | "run";
  readonly system: string;
  readonly place: string;
  /** What the user set for all trials. */
  readonly given: PlanInput;
  /** When the campaign started, in ISO 8601. It identifies the campaign, so one that concludes twice counts once. */
  readonly started: string;
  readonly commit?: Commit | undefined;
  readonly accepted: readonly Acceptance[];
  /** The known bugs, in the order in which their scripts are to run. By default, they are read from the project. */
  readonly set?: BugSet;
  /** Set if no verdict of this campaign depends on runs that show a failure to be an accepted bug. */
  readonly skipsProof?: boolean;
  /** False for a shard. */
  readonly isWhole: boolean;
  /** Unless set, failing trials are run again and shrunk only if they may be accepted. */
  readonly shrinks?: boolean;
  /** How an earlier finding is tested again, or why it cannot be. Without either, it is reported only if a trial shows it. */
  retest?(record: FindingRecord): Bug["retest"];
  /** Runs the script of a bug in the campaign's own time. By default, only simulated scripts run. */
  recheck?(bug: KnownBug, terms: Terms, simulator: Simulator): Promise<Rechecked>;
  /** Whether the campaign has tried all that could show the finding. A fix often removes the call that its plan names. */
  covers?(record: FindingRecord): boolean;
  /** How often trials like those with these numbers failed in that way. */
  rateOf?(trials: readonly number[]): Rate;
  /** The same for the one test with fixed settings that failed most often, if there is such a test. */
  shareOf?(trials: readonly number[]): Share | undefined;
  /** How long the search was that had the trial with this number. */
  lengthOf?(trial: number): Pick<FoundBy, "cases" | "trials">;
  /** Whether the trial with this number is of a scenario whose timings must stay. */
  keepsTimings?(trial: number): boolean;
  /** Where a suite has the settings of the trial with this number. */
  suiteOf?(trial: number): FindingRecord["suite"];
}

/** Throws UsageError if a file of accepted or saved findings is damaged. */
export function scopeOf(
  system: string,
  place: string,
  given: PlanInput,
  { started, shard }: { readonly started: string; readonly shard: Shard },
): Scope {
  readSaved();
  return { system, place, given, started, accepted: readAccepted(), isWhole: shard.count === 1 };
}

/** If so, a campaign goes on after a failure: only shrinking tells an accepted finding from another. */
export function hasAccepted({ accepted, system, place }: Scope): boolean {
  return accepted.some((each) => each.system === system && each.backend === place);
}

/** Whether the review may run failing trials again, to store and shrink them. */
export function runsAgain(scope: Scope): boolean {
  return isDeterministic(scope) && (scope.shrinks || hasAccepted(scope));
}
