/** Watches that deliver next to nothing break no rule if the store ends them in time, but they do not earn a pass. */
import type { Verdict } from "../../core/checker.ts";
import type { Entry } from "./change.ts";
import type { CheckedWatch } from "./comparison.ts";
import type { EventLog } from "./log.ts";

/** Why a run in which an event was due is unknown, if its watches have all ended or stayed empty. */
export const NO_EVENT = "no watch delivered an event";

/** Faults, compactions and short watches keep many events from the clients of a correct store, so the share is small. */
const LEAST_SHARE = 1 / 10;

export function isTooFew(delivered: number, due: number): boolean {
  return delivered < LEAST_SHARE * due;
}

/** How many of the changes that were due some watch has delivered, and whether the watches got some of the last. */
export interface Deliveries {
  readonly delivered: number;
  readonly due: number;
  readonly hasLast: boolean;
}

/** With too few deliveries, a pass is unknown. If the watches have caught up in the end, it only names what it lacks. */
export function withDeliveries(verdict: Verdict, { delivered, due, hasLast }: Deliveries): Verdict {
  if (verdict.validity !== "valid" || !isTooFew(delivered, due)) return verdict;
  const detail = `the watches delivered only ${delivered} of ${due} changes`;
  if (!hasLast) return { ...verdict, validity: "unknown", reason: delivered === 0 ? NO_EVENT : detail };
  const omission = { what: "the events of most changes", why: "no watch received them", detail };
  return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
}

/** Of watches that have ended. A watch that may skip values counts as having delivered those that it has passed. */
export function deliveriesOf(watches: readonly CheckedWatch[], { entries }: EventLog): Deliveries {
  const seen = entries.filter(({ claims }) => claims.length > 0).length;
  if (!isTooFew(seen, entries.length)) return { delivered: seen, due: entries.length, hasLast: false };
  const [due, passed] = [new Set<Entry>(), new Set<Entry>()];
  for (const watch of watches)
    for (const entry of watch.due()) {
      due.add(entry);
      if (entry.revision <= watch.reached) passed.add(entry);
    }
  const last = entries.filter((entry) => due.has(entry)).slice(-Math.ceil(LEAST_SHARE * due.size));
  // A watch that had to reach the store's last revision may find all changes compacted.
  const hasLast = last.some((entry) => passed.has(entry)) || watches.some(({ hasCaughtUp }) => hasCaughtUp);
  return { delivered: passed.size, due: due.size, hasLast };
}
