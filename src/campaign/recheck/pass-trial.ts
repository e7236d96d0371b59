/** One run of a reproducer on a worker thread. Its result is whether it counts as a pass. */
import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { whyNoPass } from "../../findings/presence.ts";
import { runInMemory } from "../../run/stored-run.ts";
import type { TrialKind } from "../executor/executor.ts";

export const passTrial: TrialKind<
  { readonly plan: PlanInput; readonly signatures: readonly string[] },
  boolean
> = {
  name: "pass",
  task: (plan) => z.object({ plan, signatures: z.array(z.string()) }),
  run: async ({ plan, signatures }, { project, cutoff }) =>
    whyNoPass(await runInMemory(plan, project, undefined, { cutoff }), signatures) === undefined,
};
