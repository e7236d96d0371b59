/** The result of a trial, which is JSON. Each kind of campaign adds what only it needs. */

import { z } from "zod";
import type { Validity } from "../../core/checker.ts";
import { template } from "../../core/cluster/template.ts";
import { FaultCount, faultCountOf, MissedStep, type RunResult, RunResultFields } from "../../core/result.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { Seen, StoredFinding, seenIn } from "../findings/sightings.ts";

export const TrialResultFields = z.object({
  ...RunResultFields.pick({
    validity: true,
    summary: true,
    counts: true,
    assertions: true,
    unsuccessful: true,
    scope: true,
    outOfMemory: true,
  }).shape,
  ...Seen.unwrap().shape,
  faults: z.array(FaultCount).readonly(),
  /** The steps of a script that did not happen, if they made a valid run vacuous. */
  missedSteps: z.array(MissedStep).readonly().optional(),
  /** The stored run, if it showed a new violation. */
  stored: StoredFinding.exactOptional(),
});
export interface TrialResult extends Readonly<z.infer<typeof TrialResultFields>> {}
export const TrialResult: z.ZodType<TrialResult> = TrialResultFields;

/** A trial whose run could not be made, and so says nothing about the system. */
export const Breakdown = z
  .object({
    validity: z.literal("broken"),
    summary: z.string(),
    /** The error without its numbers, by which breakdowns are grouped. */
    signature: z.string().exactOptional(),
    /** Whether it is a usage error rather than an internal one. */
    refused: z.boolean(),
    cpuSeconds: z.number().exactOptional(),
  })
  .readonly();
export type Breakdown = z.infer<typeof Breakdown>;

/** The fields by which an entry of a journal says what its campaign had spent so far. */
export const SPENT = { seconds: z.number(), cpuSeconds: z.number() };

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
    scope,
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
