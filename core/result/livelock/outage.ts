/** The period in which a store failed to serve or to catch up, and what the history says about its circumstances. */
import { type Anomaly, familyOf, type Verdict } from "../../checker.ts";
import { faultSpans, fields, strings } from "../../history/fault-spans.ts";
import type { History } from "../../history/history.ts";
import { AWAIT_MAJORITY } from "../../history/minority.ts";
import type { Nanos, NodeId } from "../../history/op.ts";
import { probedIn } from "../../history/probed.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { victimsOf } from "../../timeline/majority.ts";
import type { Period } from "../../timeline/periods.ts";

export interface Outage {
  readonly from: Nanos;
  readonly until: Nanos;
  /** The nodes that a fault kept down or apart. Whatever they repeat, the fault explains it. */
  readonly away: readonly NodeId[];
  /** How many operations the clients and the last probes invoked meanwhile. */
  readonly requests: number;
  /** The beginnings of the first seconds in which the cluster served, before the outage. */
  readonly healthy: readonly Nanos[];
}

const FAMILIES: readonly string[] = ["liveness", "availability"];
/** A shorter period does not tell a loop from a failover. */
const SHORTEST: Nanos = 2 * SECOND;
/** How far a violation reaches back if its proof is a single moment. */
const USUAL: Nanos = 30 * SECOND;
const HEALTHY_SECONDS = 5;

/** One for the first such violation of each checker. `end` is the time at which the run ended. */
export function outagesIn(
  verdicts: readonly Verdict[],
  history: History,
  nodes: readonly NodeId[],
  end: Nanos,
): Outage[] {
  return verdicts.flatMap(({ validity, anomalies }) => {
    const anomaly = anomalies.find(({ guarantee }) => FAMILIES.includes(familyOf(guarantee)));
    if (validity !== "invalid" || anomaly === undefined) return [];
    const { from, until } = periodOf(anomaly, history, end);
    if (until - from < SHORTEST) return [];
    const { client } = history;
    const served = client.flatMap(({ type, completeTime }) =>
      type === "ok" && completeTime < from ? Math.floor(completeTime / SECOND) * SECOND : [],
    );
    const invoked = client.filter(
      ({ invokeTime, completeTime }) => invokeTime < until && completeTime > from,
    );
    return {
      from,
      until,
      away: awayAt((from + until) / 2, history, nodes),
      requests: invoked.length + probesIn(history, { from, until }),
      healthy: [...new Set(served)].sort((a, b) => a - b).slice(0, HEALTHY_SECONDS),
    };
  });
}

/** The history has only the number of the last probes. A node that logs an error for each of them is in no loop. */
function probesIn(history: History, { from, until }: Period): number {
  const probed = probedIn(history);
  if (probed === undefined || probed.event.time <= from || probed.event.time > until) return 0;
  return probed.unserved.reduce((sum, { attempts }) => sum + attempts, 0);
}

/** The period that a checker took from the timeline of service, or else the period in which the runner waited. */
function periodOf({ facts = {}, witness, time }: Anomaly, history: History, end: Nanos): Period {
  const { fromNs, elapsedNs } = facts;
  if (typeof fromNs === "number" && typeof elapsedNs === "number")
    return { from: fromNs, until: fromNs + elapsedNs };
  const times = witness.flatMap((index) => history.events[index]?.time ?? []);
  if (times.length > 1) return { from: Math.min(...times), until: Math.max(...times) };
  return { from: Math.max(0, (time ?? end) - USUAL), until: time ?? end };
}

function awayAt(time: Nanos, history: History, nodes: readonly NodeId[]): readonly NodeId[] {
  const last = history.nemesis.findLast((event) => event.time <= time);
  if (last?.f === "heal-all") return [];
  if (last?.f === AWAIT_MAJORITY) return strings(fields(last.value).away);
  if (last?.f === "heal-core") {
    const done = history.nemesis.find(({ index, type }) => index >= last.index && type !== "invoke");
    return nodes.filter((node) => !strings(fields(done?.value ?? null).core).includes(node));
  }
  return victimsOf(
    faultSpans(history).filter(({ from, until }) => from <= time && time <= until),
    nodes,
  );
}
