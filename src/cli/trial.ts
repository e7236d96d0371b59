/** A run of this command's project that leaves nothing on disk. */
import type { Op } from "../../core/history/op.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { runInMemory } from "../run/stored-run.ts";
import { project } from "./project.ts";

/** Each event goes to `record`, if given. Throws UsageError if the plan cannot be run. */
export function tryPlan(input: PlanInput, record?: (event: Op) => void): Promise<Run> {
  return runInMemory(input, project(), record);
}
