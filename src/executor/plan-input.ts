import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";

/** A plan in the schema of a task. It is left as it was given, without defaults; its fields are checked when it is run. */
export const planInTask = z.custom<PlanInput>(
  (value) => typeof value === "object" && value !== null && !Array.isArray(value),
  "is not a plan",
);
