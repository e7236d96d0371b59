/** A system whose nodes are real servers in lock-step, as the simulator runs it. */
import type { Ability } from "../../core/cluster.ts";
import type { Watching } from "../../core/place.ts";
import { type Plan, UsageError } from "../../core/plan.ts";
import type { SimulatedSystem } from "../simulated/definition.ts";
import type { LockstepSystem } from "./definition.ts";

/** The abilities that a node in lock-step lacks, and why. */
export const LOCKSTEP_LACKS: { readonly [ability in Ability]?: string } = {
  power: "a real server in the simulator has no simulated disk; use the fault kill, or --place processes",
  disks: "a real server in the simulator has no simulated disk; use --place processes",
};

/** Throws UsageError if it cannot run here. `plan.nodes` counts the nodes of this system alone. */
export function checkLockstep(system: LockstepSystem, _options: unknown, _plan: Pick<Plan, "nodes">): void {
  throw new UsageError(`system ${system.name} cannot be simulated; use --place processes`);
}

/** Has to resolve before the world runs. Rejects with UsageError. */
export async function prepareLockstep(system: LockstepSystem, options: unknown): Promise<void> {
  checkLockstep(system, options, { nodes: 1 });
}

/** The system for one run. */
export function lockstepSystem(system: LockstepSystem, _watching: Watching): SimulatedSystem {
  return { name: system.name };
}
