/**
 * Finds the reads of the final state, and how long the history shows that the system had to settle. A shrunk script may
 * read at any moment, so nothing here relies on a generator.
 */
import { canonical } from "../../core/history/canonical.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";

/** The function that reads the end state. */
export const FINAL = "final";

export interface LastRead {
  readonly read: Operation & { readonly type: "ok" };
  /** The last read that returned a new state. Replicas that disagree for good return the same states by turns. */
  readonly since: Operation;
  /**
   * The time between those two reads, in which the state did not change. A system that works off a backlog has not
   * settled.
   */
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
  let index = lastFault && healed ? healed.index : -1;
  for (const { f, completeIndex } of client) if (f !== FINAL) index = Math.max(index, completeIndex);
  const reads = client.filter(({ f, invokeIndex }) => f === FINAL && invokeIndex > index);
  const read = reads.at(-1);
  if (read?.type !== "ok")
    return `the final state was not read${read === undefined ? "" : `: ${read.error}`}`;
  const seen = new Set<string>();
  let since: Operation = read;
  for (const each of reads) {
    if (each.type !== "ok" || seen.has(stateKey(each.output))) continue;
    seen.add(stateKey(each.output));
    since = each;
  }
  return { read, since, quiet: Math.max(0, read.invokeTime - since.completeTime) };
}

export function stateKey(state: Json): string {
  return JSON.stringify(canonical(state));
}

export function tooEarly({ quiet }: LastRead, within: Nanos): string {
  return `the final state is wrong, but may still be settling: it was unchanged for ${seconds(quiet)} of the ${seconds(within)} that withinMs demands`;
}

export function seconds(nanos: Nanos): string {
  return `${Number((nanos / SECOND).toFixed(1))} s`;
}
