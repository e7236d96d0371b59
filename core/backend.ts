/** A backend: a way to run systems. With a system and one of its clients, it gives the place of a run. */
import type { Place } from "./place.ts";
import type { PlanInput } from "./plan.ts";
import type { SwarmHints } from "./search/hints.ts";
import type { ClientContext, SystemBase } from "./system.ts";
import type { WorkloadFactory } from "./workload.ts";

export interface Backend<System extends SystemBase = SystemBase> {
  /** What `--place` says. */
  readonly name: string;
  /** One sentence for `faultline list backends`. */
  readonly summary: string;
  /** The same plan gives the same run, in virtual time: it can be replayed and shrunk. */
  readonly deterministic: boolean;
  /** Whether the system says how its nodes run here. */
  runs(system: System): boolean;
  /** Whether it runs the system only if a plan says so: it is not the system's default. */
  isOptional?(system: System): boolean;
  /** All runs share one cluster, so they take turns. */
  readonly isShared?: boolean;
  /** What follows for a plan from a cluster that exists: its size, and the usual faults. Throws UsageError. */
  complete?(input: PlanInput, system: System): PlanInput;
  /** Why the workload may not run there; undefined if it may. */
  refuses?(workload: WorkloadFactory<unknown>, system: System): string | undefined;
  /** What a hunt may draw there, in place of the system's `swarm`. */
  swarm?(system: System): SwarmHints;
  /** `connect` makes what `Cluster.api` gives. */
  place<Api>(system: System, connect: (context: ClientContext) => Api): Place<Api>;
}
