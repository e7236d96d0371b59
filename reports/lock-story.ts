/** How the queue of a lock moved when somebody got it, as the trace shows it. */
import { fields } from "../src/history/fault-spans.ts";
import type { History, Operation } from "../src/history/history.ts";
import type { Nanos } from "../src/history/op.ts";
import type { FinishedRun } from "../src/store/run-directory.ts";
import { askedFor, type Exchanges } from "./exchanges.ts";
import type { Deed } from "./scene.ts";
import { at } from "./wording.ts";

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
  const isGone = ({ output: own }: Operation): boolean =>
    trace.some(
      ({ kind, time, detail }) =>
        kind === "lock-freed-by-lease" &&
        time <= granted.time &&
        detail.key === fields(own ?? null).ownership,
    );
  const holder = holderAhead(history, Number(granted.detail.revision), granted.time, operation, isGone);
  const ahead =
    holder === undefined
      ? ""
      : ` Process ${holder.process}, with token ${String(fields(holder.output ?? null).fence)}, was still before it: whoever waits has to wait for all before it.`;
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
        ? `, when ${node} had learnt at ${at(left.time)} that the lease of whoever was before it had ended`
        : `, when ${node} had learnt at ${at(left.time)} that the key of token ${String(token)} had left the queue with its lease (${whyEnded(history, trace, left)})`;
  const lost =
    fields(output).fence === 0
      ? ` Its own key was gone by then (so its client found no token): when the wait is over, ${node} has to look whether the waiter still has its key, and refuse it if not.`
      : "";
  return [
    {
      time: granted.time,
      sentence: `Process ${process} had ${asked === undefined ? "waited for the lock" : `asked ${node} for the lock at ${at(asked)}, had to wait`} (token ${String(waits.detail.revision)}), and ${node} gave it the lock at ${at(granted.time)}${why}.${ahead}${lost}`,
    },
  ];
}

/** Who had let go of the lock while another waited. */
function released({ client }: History, from: Nanos, until: Nanos): string {
  const release = client.findLast(
    ({ f, type, invokeTime, completeTime }) =>
      f === "release" && type === "ok" && completeTime >= from && invokeTime <= until,
  );
  return release === undefined
    ? ""
    : `, after process ${release.process} had released it (asked at ${at(release.invokeTime)})`;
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
  return client.findLast((op) => {
    if (op === operation || op.f !== "acquire" || op.type !== "ok" || op.completeTime > time || isGone(op))
      return false;
    const { fence } = fields(op.output);
    const next = client.find(
      (later) => later.process === op.process && later.invokeIndex > op.invokeIndex && later.f === "release",
    );
    return typeof fence === "number" && fence > 0 && fence < token && (next?.invokeTime ?? time) >= time;
  });
}
