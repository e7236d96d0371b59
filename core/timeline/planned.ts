/** Refusals that the plan itself has caused, and that may therefore outlast their fault. */

import type { Fault } from "../fault.ts";
import type { FaultSpan } from "../history/fault-spans.ts";
import { lacksSpace } from "./symptoms.ts";

/** The name of a fault after which only an operator may be able to end this error. */
export function plannedCauseOf(
  error: string,
  earlier: readonly FaultSpan[],
  destructive: readonly string[],
): string | undefined {
  // The alarm of an exceeded quota may be committed after the heal has looked for it.
  return earlier.find(
    ({ fault, needs = [] }) => destructive.includes(fault) || (needs.includes("quotas") && lacksSpace(error)),
  )?.fault;
}

export function destructiveAmong(faults: readonly Pick<Fault, "name" | "destructive">[]): string[] {
  return faults.filter(({ destructive }) => destructive).map(({ name }) => name);
}
