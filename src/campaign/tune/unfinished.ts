/** What a study says of the seeds that a budget or an interruption has kept some configurations from running. */
import { UsageError } from "../../../core/usage-error.ts";
import { SERVER_LIMITS } from "./causes/server-limits.ts";
import type { Reading } from "./reading.ts";

/** A confirmation or an interrupted study has too few runs for a comparison. A violation in one of them is reported all the same. */
export class UnfinishedStudy extends UsageError {
  /** A sentence for each configuration that broke a guarantee. */
  readonly violations: readonly string[];

  constructor(done: number, planned: number, violations: readonly string[]) {
    const shortage = `--budget: ran out after ${done} of ${planned} runs, and a result needs two runs of each configuration`;
    super([...violations, shortage].join("\n"));
    this.violations = violations;
  }
}

export function violationSentence(setting: string, reading: Reading): string {
  const { seed, headline, summary, stored, serverLimit } = reading;
  return `${setting} ${serverLimit ? SERVER_LIMITS[serverLimit.kind] : "broke a guarantee"} with seed ${seed}: ${serverLimit?.error ?? headline ?? summary}${stored ? `; report: ${stored.report}` : ""}`;
}

/** Whether the run broke a guarantee in the part of a study that was cut short. */
export function isLateViolation({ validity, isLate }: Reading): boolean {
  return validity === "invalid" && isLate === true;
}

/** A run whose verdict counts, but whose figures cannot be compared with those of other configurations. */
export function withoutFigures({
  load: _,
  curves: __,
  fingerprint: ___,
  histograms: _histograms,
  duringFaults: _duringFaults,
  errors: _errors,
  outages: _outages,
  ...reading
}: Reading): Reading {
  return { ...reading, figures: {}, isLate: true };
}
