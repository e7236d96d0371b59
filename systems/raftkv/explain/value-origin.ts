/** Which entry of the log made a value or a revision that no response accounts for. */

import type { Anomaly } from "../../../core/checker.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { askedFor } from "../../../reports/explain/violation.ts";
import { at, whose } from "../../../reports/html/format.ts";
import { doubt, type Origin } from "../../etcd/explain/value-origin.ts";
import type { Journeys } from "./operation-traces.ts";

/** The first write that was reported as failed and had taken effect by then: whatever else clients saw may come from it. */
export function disownedWrite(
  { history, result }: Pick<FinishedRun, "history" | "result">,
  witness: readonly Operation[],
  until: Nanos,
): Origin | undefined {
  const { anomalies: [first] = [], evidence = null } =
    result?.verdicts.find(({ checker }) => checker === "ground-truth") ?? {};
  const operation = askedFor(history, fields(evidence).process, fields(evidence).asked);
  if (first?.name !== "failed yet applied" || Number(first.time) > until || operation?.type !== "fail")
    return undefined;
  if (witness.length === 0 || witness.includes(operation)) return undefined;
  const reported = `That goes by what clients reported, and leaves out ${whose(operation)} of ${at(operation.invokeTime)}, which was reported as failed at ${at(operation.completeTime)} ("${operation.error}") and yet was carried out.`;
  return { operation, sentence: [reported, ...doubt(operation.error)].join(" ") };
}

/** What made a revision that nobody had been told of. */
export function makerOf(
  { history, trace }: Pick<FinishedRun, "history" | "trace">,
  journeys: Journeys,
  { name, explanation }: Anomaly,
  witness: readonly Operation[],
): string[] {
  const missing = Number(/(?:there was a|no answer accounts for) revision (\d+)/.exec(explanation)?.[1]);
  // The first with a revision made it: what changes nothing leaves it as it is.
  const made = trace.find(({ kind, detail }) => kind === "carried-out" && detail.revision === missing);
  if (name !== "revision without a write" || made === undefined) return [];
  const { index, process, changed } = made.detail;
  const operation = history.client.find(
    (op) => op.process === process && journeys.entriesOf(op).some((entry) => entry.index === index),
  );
  if (operation !== undefined && operation === witness.at(-1))
    return [
      `Revision ${missing} was made by entry ${String(index)}, which is that very ${operation.f}: ${changed === undefined ? "it took a revision for itself, though it changed nothing" : `it ${String(changed)}, which it should have left as it was`}.`,
    ];
  if (operation === undefined) return [`Revision ${missing} was made by entry ${String(index)}.`];
  const fate = operation.type === "fail" ? `, which had been reported as failed ("${operation.error}")` : "";
  return [
    `Revision ${missing} was made by entry ${String(index)}, process ${operation.process}'s ${operation.f} of ${at(operation.invokeTime)}${fate}.`,
    ...(operation.type === "fail" ? doubt(operation.error) : []),
  ];
}
