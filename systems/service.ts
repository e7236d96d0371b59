/** A built-in system as a service of another. */
import type { ServiceDefinition, SystemDefinition } from "./define.ts";

/** What a built-in service takes: its options, and how it is deployed. */
export type ServiceOptions<Options> = { readonly [Name in keyof Options]?: Options[Name] | undefined } & Pick<
  ServiceDefinition,
  "replicas" | "dependsOn" | "restart"
>;

/** The part of `system` that says how its nodes run, with `given` as the defaults of its options. */
export function serviceOf<Options>(
  system: SystemDefinition<Options>,
  given: ServiceOptions<Options>,
): ServiceDefinition<Options> {
  const { replicas, dependsOn, restart, ...settings } = given;
  const shared = SHARED.flatMap((field) => (system[field] === undefined ? [] : [[field, system[field]]]));
  return { ...Object.fromEntries(shared), replicas, dependsOn, restart, settings };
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
  "ports",
  "logs",
  "ready",
  "setup",
  "leads",
  "failoverMs",
  "bootTimeoutMs",
  "syncsDirectories",
] as const;
