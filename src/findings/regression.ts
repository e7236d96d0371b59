/**
 * An acceptance lapses when its finding is gone, so that a bug which comes back fails again. The file of accepted
 * findings is the user's and stays as it is, so the store remembers which entry has lapsed.
 */
import { hashLabel } from "../../core/runtime/random.ts";
import type { Acceptance } from "./accepted.ts";
import type { FindingRecord } from "./records.ts";

/** Identifies an entry, and changes when it is accepted again with another reason or date. 0 stands for none. */
export function markOf(entry: Acceptance | undefined): number {
  return entry === undefined ? 0 : hashLabel(0, JSON.stringify([entry.reason, entry.date]));
}

export function hasLapsed(entry: Acceptance, { lapsed, gone }: FindingRecord): boolean {
  // The records of earlier releases only say when the finding was gone.
  if (lapsed === undefined) return gone !== undefined && (entry.date ?? "") <= gone;
  return lapsed === markOf(entry);
}
