/** A backend is a way to run systems. Given a system and one of its clients, it returns the `Place` of a run. */
import type { Place } from "./place.ts";
import type { SwarmHints } from "./plan/hints.ts";
import type { PlanInput } from "./plan.ts";
import type { ClientContext, SystemBase } from "./system.ts";
import type { WorkloadFactory } from "./workload.ts";

export interface Backend<System extends SystemBase = SystemBase> {
  /** The value of `--place`. */
  readonly name: string;
  /** One sentence for `faultline list backends`. */
  readonly summary: string;
  /** Whether the same plan gives the same run, in virtual time, so that it can be replayed and shrunk. */
  readonly deterministic: boolean;
  /** Whether the system defines how its nodes run on this backend. */
  runs(system: System): boolean;
  /** Why it does not run the system: a line for each cause, with its remedy. */
  obstacles?(system: System): string | undefined;
  /** Whether it runs the system only if a plan names this backend, and never by default. */
  isOptional?(system: System): boolean;
  /** Whether all runs share one cluster, and so must run one at a time. */
  readonly isShared?: boolean;
  /** Fills in what an existing cluster decides about a plan: its size, and the default faults. Throws UsageError. */
  complete?(input: PlanInput, system: System): PlanInput;
  /** The reason why the workload may not run on this backend; undefined if it may. */
  refuses?(workload: WorkloadFactory<unknown>, system: System): string | undefined;
  /** What a hunt may draw on this backend, instead of the system's `swarm`. */
  swarm?(system: System): SwarmHints;
  /** `connect` creates the clients that `Cluster.api` returns. */
  place<Api>(system: System, connect: (context: ClientContext) => Api): Place<Api>;
}
