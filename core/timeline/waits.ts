/** The times after a load in which the runner itself waited for service. The history lacks most of its requests. */
import { fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos, Op } from "../history/op.ts";
import { PROBE } from "../history/probed.ts";
import { SILENCE } from "./proof.ts";
import { isPlain, symptomOf } from "./symptoms.ts";

export interface Wait {
  /** The completion of the nemesis's call that records the wait. */
  readonly event: Op;
  readonly from: Nanos;
  /** How long it took until every node served. */
  readonly recovery: Nanos;
  /** How long it took until the first node served; 0 if that is not known. */
  readonly outage: Nanos;
  /** The longest part of the `outage` in which requests were sent throughout. */
  readonly provenOutage: Nanos;
}

export function waitsIn(history: History): Wait[] {
  return history.nemesis.flatMap((event, i, all) => {
    if (event.type !== "ok") return [];
    const { recovered, firstRecovered = 0, unservedFor } = fields(event.value);
    if (event.f === PROBE && typeof unservedFor === "number")
      return {
        event,
        from: all[i - 1]?.time ?? 0,
        recovery: unservedFor,
        outage: unservedFor,
        provenOutage: unservedFor,
      };
    if ((event.f !== "heal-all" && event.f !== "heal-core") || typeof recovered !== "number") return [];
    const failing = failingAfter(event, all[i + 1]?.index ?? Infinity, history);
    return {
      event,
      from: event.time - recovered,
      recovery: recovered + failing.length,
      outage: Math.max(Number(firstRecovered), failing.length),
      provenOutage: Math.max(Number(firstRecovered), failing.proven),
    };
  });
}

/**
 * For how long every node failed after a heal. The nodes of a store may be ready, and still lack a leader. The `proven`
 * length is the longest part of that time without a silence.
 */
function failingAfter(
  healed: Op,
  nextIndex: number,
  { client }: History,
): { readonly length: Nanos; readonly proven: Nanos } {
  const nodes = strings(fields(healed.value).nodes);
  const lastFailures = new Map<string | undefined, Nanos>();
  let [since, busyUntil, until, proven] = [healed.time, healed.time, healed.time, 0];
  for (const { invokeIndex, invokeTime, completeTime, askedNode, type, error = "" } of client) {
    if (invokeIndex < healed.index) continue;
    if (invokeIndex > nextIndex || type === "ok" || nodes.length === 0) break;
    if (invokeTime - busyUntil > SILENCE) since = invokeTime;
    busyUntil = Math.max(busyUntil, completeTime);
    if (isPlain(symptomOf(type, error) ?? "refused")) lastFailures.set(askedNode, invokeTime);
    until = Math.min(...nodes.map((node) => lastFailures.get(node) ?? healed.time));
    proven = Math.max(proven, until - since);
  }
  return { length: until - healed.time, proven };
}
