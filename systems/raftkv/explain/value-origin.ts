/** Where a value came from that a register cannot have held. */
import type { Anomaly } from "../../../core/checker.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import { askedFor } from "../../../reports/explain/exchanges.ts";
import { at, whose } from "../../../reports/html/format.ts";
import type { Journeys } from "./operation-traces.ts";

/** Undefined if several operations could have written it, since then it tells nothing. */
export function originOf(
  { history }: Pick<FinishedRun, "history">,
  { name }: Anomaly,
  witness: readonly Operation[],
): { readonly operation: Operation; readonly sentence: string } | undefined {
  if (name !== "value never written" && name !== "aborted read") return undefined;
  const read = witness.find(({ f, type }) => f.endsWith("read") && type === "ok");
  const value = fields((read?.output ?? null) as Json).value ?? null;
  if (read === undefined || value === null) return undefined;
  const writers = history.client.filter(
    (op) =>
      written(op) === value &&
      (name === "aborted read"
        ? op.type === "fail" && op.key === read.key
        : op.type !== "fail" && (op.key === read.key) === hasRefused(op)),
  );
  const [operation] = writers;
  if (operation === undefined || writers.length > 1) return undefined;
  const who = `process ${operation.process}'s ${operation.f} of ${at(operation.invokeTime)}`;
  if (operation.type === "fail")
    return {
      operation,
      sentence: `P${who.slice(1)} had been reported as failed ("${operation.error}").${doubt(operation.error)
        .map((told) => ` ${told}`)
        .join("")}`,
    };
  if (operation.key === read.key)
    return {
      operation,
      sentence: `But ${who} would have written it, and was answered that it had found another value and changed nothing.`,
    };
  return { operation, sentence: `But ${who} wrote ${JSON.stringify(value)} to ${operation.key}.` };
}

/** The first write that was reported as failed and had taken effect by then: whatever else clients saw may come from it. */
export function disownedWrite(
  { history, result }: Pick<FinishedRun, "history" | "result">,
  witness: readonly Operation[],
  until: Nanos,
): ReturnType<typeof originOf> {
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

/** Some failures leave open whether a write takes effect: to take them for certain is the mistake. */
export function doubt(error: string): string[] {
  const what = /time.?out|timed out|deadline/i.test(error)
    ? "A timeout"
    : /connection (lost|reset|closed)/i.test(error)
      ? "A lost connection"
      : undefined;
  return what === undefined ? [] : [`${what} does not tell whether a write takes effect: this one did.`];
}

function written({ f, input }: Operation): unknown {
  if (f === "write") return input;
  return f === "cas" && Array.isArray(input) ? input[1] : undefined;
}

/** Whether it was a compare-and-set that found another value. */
function hasRefused({ f, type, output }: Operation): boolean {
  return f === "cas" && type === "ok" && (output === false || fields(output as Json).swapped === false);
}
