/** The load of a study that measures outages. Their end shows only if some client is asking at that moment. */
import type { PlanInput } from "../../../core/plan.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { type Registry, systemOf } from "../../registry.ts";

/** Each thread has a connection, and a stock PostgreSQL takes only 100. */
const MAX_THREADS = { etcd: 300, other: 50 };

/** Unless the plan sets them, there are so many threads that one is free while all requests of one timeout hang. */
export function withOutageLoad(plan: PlanInput, metrics: readonly string[], registry: Registry): PlanInput {
  const awaits = (["recovery", "outage"] as const).find((metric) => metrics.includes(metric));
  if (awaits === undefined) return plan;
  const { rate, timeout, concurrency } = parsePlan(plan);
  const most = "etcd" in systemOf(plan, registry).clients ? MAX_THREADS.etcd : MAX_THREADS.other;
  return {
    ...plan,
    concurrency: plan.concurrency ?? Math.min(most, concurrency + Math.ceil(rate * timeout)),
    availability: { awaits, ...plan.availability },
  };
}
