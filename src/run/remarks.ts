/**
 * What is known before a run about how its system runs. Whatever is skipped or altered is an omission, which every verdict
 * carries. A remark only informs, as about a port.
 */

import { hasCapabilities } from "../../cluster/installation.ts";
import { type Launch, launchOf } from "../../cluster/services/launch.ts";
import { isPortFree } from "../../cluster/services/ports.ts";
import { type Service, servicesOf } from "../../cluster/services/services.ts";
import { stepsOf } from "../../cluster/services/start/job.ts";
import { jobOf } from "../../cluster/services/start/project.ts";
import { hasNode, hasOnlyNodePrograms } from "../../cluster/simulator/programs/launch.ts";
import type { Plan } from "../../core/plan.ts";
import type { Test } from "../../core/runner/run.ts";
import { altered, type Omission, remarksIn } from "../../core/scope.ts";
import { optionsOf } from "../../core/system.ts";
import { builtinServices } from "../../systems/builtin-services.ts";
import type { SystemDefinition } from "../../systems/define.ts";

export function remarksOn(system: SystemDefinition, plan: Plan): string[] {
  return startedServices(system, plan).flatMap((service) => {
    const launch = launchOfService(system, plan, service);
    const ofBackend = launch ? onBackend(system, plan, launch) : [];
    return [...onPort(service), ...ofBackend.map((text) => `${service.name}: ${text}`)];
  });
}

/** The options that are kinder than a server's stock settings, and the commands that do not run as they are written. */
export function alterationsOf(system: SystemDefinition, plan: Plan): Omission[] {
  if (plan.place === "attached") return [];
  const services = startedServices(system, plan);
  const named = (what: string, name: string, texts: readonly string[] = []): Omission[] =>
    texts.map((text) => ({ ...altered(what, text), remark: `${name}: ${text}` }));
  return [
    ...[{ name: system.name, definition: system, plan }, ...services].flatMap(
      ({ name, definition, plan: own }) =>
        named(`${name} as it usually runs`, name, definition.remarks?.(optionsOf(definition, own))),
    ),
    ...services.flatMap((service) =>
      named(
        `the usual start of ${service.name}`,
        service.name,
        launchOfService(system, plan, service)?.remarks,
      ),
    ),
    ...otherRealPrograms(system, plan).flatMap(({ name, launch }) =>
      named(`the network that ${name} asks for`, name, ignoredNetwork(launch, plan)),
    ),
  ];
}

interface OtherProgram {
  readonly name: string;
  readonly launch: Launch;
}

/** The user's programs that do not run in Node.js. */
export function otherPrograms(system: SystemDefinition, plan: Plan): OtherProgram[] {
  return servicesOf(system, plan).flatMap((service) => {
    if (Object.hasOwn(builtinServices, service.definition.name)) return [];
    const launch = launchOfService(system, plan, service);
    return launch && !hasNode(launch) ? { name: service.name || system.name, launch } : [];
  });
}

function otherRealPrograms(system: SystemDefinition, plan: Plan): OtherProgram[] {
  return ["processes", "docker", "ssh"].includes(plan.place) ? otherPrograms(system, plan) : [];
}

/** Outside the simulator, these fields rest on a module that only Node.js loads. */
function ignoredNetwork({ exposesLocalhost, aliases = [] }: Launch, { place }: Plan): string[] {
  const resolvesNames = place === "docker" || (place === "processes" && hasCapabilities());
  const sentences = [];
  if (exposesLocalhost)
    sentences.push(
      `on the backend ${place}, exposesLocalhost affects only Node.js programs; let other programs use node.listen and the addresses of their peers`,
    );
  if (aliases.length > 0 && !resolvesNames)
    sentences.push(
      `on the backend ${place}${place === "processes" ? " without root" : ""}, only Node.js programs can resolve the host names in aliases; give other programs the addresses of their peers`,
    );
  return sentences;
}

/** The processes of a real node share one file of assertions. `faultline/assert` only appends to that file. */
export function erasableAssertions(system: SystemDefinition, plan: Plan): Omission[] {
  return otherRealPrograms(system, plan).map(({ name, launch: { init, commands } }) => ({
    what: `the assertions of all but the latest process of ${name}`,
    why: "an Antithesis SDK empties the node's file of assertions when its process starts",
    remedy: "If several processes of a node make assertions, test them with `--place simulated`.",
    ...(init.length + commands.length <= 1 && { isRoutine: true }),
  }));
}

export const ESTIMATED_CPU: Omission = altered(
  "the real CPU time of the nodes",
  "The simulator only estimates CPU time, so real nodes may starve at another limit; check with --place docker.",
);

/** The sentence says why a field of a script or a schedule has no effect. */
export function ignoredField(sentence: string): Omission {
  return altered("a field of a step", sentence);
}

export function withAlteration(test: Test<unknown>, omission: Omission): Test<unknown> {
  const { omissions, remarks = [] } = test;
  return {
    ...test,
    remarks: [...remarks, ...remarksIn({ notTried: [omission] })],
    omissions: {
      ...omissions,
      // A test adds to its omissions until its workload is prepared.
      get notTried() {
        return [...(omissions?.notTried ?? []), omission];
      },
    },
  };
}

/** Somebody else has started the servers of an attached cluster. */
function startedServices(system: SystemDefinition, plan: Plan): readonly Service<SystemDefinition>[] {
  return system.services === undefined || plan.place === "attached" ? [] : servicesOf(system, plan);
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

function launchOfService(
  system: SystemDefinition,
  plan: Plan,
  { nodes, definition }: Service<SystemDefinition>,
): Launch | undefined {
  if (definition.lockstep !== undefined || "simulatedAs" in definition) return undefined;
  const peer = { name: nodes[0] as string, address: "127.0.0.1" };
  const spec = { ...peer, directory: "/node", cluster: [peer], founding: true };
  try {
    return launchOf(system, plan, plan.place === "docker" ? "docker" : "processes", spec);
  } catch {
    // The backend reports what is wrong with the program.
    return undefined;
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
