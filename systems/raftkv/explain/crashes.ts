/** A node that crashed, told as a violation inside the cluster: no checker need have objected. */
import type { Verdict } from "../../../core/checker.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { CRASH, type NodeEnd } from "../../../core/result.ts";
import { tellStored } from "./disks.ts";

/** Of the first crash, with the node's term and its last entry as evidence, where known; none if no node crashed. */
export function crashVerdicts({ result, trace }: Pick<FinishedRun, "result" | "trace">): Verdict[] {
  const end = result?.nodeEnds.find(({ kind }) => kind === "crash");
  if (end === undefined) return [];
  const { time, node, reason } = end;
  const own = trace.filter((event) => event.node === node && event.time <= time);
  const term = own.findLast(({ kind }) => kind.startsWith("become-"))?.detail.term ?? null;
  const index = own.findLast(({ detail }) => "last" in detail)?.detail.last ?? 0;
  const explanation = `${node} crashed: ${reason}${thrownIn(end)}`;
  const anomalies = [
    { name: CRASH, guarantee: "no crash", explanation, witness: [], ...(term === null && { time }) },
  ];
  const evidence = { time, node, term, index };
  return [{ checker: CRASH, validity: "invalid", reason: explanation, checked: 1, anomalies, evidence }];
}

/** " (in a, called by b)"; nothing if that is not known. */
export function thrownIn({ functions = [] }: NodeEnd): string {
  return functions.length === 0 ? "" : ` (in ${functions.join(", called by ")})`;
}

/** Of a node that crashed before it had read its disk: what it should have found there. */
export function tellUnread(
  { trace }: Pick<FinishedRun, "trace">,
  { node, time }: Pick<NodeEnd, "node" | "time">,
): string[] {
  const start = trace.findLast(
    (event) =>
      event.node === node && event.time <= time && ["process-started", "recovered"].includes(event.kind),
  );
  return start?.kind === "process-started"
    ? tellStored({ trace }, node, time).map((stored) => `${node} was reading its disk then. ${stored}`)
    : [];
}
