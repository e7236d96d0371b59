/** The seam between Faultline and what it tests: one value, of which each part of the framework reads its own fields. */

import type { ContainerSystem } from "../cluster/docker/definition.ts";
import type { LockstepSystem } from "../cluster/lockstep/definition.ts";
import type { SimulatedSystem } from "../cluster/simulated/definition.ts";
import type { Place } from "../core/place.ts";
import type { SearchableSystem } from "../core/search/hints.ts";
import type { ClientContext } from "../core/system.ts";
import type { WorkloadFactory } from "../core/workload.ts";
import type { ExplainedSystem } from "../reports/explain/explainer.ts";
import type { Clients } from "../workloads/clients.ts";

export interface SystemDefinition<Options = unknown>
  extends SimulatedSystem<Options>,
    SearchableSystem<Options>,
    ContainerSystem<Options>,
    LockstepSystem<Options>,
    ExplainedSystem {
  /** What workloads speak to it with. Each client gets the system the workloads that ask for it. */
  readonly clients: Clients<Options>;
  /** Workloads of its own, as `defineWorkload` makes them. The first is its default. */
  readonly workloads?: readonly WorkloadFactory<unknown>[];
  /** For a system that runs its nodes itself: by the name of a backend, what stands in for its `place`. */
  readonly places?: {
    readonly [backend: string]: <Api>(connect: (context: ClientContext) => Api) => Place<Api>;
  };
}

/** Describes a system under test. The type of its `options` reaches every function of it. */
export function defineSystem<Options = Record<never, never>>(
  system: Omit<SystemDefinition<Options>, "clients"> & { readonly clients?: Clients<Options> },
): SystemDefinition<Options> {
  return { ...system, clients: system.clients ?? {} };
}
