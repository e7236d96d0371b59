/** A race holds a call back for so long that a timeout may end it. So an error counts only if it recurs with a brief hold. */
import { BRIEF_MS, type Case, type Course } from "../../../core/plan/case.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { classify, isMalfunction, MALFUNCTIONS } from "../../../core/result/error-kinds.ts";

/** A node may listen before it has connected to its dependencies. */
const WARM_UP_MS = 5_000;

/** The operations of a race that ended in a malfunction. */
export function malfunctioningIn({ during }: Course): string[] {
  return during
    .flat()
    .map(({ completion }) => completion)
    .filter((completion) => completion.type !== "ok" && isMalfunction(classify(completion, true).kind))
    .map(({ f }) => f);
}

/** The errors that are violations in a race, as in hunts. */
export function failOnOf({ failOn, network }: PlanInput): NonNullable<PlanInput["failOn"]> {
  return failOn ?? (network?.loss ? [] : [...MALFUNCTIONS]);
}

/** The same race with no fault: its hold is as brief as a usual latency. */
export function briefly(given: Case): Case {
  const warmed = ([first, ...rest]: Case["during"]): Case["during"] =>
    first === undefined ? [] : [{ ...first, waitMs: WARM_UP_MS }, ...rest];
  return {
    ...given,
    ...(given.before.length > 0 ? { before: warmed(given.before) } : { during: warmed(given.during) }),
    faults: given.faults.map((fault) => ({ ...fault, forMs: Math.min(fault.forMs, BRIEF_MS) })),
    after: [],
    reads: [],
    compare: false,
  };
}
