/** Recognises a user's replicated store, and reads what it declares. */

import { whyNoJournals } from "../../cluster/services/journal.ts";
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import type { Plan } from "../../core/plan.ts";
import type { StoreTraits } from "../../core/runner/interfaces.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission, Omissions } from "../../core/scope.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { notTriedOfCompose } from "../backends/laid-out.ts";
import { builtins } from "../registry.ts";

/** How long the first election may take, unless the system has `bootTimeoutMs`. */
const FORMS_WITHIN_MS = 60_000;
/** A run has to end, even if a boot may take forever. */
const LONGEST_MS = 3_600_000;

/** Undefined unless the system is one program on several nodes, with a client for a built-in workload. */
export function storeOf(
  system: SystemDefinition,
  workload: WorkloadFactory<unknown>,
  plan: Plan,
): StoreTraits | undefined {
  // Endpoints may as well be the replicas of a service, unless the system says otherwise.
  const isAttached = plan.place === "attached";
  const isDeclared = (system.quorum ?? system.admin) !== undefined;
  const isCluster = system.services === undefined && plan.nodes > 1 && (!isAttached || isDeclared);
  const isUsers = !builtins.systems.includes(system) && !simulatedBackend.runs(system);
  if (!isCluster || !isUsers || workload.probe === undefined || !builtins.workloads.includes(workload))
    return undefined;
  return {
    // A proxy cuts only the clients off, so a majority of the endpoints owes no failover.
    quorum: isAttached ? undefined : system.quorum,
    hasLeads: system.leads !== undefined,
    formsWithin: Math.round(Math.min(system.bootTimeoutMs ?? FORMS_WITHIN_MS, LONGEST_MS) * MILLISECOND),
    boot: {},
  };
}

/** Clients see a replica that has diverged only if it becomes the leader, or serves reads. */
export function uncomparedReplicas(
  system: SystemDefinition,
  workload: WorkloadFactory<unknown>,
  plan: Plan,
): Omission[] {
  // A store that needs all of its nodes may have no replicas.
  const isReplicated = storeOf(system, workload, plan) !== undefined && system.quorum !== "all";
  if (!isReplicated || system.admin?.state !== undefined || plan.place === "attached") return [];
  const remedy =
    'To check that they hold the same data, add `state: ({ http }) => http.get("/local")` to `admin`, with your own route.';
  return [
    {
      what: "the replicas",
      why: "the system has no admin.state",
      remedy,
      isRoutine: true,
    },
  ];
}

/** What a system that keeps nothing on disk is spared, and whether its protocol or its journals go unchecked. */
export function scopeOfStore(system: SystemDefinition, plan: Plan): Omissions {
  const [{ durable, protocol, journal, simulation }, { place, nodes }] = [system, plan];
  const unseen =
    place !== simulatedBackend.name
      ? { why: `backend ${place} does not show the nodes' messages`, remedy: "Run with `--place simulated`." }
      : nodes === 1 && { why: "a single node sends no messages" };
  // A store that is written for the simulator hands over its journals itself.
  const unwritten = journal && !(simulation && place === simulatedBackend.name) && whyNoJournals(plan);
  const notTried = [
    ...(durable === false
      ? [{ what: "restarts and disk faults", why: "the system declares durable: false" }]
      : []),
    ...(protocol && unseen ? [{ what: "Raft's rules", ...unseen }] : []),
    ...(unwritten ? [{ what: "Raft's invariants", ...unwritten }] : []),
    ...notTriedOfCompose(system, plan),
  ];
  return notTried.length > 0 ? { notTried } : {};
}
