/** Validates a plan before anything boots, whether it came from the command line or from code. */

import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { CALL_ACKNOWLEDGED, CALL_BEGUN, type Fault } from "../../core/fault.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { IDLE, type NodeId } from "../../core/history/op.ts";
import type { Place } from "../../core/place.ts";
import { lookUp, suggestion } from "../../core/plan/names.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { awaitedEvents, CONCLUDE, type Plan, type ScriptedCall, statedFaultCalls } from "../../core/plan.ts";
import { restartsByPowerLoss } from "../../core/script/play.ts";
import { CONDITIONS, ROLES } from "../../core/script/steps.ts";
import { UsageError } from "../../core/usage-error.ts";
import { serviceForms } from "../../nemesis/dependency/store.ts";
import { formsWithoutMembers } from "../../nemesis/disk/storage.ts";
import { faults as builtins } from "../../nemesis/index.ts";
import { parseGrudge } from "../../nemesis/network/partition.ts";
import { requireZone } from "../../nemesis/network/zone.ts";
import { namesZone, partitionShapes, serviceTargets, targets, ZONE } from "../../nemesis/targets.ts";
import { requireValue } from "../../nemesis/values.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import type { FaultRow, FaultTable } from "./fault-table.ts";
import { requireRegions } from "./guards/region-guards.ts";
import { requireSteps } from "./guards/step-guards.ts";

/** Throws UsageError unless the `chosen` faults can be injected as the plan says. */
export function requireFaults(chosen: readonly FaultRow[], plan: Plan, table: FaultTable): void {
  const { namedServices: services, refusalOfRegions } = table;
  const nodes = table.services.flatMap((service) => service.nodes);
  if (refusalOfRegions !== undefined) throw new UsageError(refusalOfRegions);
  requireRegions(plan, nodes);
  for (const [i, { name, refusal }] of chosen.entries()) {
    if (chosen.findIndex((other) => other.name === name) !== i)
      throw new UsageError(`fault ${name} is named twice`);
    if (refusal !== undefined) throw new UsageError(refusal);
  }
  const lackOfPower = restartsByPowerLoss(plan) ? lookUp("fault", "power", table.rows).refusal : undefined;
  if (lackOfPower !== undefined)
    throw new UsageError(`a restart with power: true is a power loss, and ${lackOfPower}`);
  requireTarget(plan, nodes, services);
  requireSteps({ ...plan, faults: chosen.map(({ name }) => name) }, table, (target) =>
    requireTarget({ ...plan, target }, nodes, services, ROLES),
  );
  if (plan.script !== undefined)
    requireScript(plan.script, { ...plan, faults: chosen.map(({ name }) => name) });
}

/** Throws UsageError if the plan names versions where nodes have none, or asks for an upgrade without one. */
export function requireVersions(plan: Plan, system: SystemDefinition): void {
  const { name, places, services } = system;
  const isModel = plan.place === "simulated" && simulatedBackend.runs(system);
  const field = (["upgrade", "nodeVersions"] as const).find((each) => plan[each] !== undefined);
  if (field !== undefined && places !== undefined)
    throw new UsageError(`${field}: system ${name} starts its nodes itself, all alike; leave it out`);
  const names = Object.keys(services ?? {});
  const upgraded = plan.upgrade?.service;
  if (upgraded !== undefined && !names.includes(upgraded))
    throw new UsageError(
      `upgrade.service: system ${name} has no service ${upgraded}; ${services ? suggestion(upgraded, names) : "leave it out"}`,
    );
  if (plan.upgrade !== undefined && services !== undefined && upgraded === undefined)
    throw new UsageError(
      `upgrade: say which of ${names.join(", ")} gets the new version, as in --set upgrade.service=${names[0]}`,
    );
  const isProgram = !isModel && (services !== undefined || plan.linuxPrograms?.includes(name));
  if (field !== undefined && plan.place === "simulated" && !isProgram)
    throw new UsageError(
      `${field}: simulated nodes all run one version; add --place processes or --place docker`,
    );
  if (plan.upgrade === undefined && plan.faults.includes("upgrade") && !isModel)
    throw new UsageError("fault upgrade needs the new version: add --upgrade-to BINARY, or an image");
}

