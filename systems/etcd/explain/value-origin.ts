/** Where a value came from that a register cannot have held. */
import type { Anomaly } from "../../../core/checker.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json } from "../../../core/history/op.ts";
import { at } from "../../../reports/html/format.ts";

export interface Origin {
  readonly operation: Operation;
  readonly sentence: string;
}

/** Undefined if several operations could have written it, since then it tells nothing. */
export function originOf(
  { history }: Pick<FinishedRun, "history">,
  { name }: Anomaly,
  witness: readonly Operation[],
): Origin | undefined {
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
