/** The times after a load in which the runner itself waited for service. The history lacks most of its requests. */
import { fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos, Op } from "../history/op.ts";
import { PROBE } from "../history/probed.ts";
import { isPlain, symptomOf } from "./symptoms.ts";

export interface Wait {
  /** The completion of the nemesis's call that records the wait. */
  readonly event: Op;
  readonly from: Nanos;
  /** How long it took until every node served. */
  readonly recovery: Nanos;
  /** How long it took until the first node served; 0 if that is not known. */
  readonly outage: Nanos;
}

export function waitsIn(history: History): Wait[] {
  return history.nemesis.flatMap((event, i, all) => {
    if (event.type !== "ok") return [];
    const { recovered, firstRecovered = 0, unservedFor } = fields(event.value);
    if (event.f === PROBE && typeof unservedFor === "number")
      return { event, from: all[i - 1]?.time ?? 0, recovery: unservedFor, outage: unservedFor };
    if ((event.f !== "heal-all" && event.f !== "heal-core") || typeof recovered !== "number") return [];
    const failing = failingAfter(event, all[i + 1]?.index ?? Infinity, history);
    const outage = Math.max(Number(firstRecovered), failing);
    return { event, from: event.time - recovered, recovery: recovered + failing, outage };
  });
}

/** For how long every node failed after a heal. The nodes of a store may be ready, and still lack a leader. */
function failingAfter(healed: Op, nextIndex: number, { client }: History): Nanos {
  const lastFailures = new Map<string | undefined, Nanos>();
  for (const { invokeIndex, invokeTime, askedNode, type, error = "" } of client) {
    if (invokeIndex < healed.index) continue;
    if (invokeIndex > nextIndex || type === "ok") break;
    if (isPlain(symptomOf(type, error) ?? "refused")) lastFailures.set(askedNode, invokeTime - healed.time);
  }
  const times = strings(fields(healed.value).nodes).map((node) => lastFailures.get(node) ?? 0);
  return times.length > 0 ? Math.min(...times) : 0;
}
