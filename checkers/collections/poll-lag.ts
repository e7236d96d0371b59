/**
 * A poll returns nothing only at the end of a log, which may lag behind the sends for a declared time. Only a message
 * that some poll has returned counts here, since any other message may be lost.
 */

import type { Checker } from "../../core/checker.ts";
import { causesIn } from "../../core/history/causes.ts";
import { listIn } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { distinctly } from "../../core/runtime/distinct-times.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import type { ConsumerSignature } from "./offsets.ts";

const GUARANTEE = "log: polls keep up with sends";
/** After the heal of a fault, a node gets this time to restart and to catch up, besides the declared lag. */
const RECOVERY: Nanos = 30 * SECOND;

interface Sent {
  readonly offset: number;
  readonly message: number;
  readonly send: Operation;
}

/** Adds that rule to a checker of logs. Each poll must ask for all keys of its consumer. */
export function withPollLag(checker: Checker<ConsumerSignature>, settle: Nanos): Checker<ConsumerSignature> {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      if (verdict.validity === "invalid") return verdict;
      const [findings, causes] = [new Findings(), causesIn(history)];
      let [checked, excused] = [0, 0];
      for (const { poll, key, isEmpty, next } of pollsIn(history)) {
        const elapsedNs = poll.invokeTime - next.send.completeTime;
        if (elapsedNs <= settle) continue;
        if (!isEmpty) checked++;
        else if (causes({ from: poll.invokeTime - settle - RECOVERY, until: poll.completeTime }).length > 0)
          excused++;
        else {
          const timeOf = distinctly([elapsedNs, settle], seconds);
          findings.add(
            "lagging poll",
            GUARANTEE,
            [next.send.completeIndex, poll.invokeIndex, poll.completeIndex],
            () =>
              `${who(next.send)} had ${next.message} acknowledged in ${key} at offset ${next.offset}. ${timeOf(elapsedNs)} later, ${who(poll)} polled for it and got nothing, although settleMs allows a lag of only ${timeOf(settle)}.`,
            { key, element: next.message, elapsedNs, settleNs: settle },
          );
        }
      }
      if (!findings.none) return findings.verdict(verdict.checker, verdict.checked, "acknowledged messages");
      const counts = {
        guarantee: GUARANTEE,
        unit: "polls",
        checked,
        causes: { "they lagged during a fault or soon after one": excused },
        remedy: "Run the workload without faults too.",
      };
      return { ...verdict, excused: [...(verdict.excused ?? []), counts] };
    },
  };
}

/** Each poll of each key, with the next message that its consumer lacked. */
function* pollsIn(
  history: History<ConsumerSignature>,
): Generator<{ poll: Operation; key: string; isEmpty: boolean; next: Sent }> {
  const logs = polledLogs(history);
  const positions = new Map<Process, Map<string, number>>();
  for (const each of history.client) {
    if (each.type !== "ok") continue;
    if (each.f === "assign") positions.set(each.process, new Map(Object.entries(each.output)));
    const own = positions.get(each.process);
    if (each.f !== "poll" || own === undefined) continue;
    for (const [key, from] of own) {
      const [log, entries] = [logs.get(key) ?? [], each.output[0][1][key] ?? []];
      const next = log[lowerBound(log, ({ offset }) => offset < from)];
      if (next !== undefined) yield { poll: each, key, isEmpty: entries.length === 0, next };
      own.set(
        key,
        entries.reduce((most, [offset]) => Math.max(most, offset + 1), from),
      );
    }
  }
}

/** For each key, the acknowledged messages that some poll has returned, by offset. */
function polledLogs(history: History<ConsumerSignature>): Map<string, Sent[]> {
  const polled = new Set<number>();
  for (const poll of history.byFunction("poll"))
    if (poll.type === "ok")
      for (const entries of Object.values(poll.output[0][1]))
        for (const [, message] of entries) polled.add(message);
  const logs = new Map<string, Sent[]>();
  for (const send of history.byFunction("send")) {
    if (send.type !== "ok") continue;
    const [[, key, [offset, message]]] = send.output;
    if (polled.has(message)) listIn(logs, key).push({ offset, message, send });
  }
  for (const log of logs.values()) log.sort((a, b) => a.offset - b.offset);
  return logs;
}
