/**
 * The other calls at which a case may now have its moment. A case names that moment as the nth call of a kind, so a
 * service that has gained or changed a call can take its fault at the wrong one, and pass.
 */

import { kindOfCall } from "../../core/cluster/traffic/remote-calls.ts";
import { Case, type Course, turnOf } from "../../core/plan/case.ts";
import type { PlanInput } from "../../core/plan.ts";

/** Each costs a run with its serial runs. */
const MOST_AIMS = 24;

/** The plan with its fault at each other call between the same two services, those of the same kind first. */
export function otherAims(plan: PlanInput, course: Course | undefined): PlanInput[] {
  if (plan.exploredCase === undefined || course === undefined) return [];
  const given = Case.parse(plan.exploredCase);
  const [fault, ...others] = given.faults;
  if (fault === undefined) return [];
  const isAlike = ({ operation }: { readonly operation: string }): boolean => operation === fault.operation;
  return course.calls
    .filter((call) => call.turn === turnOf(fault) && call.time <= course.settled)
    .filter((call) => kindOfCall({ ...call, operation: fault.operation }) === kindOfCall(fault))
    .filter((call) => !isAlike(call) || call.nth !== fault.nth)
    .sort((a, b) => Number(isAlike(b)) - Number(isAlike(a)))
    .slice(0, MOST_AIMS)
    .map(({ operation, nth }) => {
      // The faults of one kind follow each other, as those that use up retries do.
      const moved = others.map((each) =>
        isAlike(each) ? { ...each, operation, nth: Math.max(1, each.nth + nth - fault.nth) } : each,
      );
      return { ...plan, exploredCase: { ...given, faults: [{ ...fault, operation, nth }, ...moved] } };
    });
}
