import { SERVER_LIMITS } from "./causes/server-limits.ts";
import type { Reading } from "./reading.ts";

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
