import { expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { blindSearch } from "./blind.ts";

it("counts a failing run as a find only if it passes without the bug", async () => {
  let fails = ({ bug }: Plan) => bug !== "";
  const run = async (plan: Plan) => {
    const counts = { operations: 0, events: 0, virtualSeconds: 1 };
    const lists = { verdicts: [], faults: [], nodeEnds: [] };
    const result = { validity: fails(plan) ? "invalid" : "valid", counts, reached: {}, phases: {}, ...lists };
    return { history: new History([]), trace: [], result } as unknown as Run;
  };
  const alarms: PlanInput[] = [];
  const search = blindSearch({ name: "vote-twice" }, 1, run, (plan) => alarms.push(plan));
  expect(await search()).toMatchObject({ plan: { bug: "vote-twice" }, result: { validity: "invalid" } });
  fails = () => true;
  expect((await search()).result).toBeUndefined();
  expect(alarms).toMatchObject([{ bug: "" }]);
});
