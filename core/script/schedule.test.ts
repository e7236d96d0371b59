import { expect, it } from "vitest";
import { type Plan, PlanFields } from "../plan.ts";
import { withPlayableSchedule } from "./schedule.ts";
import { omittedSteps } from "./step-scope.ts";

const faultSchedule = [{ at: 2, fault: "kill", duration: 3 }];
const planOf = (more: object): Plan =>
  PlanFields.parse({ system: "any", faults: ["kill"], duration: 5, faultSchedule, ...more }) as Plan;
const required = (plan: Plan): string[] =>
  omittedSteps(plan, []).flatMap(({ what, isRequired }) => (isRequired ? what : []));

it.each([{ faults: ["pause"] }, { duration: 2 }, { script: [] }])(
  "requires an entry that %j rules out, unless a search has done that on purpose",
  (change) => {
    expect(required(planOf(change))).toEqual(["faultSchedule.0"]);
    expect(required(withPlayableSchedule(planOf(change)))).toEqual([]);
  },
);

it("names a fault that the end of the load has shortened, and lets the run pass", () => {
  expect(omittedSteps(planOf({}), [])).toEqual([]);
  expect(omittedSteps(planOf({ duration: 4 }), [])).toHaveLength(1);
  expect(required(planOf({ duration: 4 }))).toEqual([]);
});
