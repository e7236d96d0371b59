/** What a system says about its options, such as a default that is kinder than the server's stock setting. */

import { type Launch, launchOf } from "../../cluster/services/launch.ts";
import { isPortFree } from "../../cluster/services/ports.ts";
import { type Service, servicesOf } from "../../cluster/services/services.ts";
import { stepsOf } from "../../cluster/services/start/job.ts";
import { jobOf } from "../../cluster/services/start/project.ts";
import { hasNode, hasOnlyNodePrograms } from "../../cluster/simulator/programs/launch.ts";
import type { Plan } from "../../core/plan.ts";
import { optionsOf } from "../../core/system.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { remarksOnCompose } from "../backends/laid-out.ts";

export function remarksOn(system: SystemDefinition, plan: Plan): string[] {
  // Somebody else has set an attached server up.
  if (plan.place === "attached") return [];
  const services = system.services === undefined ? [] : servicesOf(system, plan);
  const ofOptions = [{ name: system.name, definition: system, plan }, ...services].flatMap(
    ({ name, definition, plan: own }) =>
      definition.remarks?.(optionsOf(definition, own)).map((text) => `${name}: ${text}`) ?? [],
  );
  return [
    ...ofOptions,
    ...remarksOnCompose(system, plan),
    ...services.flatMap(onPort),
    ...services.flatMap((service) => onCommands(system, plan, service)),
  ];
}

function onPort({
  name,
  definition: { ports = [], usualPort = ports[0] },
  plan,
}: Service<SystemDefinition>): string[] {
  const isMoved =
    plan.place === "processes" && usualPort !== ports[0] && !isPortFree(Number(usualPort), plan.place);
  return isMoved
    ? [`${name}: it listens at ${ports[0]}, because a server of this machine has port ${usualPort}`]
    : [];
}

function onCommands(
  system: SystemDefinition,
  plan: Plan,
  { name, nodes, definition }: Service<SystemDefinition>,
): string[] {
  if (definition.lockstep !== undefined || "simulatedAs" in definition) return [];
  const peer = { name: nodes[0] as string, address: "127.0.0.1" };
  const spec = { ...peer, directory: "/node", cluster: [peer], founding: true };
  try {
    const launch = launchOf(system, plan, plan.place === "docker" ? "docker" : "processes", spec);
    return [...onBackend(system, plan, launch), ...(launch.remarks ?? [])].map((text) => `${name}: ${text}`);
  } catch {
    // The backend reports what is wrong with the program.
    return [];
  }
}

/** By default, services run in the simulator only if they are Node programs. */
function onBackend(system: SystemDefinition, { place }: Plan, launch: Launch): string[] {
  if (
    !["processes", "docker"].includes(place) ||
    system.defaults?.place !== undefined ||
    hasNode(launch) ||
    hasOnlyNodePrograms(system)
  )
    return [];
  const step = launch.commands.flatMap((command) => stepsOf(jobOf(launch, command))).at(-1);
  if (step === undefined) return [`the backend is ${place}, because the simulator runs no images`];
  return [
    `the backend is ${place}, because ${step.command[0]} is not Node; --place simulated runs it as a Linux program`,
  ];
}
