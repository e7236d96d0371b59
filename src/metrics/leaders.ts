/** The elections of a run, and the faults that called for one. */
import { takesNodesOut } from "../../core/fault.ts";
import { clusterNodesOf } from "../../core/history/cluster-nodes.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Run } from "../../core/runner/run.ts";
import { takesDown } from "../../core/timeline/in-force.ts";
import { electionsAmong, type Leadership, leadersOf } from "../../reports/explain/leadership.ts";
import type { MeasuredRun } from "./measured-run.ts";
import type { Sample } from "./metric.ts";

export function leadersIn(run: Pick<Run, "history" | "trace" | "result">): readonly Leadership[] {
  return leadersOf(run, run.history.end, ({ kind, detail }) =>
    kind === "become-leader" ? { leads: true, term: Number(detail.term) } : undefined,
  );
}

/** The faults that stopped, paused or cut off the node that had last become the leader. */
export function lossesOfLeader(
  { history }: Pick<Run, "history">,
  leaders: readonly Leadership[],
  faults: readonly FaultSpan[],
): FaultSpan[] {
  const nodes = clusterNodesOf(history);
  return faults.filter((fault) => {
    const leader = leaders.findLast(({ from }) => from <= fault.from)?.node ?? "";
    const cutOff = nodes.filter((peer) =>
      fault.cut.some((pair) => peer !== leader && pair.includes(peer) && pair.includes(leader)),
    );
    const isHalted = (takesNodesOut(fault.effect) || takesDown(fault)) && fault.nodes.includes(leader);
    return isHalted || (cutOff.length > 0 && 2 * cutOff.length >= nodes.length);
  });
}

/** Measures the times at which a leader followed another under load, or was elected again. */
export function withElections(
  measured: MeasuredRun,
  measure: (times: readonly Nanos[]) => Sample | undefined,
): Sample | undefined {
  const leaders = leadersIn(measured.run);
  if (leaders.length === 0) return undefined;
  const isReported = measured.run.trace.some(
    ({ kind, detail }) =>
      [kind, detail.event].includes("become-leader") || (kind === "role" && detail.isInferred !== true),
  );
  // Asking the nodes, or watching their traffic, finds some leaders and misses the elections between them.
  if (!isReported)
    return {
      missing:
        "no node reported an election, so elections may have gone unseen; let the nodes log them, or measure outage",
    };
  return measure(electionsAmong(leaders).filter((time) => measured.during(time)));
}

/** Leaves out the elections that a client has asked for, as the workload `api` does. */
export function unaskedAmong(elections: readonly Nanos[], { operations }: MeasuredRun): Nanos[] {
  const moves = operations.filter(({ input }) => Object(Object(input).request).kind === "move-leader");
  return elections.filter(
    (time) => !moves.some(({ invokeTime, completeTime }) => invokeTime <= time && time <= completeTime),
  );
}
