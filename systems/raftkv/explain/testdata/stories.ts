import type { FinishedRun } from "../../../../core/result/finished-run.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { run } from "../../../../core/runner/run.ts";
import { assemble } from "../../../../src/run/assemble.ts";
import { parsePlan } from "../../../plan.ts";

/** A run in the simulator, with its trace and its messages. */
export async function real(input: PlanInput): Promise<FinishedRun> {
  const plan = parsePlan(input);
  const done = await run(assemble(plan), { messages: true, record: () => {} });
  const { history, trace, messages, result } = done;
  return { plan, history, torn: false, trace, messages, result };
}
