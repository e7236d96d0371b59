/** Validates a plan with regions before anything boots. */
import type { NodeId } from "../../../core/history/op.ts";
import { CLIENTS, leastNodes, regionNames, regionsOf } from "../../../core/plan/regions.ts";
import type { Plan } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { partitionShapes, targets } from "../../../nemesis/targets.ts";

/** Throws UsageError. */
export function requireRegions(plan: Plan, nodes: readonly NodeId[]): void {
  const regions = regionsOf(plan, nodes);
  if (plan.regions === undefined || regions === undefined) return;
  const least = leastNodes(plan);
  if (plan.nodes < least)
    throw new UsageError(
      `regions: the placement needs ${least} nodes to reach all its regions, and the plan has ${plan.nodes}; use --nodes ${least}, or a shorter list`,
    );
  const reserved: readonly string[] = [...targets, ...partitionShapes, ...nodes];
  const taken = regionNames(plan.regions).find((name) => reserved.includes(name));
  if (taken !== undefined)
    throw new UsageError(`regions: ${taken} is the name of a node or a target; rename the region`);
  const longestTo = (others: readonly string[]): number =>
    Math.max(...nodes.map((node) => Math.max(...others.map((other) => regions.roundTrip(node, other)))));
  // A request needs round trips to connect, to be sent, to be forwarded to the leader, and to be replicated.
  const needed = (2 * longestTo([CLIENTS]) + 2 * longestTo(nodes)) / SECOND;
  if (plan.timeout <= needed)
    throw new UsageError(
      `timeout: ${plan.timeout} s is too short for these regions, where a request can take ${needed} s without any fault; use --timeout ${Math.ceil(2 * needed)}s`,
    );
}
