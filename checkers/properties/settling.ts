/**
 * Finds the reads of the final state, and how long the history shows that the system had to settle. A shrunk script may
 * read at any moment, so nothing here relies on a generator.
 */

import { canonical } from "../../core/history/canonical.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { classify, mayBeRole, TIMED_OUT } from "../../core/result/error-kinds.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { SECOND } from "../../core/runtime/runtime.ts";

/** The function that reads the end state. */
export const FINAL = "final";

/** How long that read may take, since it may make many requests. */
export const FINAL_TIMEOUT: Nanos = 30 * SECOND;

export interface LastRead {
  readonly read: Operation & { readonly type: "ok" };
  /** The last read that returned a new state. Replicas that disagree for good return the same states by turns. */
  readonly since: Operation;
  /**
   * The time between those two reads, in which the state did not change. A system that works off a backlog has not
   * settled.
   */
  readonly quiet: Nanos;
  /** The node of `read`, if another node has a different state. */
  readonly replica: NodeId | undefined;
}

/**
 * The last read of a node whose state is wrong, or else of any node if all were read; or why there is none. Only reads
 * after all other operations and the recovery count.
 */
export function lastRead(history: History, isWrong: (state: Json) => boolean): LastRead | string {
  if (history.columns.unfinished === true) return "the run ended before its final state was read";
  const { nemesis, client } = history;
  const lastFault = nemesis.findLast(({ f }) => faultCall(f).verb === "start");
  const healed = nemesis.findLast(
    ({ f, type, value }) => f === "heal-all" && type === "ok" && typeof fields(value).recovered === "number",
  );
  if (lastFault !== undefined && !nemesis.some(({ f, index }) => f === "heal-all" && index > lastFault.index))
    return "recovery was not checked after the last fault; end the script with a call of conclude";
  if (lastFault !== undefined && (healed === undefined || healed.index < lastFault.index))
    return "the system did not recover from its faults, so it has no final state";
  let index = lastFault && healed ? healed.index : -1;
  for (const { f, completeIndex } of client) if (f !== FINAL) index = Math.max(index, completeIndex);
  const reads = client.filter(({ f, invokeIndex }) => f === FINAL && invokeIndex > index);
  const ofNodes = reads.filter(
    (each) =>
      each === reads.findLast(({ node, askedNode }) => node === each.node || askedNode === each.askedNode),
  );
  const succeeded = ofNodes.filter((each) => each.type === "ok");
  const unread = ofNodes.find((each) => each.type !== "ok" && !isStandby(each));
  const wrong = succeeded.findLast(({ output }) => isWrong(output));
  const read = wrong ?? (unread === undefined ? succeeded.at(-1) : undefined);
  if (read === undefined) return notRead(unread ?? reads.at(-1));
  const seen = new Set<string>();
  let since: Operation = read;
  for (const each of reads) {
    if (each.type !== "ok" || seen.has(stateKey(each.output))) continue;
    seen.add(stateKey(each.output));
    since = each;
  }
  const replica = succeeded.some(({ output }) => stateKey(output) !== stateKey(read.output))
    ? read.node
    : undefined;
  return { read, since, replica, quiet: Math.max(0, read.invokeTime - since.completeTime) };
}

/** Whether a failed read says that its node leaves reads to others. */
export function isStandby(read: Parameters<typeof classify>[0]): boolean {
  const error = classify(read, true);
  return error.kind !== "other" && mayBeRole(error);
}

function notRead(read: Operation | undefined): string {
  if (read === undefined) return "the final state was not read";
  const remedy =
    read.error === TIMED_OUT ? `; if that needs over ${seconds(FINAL_TIMEOUT)}, raise --timeout` : "";
  return `the final state was not read${read.node === undefined ? "" : ` on ${read.node}`}: ${read.error}${remedy}`;
}

export function stateKey(state: Json): string {
  return JSON.stringify(canonical(state));
}

export function tooEarly({ quiet }: LastRead, within: Nanos): string {
  const [took, needed] = toldApart(quiet, within, seconds);
  return `the final state is wrong, but may still be settling: it was unchanged for ${took} of the ${needed} that withinMs demands`;
}

export function seconds(nanos: Nanos): string {
  return `${Number((nanos / SECOND).toFixed(1))} s`;
}
