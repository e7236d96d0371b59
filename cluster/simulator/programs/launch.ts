/** How each service runs in the simulator. A program runs there what it runs as a process. */

import type { Ability } from "../../../core/cluster.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { suggestion } from "../../../core/plan/names.ts";
import { nodesOf, providedBy } from "../../../core/plan/services.ts";
import { awaitedEvents, type Plan } from "../../../core/plan.ts";
import { completePlan, optionsOf } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { eventsOf } from "../../services/admin/provided.ts";
import { isNodeCommand } from "../../services/command.ts";
import { type Launch, launchOf, type MemberSpec } from "../../services/launch.ts";
import type { RealSystem } from "../../services/program.ts";
import { type Service, servicesOf } from "../../services/services.ts";
import { withServices } from "../../services/settings.ts";
import { stepsOf } from "../../services/start/job.ts";
import { jobOf } from "../../services/start/project.ts";
import type { SimulatedSystem } from "../definition.ts";
import { runsGo } from "../linux/go/detect.ts";
import { lacksSupervisor } from "../linux/supervisor/sandbox.ts";
import { LOCKSTEP_LACKS } from "../lockstep/check.ts";
import type { LockstepSystem } from "../lockstep/definition.ts";
import { addressAt, directoryOf } from "../network/addresses.ts";
import { obstaclesOf } from "../node/children/jobs.ts";
import { supervisedIn } from "./fallback.ts";

export type System = SimulatedSystem & RealSystem & LockstepSystem;

/** Nodes that are written for the simulator, a real server in lock-step, or programs. */
export function kindOf({ name, definition, plan }: Service<System>): "native" | "lockstep" | "guest" {
  const { node, simulation, lockstep, hasPeers } = definition;
  if (node !== undefined || simulation?.attach !== undefined) return "native";
  if (lockstep === undefined || plan.linuxPrograms?.includes(name)) return "guest";
  return hasPeers?.(optionsOf(definition, plan), plan.nodes) ? "guest" : "lockstep";
}

/** Whether the system is one program that is administered as on a real backend: it has `admin`, or is no guest. */
export function isOperated(system: System, launches: ReadonlyMap<NodeId, SimulatedLaunch>): boolean {
  return (
    system.services === undefined &&
    launches.size > 0 &&
    (system.admin !== undefined || [...launches.values()].every(({ isLinux }) => isLinux))
  );
}

/** Whether the system is one program that runs as a guest, and declares events. */
export function hasGuestEvents(system: System, launches: ReadonlyMap<NodeId, SimulatedLaunch>): boolean {
  return (
    system.services === undefined &&
    launches.size > 0 &&
    !isOperated(system, launches) &&
    eventsOf(system).length > 0
  );
}

/** Whether the run uses an ability that one of the services provides. */
export function needsOperator(system: System, plan: Plan, needs: ReadonlySet<Ability>): boolean {
  const awaitsEvent = awaitedEvents(plan).length > 0;
  return providedBy(servicesOf(system, plan), [...needs, ...(awaitsEvent ? ["events"] : [])]).length > 0;
}

/** Why the fault `stall` is refused for any other node. */
export const NO_STALLS =
  "only a Go program or a Node guest can be stalled, and the program must be built with Go 1.18 or newer";

/** Whether single threads of a node can be held, as far as can be told before it runs. */
export function canStall(launch: SimulatedLaunch): boolean {
  return !launch.isLinux || runsGo(launch);
}

/** `service` with what it lacks in the simulator. */
export function withLimits(system: System, plan: Plan, service: Service<System>): Service<System> {
  const { name, nodes, abilities = [], lacks } = service;
  const kind = kindOf(service);
  // Only a Linux program can run a command inside its node, and only a program can be started differently.
  const isGuest = (): boolean =>
    !plan.linuxPrograms?.includes(name) &&
    obstaclesOf(unchecked(system, plan, nodes[0] as NodeId)).length === 0;
  const isStallable = (): boolean =>
    kind === "guest" && canStall({ ...unchecked(system, plan, nodes[0] as NodeId), isLinux: !isGuest() });
  const beyond = abilities.filter((ability) => kind !== "guest" || (ability === "backups" && isGuest()));
  const why = `it is not simulated as a Linux program; add --set linuxPrograms=${name}`;
  const limits = {
    ...Object.fromEntries(beyond.map((ability) => [ability, why])),
    ...(kind === "lockstep" && LOCKSTEP_LACKS),
    ...(system.services !== undefined && !isStallable() && { stalls: NO_STALLS }),
  };
  return Object.keys(limits).length === 0 ? service : { ...service, lacks: { ...limits, ...lacks } };
}

