/** Why a node had not carried out an entry yet that others had: no mistake by itself, but what lets one show. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { at } from "../../../reports/html/format.ts";
import { copyOf } from "./disks.ts";
import { logEntries, stepOf } from "./logs.ts";

/** Nothing where the disks were not seen. */
export function tellWhyBehind(
  { trace }: Pick<FinishedRun, "trace">,
  node: NodeId,
  index: number,
  time: Nanos,
): string[] {
  const before = trace.filter((event) => event.time <= time);
  const done = before.filter(({ kind, detail }) => kind === "carried-out" && detail.index === index);
  const [first] = done;
  if (first === undefined || !before.some(({ kind }) => kind === "written")) return [];
  const copy = copyOf({ trace }, node, index, time);
  const isAuthor = before.some(
    (event) =>
      event.kind === "become-leader" && event.node === node && event.detail.term === first.detail.term,
  );
  // Of two leaders of one term, each has a log of its own.
  if (
    before.filter(({ kind, detail }) => kind === "become-leader" && detail.term === first.detail.term)
      .length > 1
  )
    return [
      `That is more than lag: term ${String(first.detail.term)} had several leaders, each with a log of its own.`,
    ];
  const start = before.findLast((event) => event.kind === "recovered" && event.node === node);
  if (copy === undefined || copy.term < Number(first.detail.term))
    return isAuthor
      ? []
      : [`Entry ${index} of term ${String(first.detail.term)} was not in ${node}'s log yet.`];
  const nodes = [...new Set(before.filter(({ kind }) => kind === "written").map((event) => event.node))];
  const isOnMajority =
    2 * nodes.filter((each) => copyOf({ trace }, each, index, time)?.synced !== undefined).length >
    nodes.length;
  const entry = logEntries({ trace }, time).findLast((each) => each.index === index && each.copies.has(node));
  const came = entry && stepOf(entry, node, "appended")?.time;
  const late =
    came !== undefined && came > first.time
      ? `: it had reached ${node} only at ${at(came)}, when ${first.node} had carried it out already`
      : "";
  if (copy.synced === undefined)
    return [
      `${node} was still writing entry ${index} to its own disk, since ${at(copy.written)}${late}. ${isOnMajority ? `That lag by itself is no mistake: a majority had it without ${node}, so it was committed. ` : ""}${isAuthor ? "Even the leader" : "A node"} carries out an entry only once its own copy is durable.`,
    ];
  if (start !== undefined && start.time > copy.written)
    return [
      `${node} had entry ${index} in its log, but after its restart did not know yet that it is committed: how far the log is committed need not survive a restart, and a node builds its store anew.`,
    ];
  return done.some((event) => event.node === node)
    ? []
    : [`${node} had entry ${index} in its log, but had not learnt yet that it is committed.`];
}

/** Of a new leader that took its log for committed up to `known` only. */
export function tellWhyUnaware(
  run: Pick<FinishedRun, "trace">,
  node: NodeId,
  known: number,
  time: Nanos,
): string[] {
  const last = logEntries(run, time).findLast(({ commit }) => commit !== undefined)?.index ?? known + 1;
  return tellWhyBehind(run, node, Math.max(last, known + 1), time).map(
    (why) => `It knew the log to be committed only up to entry ${known} then. ${why}`,
  );
}
