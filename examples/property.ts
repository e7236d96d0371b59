/** A property of whole runs: fast-check draws the plans, and makes one that fails simple. */
import * as fc from "fast-check";
import { assemble, type Plan, type PlanInput, run } from "faultline";
import { arbitraryPlan } from "faultline/fast-check";

/** Whatever goes wrong, the bank neither makes nor loses money. */
export function bankHolds(frame: PlanInput) {
  const plans = arbitraryPlan({ workload: "bank", duration: 5, rate: 20, ...frame });
  return fc.property(plans, async (plan: Plan) => {
    const { result } = await run(assemble(plan), { record: () => {}, messages: false });
    return result.validity !== "invalid";
  });
}
