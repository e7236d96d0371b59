/**
 * Decides whether a node that exited is restarted, as Kubernetes or systemd would, instead of being reported as a
 * crash.
 */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { hasOrder } from "./layout.ts";
import type { Service } from "./services.ts";

export const RESTART_DELAY: Nanos = SECOND;
/** A program that ends within this time has failed to start. */
const STARTING: Nanos = 10 * SECOND;

export interface Incarnation {
  /** Whether the program started after the boot, and before all faults were healed and all nodes served. */
  readonly startedAmidFaults: boolean;
  readonly age: Nanos;
}

/** Most programs exit if their database, or the node that they join, is down when they start, and rely on a supervisor for that. */
export function isRestarted(
  { definition, dependsOn, layout }: Service,
  { startedAmidFaults, age }: Incarnation,
): boolean {
  const joins = hasOrder(layout?.());
  return definition.restart ?? ((dependsOn.length > 0 || joins) && startedAmidFaults && age < STARTING);
}
