/** How the queue of a lock moved when somebody got it, as the trace shows it. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { askedFor } from "../../../reports/explain/violation.ts";
import { at } from "../../../reports/html/format.ts";
import type { Exchanges } from "./exchanges.ts";

/** Whoever waited for a lock got it when somebody had left the queue: that need not have been its holder. */
export function tellQueue(
  { history, trace }: Pick<FinishedRun, "history" | "trace">,
  exchanges: Exchanges,
  operation: Operation,
): Deed[] {
  const { f, type, output, process, node } = operation;
  if (f !== "acquire" || type !== "ok") return [];
  const { ownership } = fields(output);
  const of = (kind: string, key: unknown) =>
    trace.findLast((event) => event.kind === kind && event.detail.key === key);
  const [waits, granted] = [of("lock-waits", ownership), of("lock-granted", ownership)];
  const asked = exchanges.requestsOf(operation).find(({ what }) => what === "lock")?.sent;
  if (granted === undefined) return [];
  const freed = new Set(
    trace.flatMap(({ kind, time, detail }) =>
      kind === "lock-freed-by-lease" && time <= granted.time ? [detail.key] : [],
    ),
  );
  const isGone = ({ output: own }: Operation): boolean => freed.has(fields(own ?? null).ownership);
  const holder = holderAhead(history, Number(granted.detail.revision), granted.time, operation, isGone);
  const ahead =
    holder === undefined
      ? ""
      : ` Process ${holder.process}, with token ${String(fields(holder.output ?? null).fence)}, was still before it: whoever waits has to wait for all before it.`;
  if (waits === undefined && fields(output).fence === 0) {
    const made = trace.find(
      (event) =>
        event.kind === "carried-out" &&
        event.node === node &&
        event.detail.revision === granted.detail.revision,
    );
    const sentence = `Process ${process}'s request for the lock${asked === undefined ? "" : `, sent at ${at(asked)},`} created its key on ${node} at ${at(made?.time ?? granted.time)}. ${holder === undefined ? "No key was ahead of it in the queue" : "It was not made to wait"}, and ${node} gave it the lock at ${at(granted.time)}.${ahead}${tellGone(trace, granted)}`;
    return [{ time: granted.time, sentence }];
  }
  if (waits === undefined) {
    const sentence = `${node} gave process ${process} the lock at ${at(granted.time)} (token ${String(granted.detail.revision)}), without making it wait.${ahead}`;
    return holder === undefined ? [] : [{ time: granted.time, sentence }];
  }
  const left = trace.findLast(
    (event) =>
      event.kind === "lock-freed-by-lease" &&
      event.node === granted.node &&
      event.detail.key !== ownership &&
      event.time > waits.time &&
      event.time <= granted.time,
  );
  const token = left && of("lock-waits", left.detail.key)?.detail.revision;
  const why =
    left === undefined
      ? released(history, waits.time, granted.time)
      : token === undefined
        ? `, after ${node} had learnt at ${at(left.time)} that the lease of whoever was before it had ended`
        : `, after ${node} had learnt at ${at(left.time)} that the key of token ${String(token)} had left the queue with its lease (${whyEnded(history, trace, left)})`;
  const lost = fields(output).fence === 0 ? tellGone(trace, granted) : "";
  return [
    {
      time: granted.time,
      sentence: `Process ${process} had ${asked === undefined ? "waited for the lock" : `asked ${node} for the lock at ${at(asked)}, had to wait`} (with a key of revision ${String(waits.detail.revision)}, its token), and ${node} gave it the lock at ${at(granted.time)}${why}.${ahead}${lost}`,
    },
  ];
}

/** That the key was gone for which a lock was granted, and since when its node knew. */
function tellGone(
  trace: FinishedRun["trace"],
  { node, time, detail: { key } }: FinishedRun["trace"][number],
): string {
  const end = trace.find(
    (event) => event.node === node && event.time <= time && event.detail.changed === `deleted ${key}`,
  );
  const known =
    end === undefined ? "" : `, deleted on ${node} by entry ${String(end.detail.index)} at ${at(end.time)}`;
  return ` Its own key was gone by then${known}: before it gives the lock, ${node} has to look whether the key is still there, and refuse if not. The acquire ended a little later, with a read of that key, which found none: hence "fence": 0 in its answer.`;
}

/** Who had let go of the lock while another waited. */
function released({ client }: History, from: Nanos, until: Nanos): string {
  const release = client.findLast(
    ({ f, type, invokeTime, completeTime }) =>
      f === "release" && type === "ok" && completeTime >= from && invokeTime <= until,
  );
  return release === undefined
    ? ""
    : `, after process ${release.process} had asked to release it, at ${at(release.invokeTime)}`;
}

/** Who had asked for the end of the lease with which a key left the queue. */
function whyEnded(history: History, trace: FinishedRun["trace"], left: FinishedRun["trace"][number]): string {
  const end = trace.find(
    ({ kind, detail }) => kind === "carried-out" && detail.revision === left.detail.revision,
  );
  const owner = askedFor(history, end?.detail.process, end?.detail.asked);
  if (owner === undefined) return "which ends when it is due, or when its client gives up waiting";
  return `it was that of process ${owner.process}, who had ${owner.f === "acquire" ? "given up waiting" : "released the lock"}`;
}

/** Who had got the lock with a smaller token, had not begun to release it, and had not lost it. */
function holderAhead(
  { client }: Pick<History, "client">,
  token: number,
  time: Nanos,
  operation: Operation,
  isGone: (holder: Operation) => boolean,
): Operation | undefined {
  const releases = new Map(
    client
      .filter(({ f, invokeTime }) => f === "release" && invokeTime < time)
      .map((op) => [op.process, op.invokeIndex]),
  );
  return client.findLast((op) => {
    if (op === operation || op.f !== "acquire" || op.type !== "ok" || op.completeTime > time || isGone(op))
      return false;
    const { fence } = fields(op.output);
    return (
      typeof fence === "number" &&
      fence > 0 &&
      fence < token &&
      (releases.get(op.process) ?? -1) < op.invokeIndex
    );
  });
}
