/** A built-in system as a service of another. */
import type { ServiceDefinition, SystemDefinition } from "./define.ts";

/** The argument of a built-in service: its own options, and `replicas`, `dependsOn`, `restart` and `lacks`. */
export type ServiceOptions<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined } & Pick<
  ServiceDefinition,
  "replicas" | "dependsOn" | "restart" | "lacks"
>;

/**
 * Turns a system into a service of another system, without its clients. `given` sets the defaults of its options.
 *
 * @example
 * declare const store: SystemDefinition;
 * const services = { store: defineService(serviceOf(store, { replicas: 3 })) };
 */
export function serviceOf<Options>(
  system: SystemDefinition<Options>,
  given: ServiceOptions<Options>,
): ServiceDefinition<Options> {
  const { replicas, dependsOn, restart, lacks, ...settings } = given;
  const shared = SHARED.flatMap((field) => (system[field] === undefined ? [] : [[field, system[field]]]));
  return { ...Object.fromEntries(shared), replicas, dependsOn, restart, ...(lacks && { lacks }), settings };
}

/**
 * The fields that a service takes over from its system. `check` is left out: it requires the driver of the system's
 * clients, and its advice is about `--nodes`.
 */
const SHARED = [
  "name",
  "options",
  "install",
  "program",
  "image",
  "lockstep",
  "hasPeers",
  "ports",
  "tls",
  "logs",
  "admin",
  "versions",
  "ready",
  "setup",
  "leads",
  "quorum",
  "failoverMs",
  "bootTimeoutMs",
  "syncsDirectories",
  "durableBoot",
  "clientDefaults",
] as const;
