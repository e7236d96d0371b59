/** How the disks of a run behave. */
import type { Ability } from "../../../core/cluster.ts";
import type { Plan } from "../../../core/plan.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Service } from "../../fuse/disks.ts";
import type { RealSystem } from "../../services/program.ts";
import { servicesOf } from "../../services/services.ts";

export type DiskSettings = Omit<Service, "directory" | "disks">;

/** Undefined if the run needs no disks that take faults. */
export function diskSettings(
  plan: Plan,
  system: RealSystem,
  needs: ReadonlySet<Ability>,
): DiskSettings | undefined {
  if (!needs.has("disks") && !needs.has("power")) return undefined;
  return {
    seed: plan.seed,
    syncLatency: plan.disk.syncMs * MILLISECOND,
    isSteady: plan.disk.steady,
    journaled: servicesOf(system, plan).flatMap(({ definition, nodes }) =>
      definition.syncsDirectories ? [] : nodes,
    ),
  };
}