function requireTarget(
  { target, regions }: Plan,
  nodes: readonly NodeId[],
  services: readonly ServiceNodes[],
  roles: readonly string[] = [],
): void {
  if (target === undefined || serviceTargets(services).includes(target)) return;
  const own = [...services.map(({ name }) => name), ...nodes, ...(regions?.nodes ?? []), ...roles];
  const names = [...targets, ...partitionShapes, ...(services.length > 0 ? [ZONE] : []), ...own].map(
    (name) => ({ name }),
  );
  if (target.includes("|")) parseGrudge(target, nodes, services);
  else if (namesZone(target)) requireZone(target, services);
  else lookUp("target", target, names);
}

function requireScript(script: readonly ScriptedCall[], { concurrency, faults: names }: Plan): void {
  const known = [
    IDLE,
    CONCLUDE,
    "heal-core",
    "heal-all",
    ...names.flatMap((name) => [`start-${name}`, `heal-${name}`]),
  ];
  script.forEach(({ thread, f }, i) => {
    if (thread !== undefined && thread >= concurrency)
      throw new UsageError(
        `script.${i}: thread ${thread} does not exist; with a concurrency of ${concurrency} the last is ${concurrency - 1}`,
      );
    if (thread === undefined && !known.includes(f))
      throw new UsageError(
        `script.${i}: the nemesis has no function ${f}; ${/^(start|heal)-/.test(f) ? "" : "a call of a client needs a thread, or else "}${suggestion(f, known)}`,
      );
  });
}

/** Throws UsageError if a fault of the script waits for an event that the system does not declare. */
export function requireEvents(
  plan: Plan,
  { name, simulation }: SystemDefinition,
  place: Place<unknown>,
): void {
  const known = place.events ?? simulation?.events?.map((event) => event.name);
  const field = place.events === undefined ? "simulation.events" : "logs.events";
  for (const { path: where, event } of awaitedEvents(plan)) {
    if (typeof event !== "string")
      throw new UsageError(`${where}: names no event; write { event: become-leader }`);
    if (where.endsWith(".until") && !known?.includes(event))
      throw new UsageError(
        `${where}: there is no condition ${event} on backend ${place.name}; ${suggestion(event, [...CONDITIONS, ...(known ?? [])])}`,
      );
    if (event === CALL_BEGUN || event === CALL_ACKNOWLEDGED) continue;
    // A script that was shrunk in the simulator runs on real nodes too: it does not wait for what they cannot report.
    if (place.events !== undefined && simulation?.events?.some((kind) => kind.name === event)) continue;
    if (known === undefined || known.length === 0)
      throw new UsageError(`${where}: system ${name} declares no events; list ${event} in ${field}`);
    if (!known.includes(event))
      throw new UsageError(`${where}: there is no event ${event}; ${suggestion(event, known)}`);
  }
}

/** Throws UsageError if the script starts a built-in fault with a wrong value. Returns remarks on ignored fields. */
export function requireValues(
  plan: Plan,
  faults: readonly Fault[],
  services: readonly ServiceNodes[],
): string[] {
  const remarks = new Set<string>();
  const names = {
    nodes: services.flatMap(({ nodes }) => nodes),
    services: plan.services === undefined ? [] : services,
    regions: plan.regions?.nodes ?? [],
    limits: plan,
  };
  for (const { path, f, value } of statedFaultCalls(plan, faults)) {
    const { verb, fault: name } = faultCall(f);
    const fault = faults.find((each) => each.name === name);
    // A backend's variant of a built-in fault may have other needs.
    const isBuiltIn = [...builtins, ...serviceForms, ...formsWithoutMembers].some(
      ({ open }) => open === fault?.open,
    );
    if (verb !== "start" || !isBuiltIn) continue;
    try {
      for (const remark of requireValue(name, value ?? null, names)) remarks.add(remark);
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`${path}.value: ${error.message}`) : error;
    }
  }
  return [...remarks];
}
