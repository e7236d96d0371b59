/** What came too late proves nothing about the system if the machine or the tester has held that up. */
import { type Anomaly, familyOf, type Verdict } from "../checker.ts";
import type { ClusterEvent } from "../cluster.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { outagesOf, type Traced } from "../timeline/node-outages.ts";

/** How long the machine has held up the tester or a node. */
export type Starvation = {
  /** The time for which a thread waited for a processor that other programs were using. */
  readonly lost: Nanos;
  /** The part of that time in which the tester or all nodes hardly ran. Neither an idle nor a spinning node causes it. */
  readonly stalled: Nanos;
};

/** An event of the trace, with the Starvation of the `span` before it. */
export const STARVED = "starved";
/** An event of the trace: a thread waited for a time of its moved clock, which the kernel takes as true time. */
export const MISTIMED_WAIT = "mistimed-wait";
/** The share of a wait that may be lost. Bounds on time have more slack than that. */
const TOLERATED = 1 / 3;
/** Guarantees that something happens in time, by name or family. */
const TIMELY: ReadonlySet<string> = new Set([
  "liveness",
  "availability",
  "lease: gone after its ttl",
  "watch: progress",
  "end state",
]);

export function isTimely(guarantee: string): boolean {
  return TIMELY.has(guarantee) || TIMELY.has(familyOf(guarantee));
}

/** The verdicts without anomalies of lateness whose wait was starved; `unknown` where no others are left. */
export function withoutStarved(
  verdicts: readonly Verdict[],
  history: History,
  trace: readonly ClusterEvent[],
): readonly Verdict[] {
  const samples = trace.filter(({ kind }) => kind === STARVED);
  const mistimed = trace.find(({ kind }) => kind === MISTIMED_WAIT);
  const excuse = mistimed
    ? `after a thread of ${mistimed.node} had waited by its moved clock, which the kernel does not follow; confirm it with --place simulated`
    : "while this machine was short of CPU; lower --jobs, or run it on a less busy machine";
  if (samples.length === 0 && !mistimed) return verdicts;
  const isStarved = ({ guarantee, witness, time, facts }: Anomaly): boolean => {
    if (!isTimely(guarantee)) return false;
    if (mistimed) return true;
    const times = [...witness.map((index) => history.events[index]?.time), time].filter(
      (t) => t !== undefined,
    );
    if (typeof facts?.fromNs === "number")
      times.push(facts.fromNs, facts.fromNs + Number(facts.elapsedNs ?? 0));
    const [from, until] = [Math.min(...times), Math.max(...times)];
    const wait = until > from ? { from, until } : { from: 0, until: history.end };
    // A busy machine makes a system slow, but only a stalled machine keeps it from serving at all.
    const measure = familyOf(guarantee) === "liveness" ? "stalled" : "lost";
    return timeIn(samples, measure, wait.from, wait.until) > TOLERATED * (wait.until - wait.from);
  };
  return without(verdicts, isStarved, ({ name }) => `${name} ${excuse}`);
}

/**
 * A node may exit on purpose, as after a disk error, and only the final recovery starts it again. So a lack of service
 * during the load proves nothing while such a node is down.
 */
export function withoutExited(verdicts: readonly Verdict[], run: Traced): readonly Verdict[] {
  const exitedIn = ({ guarantee, facts }: Anomaly): NodeId | undefined => {
    if (guarantee !== "liveness" || typeof facts?.fromNs !== "number") return undefined;
    const middle = facts.fromNs + Number(facts.elapsedNs) / 2;
    return outagesOf(run).find(({ from, until }) => from <= middle && middle <= until)?.node;
  };
  return without(
    verdicts,
    (anomaly) => exitedIn(anomaly) !== undefined,
    (anomaly) =>
      `${exitedIn(anomaly)} had exited, and nothing restarted it during the load; ${anomaly.explanation}`,
  );
}

/** The verdicts without the excused anomalies; `unknown` where no others are left. */
export function without(
  verdicts: readonly Verdict[],
  isExcused: (anomaly: Anomaly) => boolean,
  reasonFor: (anomaly: Anomaly) => string,
): readonly Verdict[] {
  return verdicts.map((verdict) => {
    const anomalies = verdict.anomalies.filter((anomaly) => !isExcused(anomaly));
    if (verdict.validity !== "invalid" || anomalies.length === verdict.anomalies.length) return verdict;
    if (anomalies.length > 0) return { ...verdict, anomalies };
    return { ...verdict, validity: "unknown", reason: reasonFor(verdict.anomalies[0] as Anomaly), anomalies };
  });
}

function timeIn(
  samples: readonly ClusterEvent[],
  measure: keyof Starvation,
  from: Nanos,
  until: Nanos,
): Nanos {
  let sum = 0;
  for (const { time, detail } of samples) {
    const [span, lost] = [Number(detail.span), Number(detail[measure])];
    sum += (lost * Math.max(0, Math.min(until, time) - Math.max(from, time - span))) / span;
  }
  return sum;
}
