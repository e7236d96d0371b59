/**
 * Plans with `beginsAtSnapshot`. Hunts of release 0.3.0 began such trials at a copy of the nodes' files, which amounts to
 * a clean restart of all nodes after `setup`.
 */
import { inOrder } from "../../cluster/services/boot.ts";
import type { Stage } from "../../core/place.ts";
import type { Test } from "../../core/runner/run.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { altered } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic } from "../registry.ts";
import { withAlteration } from "./remarks.ts";

export const RESTARTED = "the run begins after setup and a clean restart of all nodes";

/** Throws UsageError. */
export function withRestart(test: Test<unknown>): Test<unknown> {
  const { plan, place, workload } = test;
  if (!plan.beginsAtSnapshot || !isDeterministic(plan)) return test;
  const { setupParts } = workload;
  if (setupParts === undefined || plan.services === undefined)
    throw new UsageError(
      "beginsAtSnapshot: it needs services, and a workload of defineWorkload; add --set beginsAtSnapshot=false",
    );
  let stage: Stage<unknown>;
  workload.setup = async (api) => {
    const state = await setupParts.makeState(api);
    await restart(stage);
    await setupParts.resume(api, state);
  };
  const boot: typeof place.boot = async (...given) => (stage = await place.boot(...given));
  return withAlteration(
    { ...test, place: { ...place, boot } },
    altered("the first life of the nodes", RESTARTED),
  );
}

/** Each service stops after those that depend on it, and starts before them. */
async function restart({ cluster, runtime }: Stage<unknown>): Promise<void> {
  const { services = [], can } = cluster;
  await wait(runtime, SECOND);
  const reversed = services.map(({ name, nodes }) => ({
    name,
    nodes,
    dependsOn: services.flatMap((other) => (other.dependsOn.includes(name) ? other.name : [])),
  }));
  await inOrder(reversed, async ({ nodes }) => {
    for (const node of nodes) await can.processes?.stop(node);
  });
  await inOrder(services, async ({ nodes }) => {
    for (const node of nodes) await can.processes?.start(node);
    await cluster.ready(nodes);
  });
}
