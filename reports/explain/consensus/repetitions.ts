/** Explains an outage by the loop that a node stayed in while it lasted. */
import { familyOf } from "../../../core/checker.ts";
import { describeLivelock } from "../../../core/result/livelock/livelock.ts";
import type { Incident, Recording } from "../incident.ts";
import { RANK, type Row } from "../row.ts";

export function isOutage({ anomaly, run }: Incident<Recording>): boolean {
  return (
    run.plan?.services === undefined && ["liveness", "availability"].includes(familyOf(anomaly.guarantee))
  );
}

/** The step of the most telling livelock, if the run has found any. */
export function repetitionSteps(incident: Incident<Recording>): Row[] {
  const { result, trace } = incident.run;
  const [first] = result?.livelocks ?? [];
  if (first === undefined || !isOutage(incident)) return [];
  const { kind, what, node, from, until, count } = first;
  // The loop may begin long after the outage. Only an event in the trace gives the time of its first repetition.
  const start = trace.find(
    (each) =>
      kind === "event" &&
      each.node === node &&
      (each.detail.event ?? each.kind) === what &&
      each.time >= from &&
      each.time <= until,
  );
  const time = start?.time ?? from;
  const marks = start ? [{ node, time, kind: "other", label: `repeats ×${count}` } as const] : [];
  return [{ text: `${describeLivelock(first)}.`, time, rank: RANK.essential, isEssential: true, marks }];
}
