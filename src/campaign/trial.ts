/** The result of a trial, which is JSON. Each kind of campaign adds what only it needs. */
import type { Validity } from "../../core/checker.ts";
import { template } from "../../core/cluster/template.ts";
import { type FaultCount, faultCountOf, type MissedStep, type RunResult } from "../../core/result.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { type Seen, type StoredFinding, seenIn } from "../findings/sightings.ts";

export interface TrialResult
  extends Pick<
      RunResult,
      "validity" | "summary" | "counts" | "assertions" | "unsuccessful" | "scope" | "outOfMemory"
    >,
    Seen {
  readonly faults: readonly FaultCount[];
  /** The steps of a script that did not happen, if they made a valid run vacuous. */
  readonly missedSteps?: readonly MissedStep[] | undefined;
  /** The stored run, if it showed a new violation. */
  readonly stored?: StoredFinding;
}

/** A trial whose run could not be made, and so says nothing about the system. */
export interface Breakdown {
  readonly validity: "broken";
  readonly summary: string;
  /** The error without its numbers, by which breakdowns are grouped. */
  readonly signature?: string;
  /** Whether it is a usage error rather than an internal one. */
  readonly refused: boolean;
}

export function resultOf(run: Run): TrialResult {
  const { validity, summary, counts, faults, assertions, unsuccessful, scope, outOfMemory } = run.result;
  const { vacuous, missedSteps } = run.result;
  return {
    validity,
    summary,
    counts,
    faults: faults.map(faultCountOf),
    ...(validity === "valid" && vacuous && missedSteps && { missedSteps }),
    ...(assertions && { assertions }),
    ...(unsuccessful && { unsuccessful }),
    ...(scope && { scope }),
    ...(outOfMemory && { outOfMemory }),
    ...(seenIn(run) ?? { violations: [] }),
  };
}

export function checkersSaying(wanted: Validity, { verdicts }: RunResult): readonly string[] {
  return verdicts.flatMap(({ checker, validity }) => (validity === wanted ? checker : []));
}

export function breakdown(error: unknown): Breakdown {
  const summary = causeOf(error);
  return { validity: "broken", summary, signature: template(summary), refused: error instanceof UsageError };
}

function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : causeOf(error.cause);
}
