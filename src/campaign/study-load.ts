/** The load of a measuring run: requests that are due at a steady rate, and enough clients to send them when they are due. */

import { writesJournals } from "../../cluster/services/journal.ts";
import type { PlanInput } from "../../core/plan.ts";
import { parsePlan } from "../../systems/plan.ts";
import { metricOf } from "../metrics/table.ts";
import { type Registry, systemOf, workloadOf } from "../registry.ts";
import { declaresProbes } from "../run/assemble.ts";

/** Each thread has a connection, and a stock SQL database takes only about 100. */
const MAX_THREADS = { withDatabase: 50, other: 300 };
/** Until the clients have given up on every node, a request that hangs is also attempted at another node. */
const ATTEMPTS_IN_OUTAGE = 1.5;

/**
 * In these workloads each thread is a contender, an owner or a watcher. More threads would ask another question, and no
 * thread can retry the request of another. Only clients of etcd's API can take their sessions to another node.
 */
const WORKLOADS_OF_SESSIONS = ["lock", "election", "lease", "registry", "session", "watch", "mirror"];

/**
 * Unless the plan sets them, there are so many threads that one is free while all requests of one timeout hang. A metric
 * of outages turns the probes on, if the workload declares any.
 */
export function withStudyLoad(plan: PlanInput, metrics: readonly string[], registry: Registry): PlanInput {
  const parsed = parsePlan(plan);
  const { rate, timeout, concurrency, workload, script } = parsed;
  const awaits = (["recovery", "outage"] as const).find((end) =>
    metrics.some((name) => metricOf(name).awaits === end),
  );
  const countsRequests = metrics.some((name) => metricOf(name).ofRequests);
  const needsThreads =
    countsRequests && plan.place !== "attached" && !WORKLOADS_OF_SESSIONS.includes(workload);
  const system = systemOf(plan, registry);
  const { services, clients } = system;
  const most =
    services !== undefined || "transaction" in clients ? MAX_THREADS.withDatabase : MAX_THREADS.other;
  const hanging = Math.ceil(rate * timeout * (awaits === undefined ? 1 : ATTEMPTS_IN_OUTAGE));
  const threads = Math.max(concurrency, Math.min(most, concurrency + hanging));
  const isSteady = rate > 0 && script === undefined && plan.arrivalProcess !== "random";
  const movesSessions = workloadOf(parsed, registry).hasSessions === true && script === undefined;
  return {
    ...(movesSessions && { clientFailover: true }),
    ...(isSteady && !WORKLOADS_OF_SESSIONS.includes(workload) && { clientFailover: true }),
    ...(isSteady && { arrivalProcess: "steady" }),
    ...(!isSteady && writesJournals(system, parsed) && { measuredLoad: true }),
    ...(needsThreads && { concurrency: threads }),
    ...plan,
    ...(awaits && declaresProbes(parsed, registry) && { availability: { awaits, ...plan.availability } }),
  };
}
