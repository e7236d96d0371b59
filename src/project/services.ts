/** Validates the services of a user's system, which may be untyped JavaScript or YAML. */

import { suggestion } from "../../core/plan/names.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { UsageError } from "../../core/usage-error.ts";
import { partitionShapes, targets } from "../../nemesis/targets.ts";
import type { ServiceDefinition, SystemDefinition } from "../../systems/define.ts";

/** A name is a host name, a target and a part of a setting's path. Its end must not look like a replica's number. */
const NAME = /^[A-Za-z][\w-]*(?<!-\d*)$/;
const RESERVED: readonly string[] = [...targets, ...partitionShapes, CLIENTS, "tester", "localhost"];

/** The fields that a service shares with a system, and that a system of services leaves to them. */
const OF_NODES = [
  "program",
  "node",
  "image",
  "compose",
  "lockstep",
  "hasPeers",
  "ports",
  "tls",
  "logs",
  "install",
  "leads",
  "admin",
  "versions",
] as const;
const FIELDS: readonly (keyof ServiceDefinition)[] = [
  ...OF_NODES,
  ...(["replicas", "dependsOn", "restart", "ready", "setup", "url", "name", "options", "settings"] as const),
  ...([
    "check",
    "remarks",
    "usualPort",
    "simulation",
    "simulatedAs",
    "lacks",
    "observesIn",
    "quorum",
    "failoverMs",
    "bootTimeoutMs",
    "syncsDirectories",
    "durableBoot",
    "clientDefaults",
  ] as const),
];

/** Throws UsageError. */
export function requireServices(system: SystemDefinition): void {
  const { name, services } = system;
  if (services === undefined) return;
  const refuse = (why: string): never => {
    throw new UsageError(`system ${name}: ${why}`);
  };
  if (typeof services !== "object" || Array.isArray(services) || Object.keys(services ?? {}).length === 0)
    refuse("services is not a map of services by name; write services: { db: postgres(), api: { … } }");
  const misplaced = [...OF_NODES, "quorum", "places", "journal"].find((field) => field in system);
  if (misplaced !== undefined)
    refuse(
      `it has services, and so no ${misplaced}; ${(OF_NODES as readonly string[]).includes(misplaced) ? "move that into a service" : "leave that out"}`,
    );
  for (const [each, service] of Object.entries(services)) {
    if (!NAME.test(each) || RESERVED.includes(each))
      refuse(`a service cannot be called ${JSON.stringify(each)}; use a name such as api or mail-worker`);
    if (typeof service === "function")
      refuse(`service ${each} is a function; call it, as in ${each}: postgres()`);
    if (typeof service === "string" || "use" in Object(service))
      refuse(`service ${each} is written as in YAML; in code, call a function, as in ${each}: postgres()`);
    const unknown = Object.keys(Object(service)).find(
      (field) => !(FIELDS as readonly string[]).includes(field),
    );
    if (unknown !== undefined)
      refuse(`service ${each} has no field ${unknown}; ${suggestion(unknown, FIELDS)}`);
    const { program, node, image, compose, simulation, replicas = 1 } = Object(service) as ServiceDefinition;
    if ([program, node, image, compose, simulation].every((given) => given === undefined))
      refuse(`service ${each} does not say how a node runs; give it a program or an image`);
    if (program !== undefined && typeof program !== "function")
      refuse(`the program of service ${each} is not a function; write program: () => ({ command: [...] })`);
    if (!Number.isInteger(replicas) || replicas < 1)
      refuse(`service ${each} has ${replicas} replicas; write a whole number of at least 1`);
  }
}
