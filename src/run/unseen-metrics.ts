/** The metrics that no run on an attached cluster can measure, since Faultline reads no events from its nodes. */
import type { Plan } from "../../core/plan.ts";
import { ATTACHED } from "../attached/backend.ts";
import { metricOf } from "../metrics/table.ts";
import { type Registry, systemOf, workloadOf } from "../registry.ts";
import { storeOf } from "./stores.ts";

const ELSEWHERE = "measure outage instead, use --place processes or --place docker";

/** The reason and its remedies, beginning with the metric's name; undefined if the backend is no obstacle. */
export function whyUnseen(name: string, plan: Plan, registry: Registry): string | undefined {
  const { restsOn } = metricOf(name);
  if (plan.place !== ATTACHED || restsOn === undefined) return undefined;
  if (restsOn === "events")
    return `${name} counts events that the nodes log, and Faultline reads no events from an attached cluster; ${ELSEWHERE}`;
  // The leaders of a user's store are inferred from the responses to its clients.
  return storeOf(systemOf(plan, registry), workloadOf(plan, registry), plan) === undefined
    ? `${name} needs the time of each election, and Faultline reads no events from an attached cluster; ${ELSEWHERE}`
    : undefined;
}
