/** What the shrinker knows about a plan's system. */

import { classOf } from "../../../checkers/classes.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Run } from "../../../core/runner/run.ts";
import type { Leadership } from "../../../reports/explain/leadership.ts";
import { sceneOf } from "../../../reports/explain/scene.ts";
import { storyOf } from "../../../reports/explain/story.ts";
import { ownRequestsOf } from "../../../systems/requests.ts";
import { builtins } from "../../registry.ts";
import { operationsOf } from "../../search/scripts/operations.ts";
import { guessesFor } from "../../search/shrink/guesses.ts";
import type { ShrinkOptions } from "../../search/shrink/shrink.ts";
import { type Resolved, testOf } from "../assemble.ts";
import { resolve } from "../resolve.ts";

/** `failed` is the plan's run, which shows whether the store has a leader. */
export function shrinkHintsOf(resolved: Resolved, failed?: Run): Omit<ShrinkOptions, "run" | "spent"> {
  const { plan, system, workload, costly, registry } = resolved;
  const leadershipsIn = (run: Run): readonly Leadership[] =>
    unlessThrown(() => sceneOf({ ...run, plan, torn: false }, system.explain?.leaders).leaderships, []);
  const hasLeader = failed === undefined || leadershipsIn(failed).length > 0;
  const bare = { system: plan.system, workload: plan.workload, place: plan.place, faults: [] };
  // The calls of a project's own workload may refer to each other, which steps cannot.
  const isOfStore = plan.nodes > 1 && builtins.workloads.includes(workload);
  const hasRoles = isOfStore && (hasLeader || plan.workload === "register");
  const leadersIn: ShrinkOptions["leadersIn"] = (run) => {
    const leaderships = leadershipsIn(run);
    // A call may wait for the first election.
    return (time) => (leaderships.findLast(({ from }) => from <= time) ?? leaderships[0])?.node;
  };
  // The runs of a search record too little for a system's own explanation, or for the account of a service.
  const { violation: _, ...explainer } = system.explain ?? {};
  const nameOf: ShrinkOptions["nameOf"] = (its, run) =>
    unlessThrown(() => storyOf({ ...run, plan: its, messages: [], torn: false }, explainer)?.title);
  const style = {
    hasLeader,
    failsOver: system.quorum !== "all",
    operations: unlessThrown(() => operationsOf(testOf(resolved).workload, isOfStore)),
    requests: [
      ...new Set([...ownRequestsOf(system), ...plan.faults.filter((fault) => fault === "snapshot")]),
    ],
  };
  return {
    system,
    workload,
    costly,
    faults: registry.faults,
    classOf,
    guesses: guessesFor(plan, style, failed),
    defaults: unlessThrown(() => resolve({ ...bare, swarm: false }, registry)),
    ...(plan.services === undefined && { nameOf }),
    ...(hasRoles && { leadersIn }),
  };
}
