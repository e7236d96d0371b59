/** Defines a system under test as one value, from which each part of Faultline reads its own fields. */

import type { AttachedSystem } from "../cluster/attached/definition.ts";
import type { ContainerSystem } from "../cluster/docker/definition.ts";
import type { LockstepSystem } from "../cluster/lockstep/definition.ts";
import type { Program, ServiceNodeContext } from "../cluster/real/definition.ts";
import type { ServiceBase } from "../cluster/services/definition.ts";
import type { SimulatedSystem } from "../cluster/simulated/definition.ts";
import type { Place } from "../core/place.ts";
import type { SearchableSystem } from "../core/search/hints.ts";
import type { ClientContext, ServiceContext } from "../core/system.ts";
import type { WorkloadFactory } from "../core/workload.ts";
import type { ExplainedSystem } from "../reports/explain/explainer.ts";
import type { Clients } from "../workloads/clients.ts";
import type { HttpContext } from "../workloads/connection.ts";
import { withComposeServices } from "./compose.ts";

export interface SystemDefinition<Options = unknown>
  extends SimulatedSystem<Options>,
    SearchableSystem<Options>,
    ContainerSystem<Options>,
    LockstepSystem<Options>,
    AttachedSystem<Options>,
    ExplainedSystem {
  /** By name. A system without them is one service, whose nodes are n1, n2, … */
  readonly services?: { readonly [name: string]: ServiceDefinition<Options> };
  /** What workloads speak to it with. Each client gets the system the workloads that ask for it. */
  readonly clients: Clients<Options>;
  /** Workloads of its own, as `defineWorkload` makes them. The first is its default. */
  readonly workloads?: readonly WorkloadFactory<unknown>[];
  /** For a system that runs its nodes itself: by the name of a backend, what stands in for its `place`. */
  readonly places?: {
    readonly [backend: string]: <Api>(connect: (context: ClientContext) => Api) => Place<Api>;
  };
}

/** What `defineSystem` takes: the same, with functions that know where the services are. `Name` are their names. */
export interface SystemDescription<Options = unknown, Name extends string = string>
  extends Omit<SystemDefinition<Options>, "services" | "clients"> {
  readonly services?: { readonly [name in Name]: ServiceDefinition<NoInfer<Options>, NoInfer<Name>> };
  readonly clients?: Clients<Options, HttpContext<Options, NoInfer<Name>>>;
  ready?(context: ServiceContext<Options, NoInfer<Name>>): Promise<unknown>;
  setup?(context: ServiceContext<Options, NoInfer<Name>>): Promise<unknown>;
}

/** One part of a system: what a system is, less its clients. `Name` are the names of all services of the system. */
export interface ServiceDefinition<Options = unknown, Name extends string = string>
  extends ServiceBase<Options>,
    Pick<SimulatedSystem<Options>, "node" | "simulation">,
    Pick<LockstepSystem<Options>, "lockstep">,
    Pick<
      ContainerSystem<Options>,
      "install" | "image" | "compose" | "logs" | "failoverMs" | "bootTimeoutMs" | "syncsDirectories"
    > {
  /** What one node runs. It must have no side effects. */
  program?(node: ServiceNodeContext<Options, Name>): Program;
}

/** A service whose options are its own, and no concern of the system that has it. */
export type SharedService = Pick<ServiceDefinition, "name" | "replicas" | "ports">;

/**
 * Describes a system under test. The type of its `options` reaches every function of it.
 *
 * @example
 * export default defineSystem({
 *   name: "shop",
 *   services: {
 *     db: postgres(),
 *     api: {
 *       replicas: 2,
 *       ports: [8080],
 *       program: ({ services }) => ({ command: ["node", "api.js"], env: { DATABASE_URL: services.db.url } }),
 *     },
 *   },
 *   clients: { counter },
 * });
 */
export function defineSystem<Options = Record<never, never>, Name extends string = string>(
  system: SystemDescription<Options, Name>,
): SystemDefinition<Options>;
export function defineSystem<Options = Record<never, never>>(
  system: SystemDefinition<Options>,
): SystemDefinition<Options>;
export function defineSystem(
  system: Omit<SystemDefinition, "clients"> & Partial<SystemDefinition>,
): SystemDefinition {
  return withComposeServices({ ...system, clients: system.clients ?? {} });
}

/** A service that has options of its own, or that several systems share. */
export function defineService<Options = Record<never, never>>(
  service: ServiceDefinition<Options>,
): SharedService {
  return service;
}
