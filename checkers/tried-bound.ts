/** A time that the user has declared, such as a lease, is checked only as far as the run has tried it. */
import type { Verdict } from "../core/checker.ts";
import type { Nanos } from "../core/history/op.ts";
import type { Omission } from "../core/scope.ts";

/** A run that reaches this share of a declared time has tried that time. */
const NEARLY = 0.75;

export function comesNear(reached: Nanos, declared: Nanos): boolean {
  return reached >= NEARLY * declared;
}

/**
 * Adds the omission to a valid verdict, unless the run has tried the bound. The verdict then lists the bound as checked,
 * so that a campaign drops the omissions of its other runs.
 */
export function withBound(verdict: Verdict, isTried: boolean, omission: Omission): Verdict {
  if (verdict.validity !== "valid") return verdict;
  const { excused = [], notCompared = [] } = verdict;
  const tried = { guarantee: omission.what, unit: "bounds", checked: 1, causes: {} };
  return isTried
    ? { ...verdict, excused: [...excused, tried] }
    : { ...verdict, notCompared: [...notCompared, { ...omission, kind: "checker" }] };
}
