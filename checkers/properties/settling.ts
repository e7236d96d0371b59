/**
 * The reads of the end state, as far as the history shows that the system had time to settle. A shrunk script may read
 * at any moment, so nothing here relies on a generator.
 */
import { faultCall } from "../../core/history/fault-call.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";

/** The function that reads the end state. */
export const FINAL = "final";

export interface LastRead {
  readonly read: Operation & { readonly type: "ok" };
  /** How long before it the last operation ended and the last fault was healed. */
  readonly quiet: Nanos;
}

/** The last read, if it succeeded and followed all other operations and the recovery; or why there is none. */
export function lastRead(history: History): LastRead | string {
  if (history.columns.unfinished === true) return "the run ended before its final state was read";
  const { nemesis, client } = history;
  const lastFault = nemesis.findLast(({ f }) => faultCall(f).verb === "start");
  const healed = nemesis.findLast(
    ({ f, type, value }) => f === "heal-all" && type === "ok" && typeof fields(value).recovered === "number",
  );
  if (lastFault !== undefined && (healed === undefined || healed.index < lastFault.index))
    return "the system did not recover from its faults, so it has no final state";
  let [index, time] = lastFault && healed ? [healed.index, healed.time] : [-1, 0];
  for (const { f, completeIndex, completeTime } of client)
    if (f !== FINAL && completeIndex > index) [index, time] = [completeIndex, completeTime];
  const read = client.findLast(({ f }) => f === FINAL);
  if (read?.type === "ok" && read.invokeIndex > index) return { read, quiet: read.invokeTime - time };
  return `the final state was not read${read?.error === undefined ? "" : `: ${read.error}`}`;
}

export function tooEarly({ quiet }: LastRead, within: Nanos): string {
  return `the final state was last read after ${seconds(quiet)}, and has ${seconds(within)} to settle`;
}

export function seconds(nanos: Nanos): string {
  return `${Number((nanos / SECOND).toFixed(1))} s`;
}
