/** What the shrinker is told of a plan's system. */
import { unlessThrown } from "../../../core/attempt.ts";
import type { Run } from "../../../core/runner/run.ts";
import { guessesFor } from "../../../core/shrink/guesses.ts";
import type { ShrinkOptions } from "../../../core/shrink/shrink.ts";
import type { Leadership } from "../../../reports/explain/leadership.ts";
import { sceneOf } from "../../../reports/explain/scene.ts";
import type { Resolved } from "../assemble.ts";
import { resolve } from "../resolve.ts";

/** `failed` is the plan's run, which shows whether the store has a leader. */
export function shrinkHintsOf(resolved: Resolved, failed?: Run): Omit<ShrinkOptions, "run" | "spent"> {
  const { plan, system, workload, costly, registry } = resolved;
  const leadershipsIn = (run: Run): readonly Leadership[] =>
    unlessThrown(() => sceneOf({ ...run, plan, torn: false }, system.explain?.leaders).leaderships, []);
  const hasLeader = failed === undefined || leadershipsIn(failed).length > 0;
  const bare = { system: plan.system, workload: plan.workload, place: plan.place, faults: [] };
  return {
    system,
    workload,
    costly,
    guesses: guessesFor(plan, { hasLeader, failsOver: system.quorum !== "all" }, failed),
    defaults: unlessThrown(() => resolve({ ...bare, swarm: false }, registry)),
    leadersIn(run) {
      const leaderships = leadershipsIn(run);
      return (time) => leaderships.findLast(({ from }) => from <= time)?.node;
    },
  };
}
