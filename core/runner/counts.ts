/**
 * The costly steps of a command, for whoever counts them. Unlike times, counts are the same on every machine, so tests
 * compare them with a committed table.
 */
import { channel } from "node:diagnostics_channel";
import type { Plan } from "../plan.ts";

export type Counted =
  /** A run has ended, after so many events. */
  | { readonly kind: "run"; readonly events: number }
  | { readonly kind: "boot" }
  | { readonly kind: "report" }
  /** Shrinking has ended with this plan. */
  | { readonly kind: "shrunk"; readonly plan: Plan };

const counts = channel("faultline:counts");

/** Publishes the step to the subscribers in this thread. Usually there are none. */
export function count(step: Counted): void {
  counts.publish(step);
}
