/** Changes that neither a writer's response nor a watch has reported, but that other responses prove. */
import { type Findings, who } from "../findings.ts";
import type { CheckedWatch } from "./comparison.ts";
import type { EventLog } from "./log.ts";
import { describeRequest, matches } from "./signature.ts";

/** The key has changed at some revision from `from` to `upTo`. */
export interface ImpliedChange {
  readonly key: string;
  /** Undefined if it may have been either. */
  readonly type: "put" | "delete" | undefined;
  readonly from: number;
  readonly upTo: number;
  /** The index of the response that proves it, and what that response shows. */
  readonly proof: number;
  readonly because: string;
}

/** A change that any watch has delivered is in the log, and has been compared with the other watches there. */
export function checkImplied(
  changes: readonly ImpliedChange[],
  watches: readonly CheckedWatch[],
  log: EventLog,
  findings: Findings,
): void {
  const reported = new Set<string>();
  for (const { key, type, from, upTo, proof, because } of changes) {
    if (reported.has(`${from} ${key}`) || !log.mayLack(key, type, from, upTo)) continue;
    for (const { vouched } of watches) {
      const { request, by } = vouched;
      const isFiltered = request.filters.some((filter) => type === undefined || filter === `no-${type}`);
      if (isFiltered || !matches(request, key) || from < vouched.from || upTo > vouched.upTo) continue;
      const [change, when] = [
        type ?? "change",
        from === upTo ? `revision ${from}` : `a revision from ${from} to ${upTo}`,
      ];
      reported.add(`${from} ${key}`);
      findings.add(
        "missed event",
        "watch: reliable",
        [proof, by.completeIndex],
        () =>
          `a watch of ${who(by)} (${describeRequest(request)}) reached revision ${vouched.upTo}, but never got the ${change} of ${key} at ${when}, although ${because}.`,
        { key, watch: request, ...(from === upTo ? { revision: from, change } : { reached: upTo }) },
      );
    }
  }
}
