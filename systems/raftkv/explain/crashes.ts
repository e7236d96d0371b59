/** A node that crashed, told as a violation inside the cluster: no checker need have objected. */

import type { Verdict } from "../../../core/checker.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { NodeEnd } from "../../../core/result.ts";
import { firstCrash } from "../../../reports/explain/violation.ts";
import { tellStored } from "./disks.ts";

/** Of the first crash, with the node's term and its last entry as evidence, where known; none if no node crashed. */
export function crashVerdicts(run: Pick<FinishedRun, "result" | "trace">): Verdict[] {
  return firstCrash(run).map((verdict) => {
    const { time = 0, node = "" } = fields(verdict.evidence ?? null);
    const own = run.trace.filter((event) => event.node === node && event.time <= Number(time));
    const term = own.findLast(({ kind }) => kind.startsWith("become-"))?.detail.term ?? null;
    const index = own.findLast(({ detail }) => "last" in detail)?.detail.last ?? 0;
    // Where the term is known, the moment is told along with it.
    const anomalies =
      term === null ? verdict.anomalies : verdict.anomalies.map(({ time: _, ...rest }) => rest);
    return { ...verdict, anomalies, evidence: { time, node, term, index } };
  });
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
