/** Completes and checks the fields of a plan that say when faults start and how long they last. */
import type { Plan, PlanInput } from "../../core/plan.ts";
import { playedFaults, playOf } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";

/** A plan that names no faults has those of its steps. So has one that takes its steps from `defaults` that name none. */
export function withScheduledFaults(input: PlanInput, defaults: PlanInput): PlanInput {
  const steps = defaults.faults === undefined && playedFaults(defaults) ? defaults : input;
  // Calls that name a fault keep the default faults, on which released scripts rely.
  const namesFault = (call: unknown): boolean => /^(start-|heal-(?!all$|core$))/.test(Object(call).f);
  const play = playOf(steps);
  const keepsDefault = play.kind === "calls" && [play.calls].flat().some(namesFault);
  const faults = input.faults === undefined && !keepsDefault && playedFaults(steps);
  return faults ? { ...input, faults } : input;
}

/** Throws UsageError if the times contradict each other. */
export function requireFaultDurations({ faultDuration, maxFaultDuration = Infinity }: Plan): void {
  if ((faultDuration ?? 0) > maxFaultDuration)
    throw new UsageError(`maxFaultDuration is below the faultDuration of ${faultDuration} s; raise it`);
}

/**
 * For faults that were chosen on purpose, as by `--faults`: a run may pass without the scheduled faults of other kinds.
 * `whole` is the plan with its system's defaults.
 */
export function excusingAllBut(faults: readonly string[], plan: PlanInput, whole = plan): PlanInput {
  if (whole.faultSchedule?.every(({ fault }) => faults.includes(fault))) return plan;
  const faultSchedule = whole.faultSchedule?.map((entry) =>
    faults.includes(entry.fault) ? entry : { ...entry, optional: true },
  );
  return faultSchedule ? { ...plan, faultSchedule } : plan;
}

/** The schedule and the duration with which a fault hits each target in turn, for `length` seconds after a `gap`. */
export function faultsInTurn(
  fault: string,
  targets: readonly string[],
  length: number,
  gap: number,
): PlanInput & { readonly duration: number } {
  const entry = { fault, duration: length, optional: true };
  return {
    faultSchedule: targets.map((target, i) => ({ ...entry, at: gap + i * (length + gap), target })),
    duration: targets.length * (length + gap) + gap / 2,
  };
}