interface SimulatedLaunch extends Launch {
  /** Whether its programs are supervised Linux processes, and not guests. */
  readonly isLinux: boolean;
}

/** The launches of the nodes that run programs. Throws UsageError if one cannot be simulated here. */
export function launchesOf(system: System, plan: Plan): ReadonlyMap<NodeId, SimulatedLaunch> {
  const obstacles = new Set<string>();
  const launches = new Map<NodeId, SimulatedLaunch>();
  const names = servicesOf(system, plan).map(({ name }) => name);
  for (const name of plan.linuxPrograms ?? [])
    if (!names.includes(name))
      obstacles.add(`linuxPrograms: there is no service ${name}; ${suggestion(name, names)}`);
  for (const { name, label, nodes } of guestsOf(system, plan))
    for (const node of nodes) {
      const launch = unchecked(system, plan, node);
      if (launch.commands.length === 0) obstacles.add(`program of ${label}: it has no command`);
      const asGuest = obstaclesOf(launch);
      const isLinux = supervisedIn(plan).includes(name) || launch.daemonizes === true || asGuest.length > 0;
      const lack = isLinux ? lacksSupervisor() : undefined;
      if (lack !== undefined) {
        if (hasNode(launch)) for (const obstacle of asGuest) obstacles.add(`${label}: ${obstacle}`);
        obstacles.add(`${label} cannot be simulated as a Linux program: ${lack}`);
      }
      launches.set(node, { ...launch, isLinux });
    }
  if (obstacles.size > 0) throw new UsageError([...obstacles].join("\n"));
  return launches;
}

/** Each plan asks several times. */
const simulable = new WeakMap<System, boolean>();

/** Whether the simulator can run every service, as far as the system's defaults tell. */
export function canSimulate(system: System): boolean {
  const can =
    simulable.get(system) ??
    inEveryService(system, ({ commands }) => commands.length > 0) ??
    (system.services ?? system.program) !== undefined;
  simulable.set(system, can);
  return can;
}

export function hasOnlyNodePrograms(system: System): boolean {
  return inEveryService(system, hasNode) ?? true;
}

export function hasNode(launch: Launch): boolean {
  return launch.commands.some((each) =>
    stepsOf(jobOf(launch, each)).some(({ command }) => isNodeCommand(command)),
  );
}

/** Undefined if the system is faulty, which its run then says. */
function inEveryService(system: System, holds: (launch: Launch) => boolean): boolean | undefined {
  try {
    const plan = usualPlan(system);
    return guestsOf(system, plan).every(
      ({ nodes, definition }) =>
        definition.lockstep !== undefined || nodes.some((node) => holds(unchecked(system, plan, node))),
    );
  } catch {
    return undefined;
  }
}

/** What keeps a system of programs out of the simulator, with a line for each cause. */
export function whyNotSimulated(system: System): string | undefined {
  try {
    return void launchesOf(system, usualPlan(system));
  } catch (error) {
    return error instanceof UsageError ? error.message : undefined;
  }
}

function usualPlan(system: System): Plan {
  return completePlan(
    withServices({ ...system.defaults, place: "simulated", linuxPrograms: undefined }, system),
    system,
  );
}

function guestsOf(system: System, plan: Plan): readonly Service<System>[] {
  return servicesOf(system, plan).filter((service) => kindOf(service) === "guest");
}

function unchecked(system: System, plan: Plan, name: NodeId): Launch {
  return launchOf(system, plan, "processes", specOf(plan, name));
}

/** A node as it first starts. */
export function specOf(plan: Plan, name: NodeId): MemberSpec {
  const cluster = nodesOf(plan).map((node, i) => ({ name: node, address: addressAt(i) }));
  const address = addressAt(cluster.findIndex((peer) => peer.name === name));
  return { name, address, directory: directoryOf(name), cluster, founding: true };
}
