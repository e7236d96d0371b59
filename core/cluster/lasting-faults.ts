/** Which faults of a disk stay in force until they are healed. */
import type { DiskFault } from "../cluster.ts";

/** Faults that last. The others, rot, hit what is stored once. */
export type LastingFault = Exclude<DiskFault, { readonly kind: (typeof ROT)[number] }>;

const ROT = ["bit-flip", "truncate", "damage", "repair", "loss"] as const;

export function isLasting(fault: DiskFault): fault is LastingFault {
  return !(ROT as readonly string[]).includes(fault.kind);
}
