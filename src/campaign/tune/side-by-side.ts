/** Whether a study on real nodes may run several clusters at once. */
import { failoverOf } from "../../../cluster/services/admin/nodes.ts";
import { servicesOf } from "../../../cluster/services/services.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { metricOf } from "../../metrics/table.ts";
import { type Registry, systemOf } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { decisive } from "./order.ts";
import type { Candidate, Study } from "./study.ts";

/** The start of a neighbour may hold a node up for tens of milliseconds, which only a far longer timeout does not notice. */
const LEAST_FAILOVER = SECOND;

/**
 * The nodes' timers decide how long an outage lasts and how often a leader changes, whereas the CPU decides throughput
 * and latency. Only containers are sure to share no port and no file with another cluster.
 */
export function runsSideBySide(
  study: Pick<Study, "goal" | "limits">,
  candidates: readonly Pick<Candidate, "plan" | "ramp">[],
  project: Registry,
): boolean {
  const isOfOutages = (metric: string): boolean => metricOf(metric).awaits === "outage";
  return (
    study.goal !== undefined &&
    isOfOutages(study.goal) &&
    decisive(study).every((metric) => isOfOutages(metric) || metric === "leader-changes") &&
    candidates.every(({ plan: given, ramp }) => {
      const plan = resolve(given, project);
      if (plan.place !== "docker" || plan.rate === 0 || ramp !== undefined) return false;
      return failoverOf(servicesOf(systemOf(plan, project), plan)) >= LEAST_FAILOVER;
    })
  );
}
