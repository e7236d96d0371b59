/**
 * A consumer that reads a log from its beginning, once the system has settled, gets every acknowledged message. `kafka`
 * takes a message for safe once anybody has polled it, so it misses a later loss, and one on only some nodes.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation, OperationOf } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";
import type { ConsumerSignature } from "./offsets.ts";
import { settledAt } from "./settled.ts";

type Send = OperationOf<ConsumerSignature, "send"> & { readonly type: "ok" };

/** What one consumer has polled since an `assign`. */
interface Reading {
  readonly assign: Operation<ConsumerSignature>;
  readonly keys: readonly string[];
  readonly messages: Set<number>;
  /** Each poll with the greatest offset that it returned of each key. */
  readonly polls: { readonly by: Operation<ConsumerSignature>; readonly reached: Map<string, number> }[];
}

/** Reads may be stale for `settle` after a send, and after the last fault. */
export function wholeLog(settle: Nanos): Checker<ConsumerSignature> {
  return {
    name: "whole-log",
    check(history) {
      const sends = history.byFunction("send").filter((send): send is Send => send.type === "ok");
      const readings = readingsAfter(history, settledAt(history as unknown as History, [], settle));
      /** By node and key, how many messages the last reading of the key has shown to be there. */
      const shown = new Map<NodeId | undefined, Map<string, number>>();
      const losses = new Map<Send, Operation<ConsumerSignature>>();
      for (const reading of readings) {
        const counts = shown.get(reading.assign.node) ?? new Map<string, number>();
        shown.set(reading.assign.node, counts);
        for (const key of reading.keys) counts.set(key, 0);
        for (const send of sends) {
          const [[, key, [offset, message]]] = send.output;
          if (send.completeTime + settle > reading.assign.invokeTime || !reading.keys.includes(key)) continue;
          if (reading.messages.has(message)) counts.set(key, (counts.get(key) as number) + 1);
          else {
            const poll = pollPast(reading, key, offset);
            if (poll !== undefined && !losses.has(send)) losses.set(send, poll);
          }
        }
      }
      const findings = new Findings();
      for (const [send, poll] of losses) {
        const [[, key, [offset, element]]] = send.output;
        // A poll that has found the end of the log cannot tell a lost message from a late one.
        const mayBeLate = poll.f === "poll" && Object.values(poll.output?.[0][1] ?? {}).flat().length === 0;
        findings.add(
          "lost message",
          "log: nothing acknowledged is lost",
          [send.completeIndex, poll.invokeIndex, poll.completeIndex],
          () =>
            `${who(send)} had ${element} acknowledged in ${key} at offset ${offset}. Afterwards ${who(poll)} read the log from its beginning, and did not get it.`,
          {
            key,
            element,
            affected: losses.size,
            outOf: sends.length,
            ...(mayBeLate && { settleNs: settle }),
          },
        );
      }
      const unread = [...shown].flatMap(([node, counts]) =>
        [...counts.values()].reduce((a, b) => a + b, 0) < sends.length ? [node] : [],
      );
      const where = unread[0] === undefined ? "" : ` on ${unread.join(", ")}`;
      return findings.verdict("whole-log", sends.length, "acknowledged messages", {
        doubt:
          shown.size === 0 || unread.length > 0 ? `no final polls${where} read the whole log` : undefined,
      });
    },
  };
}

function readingsAfter(history: History<ConsumerSignature>, settled: Nanos): Reading[] {
  const all: Reading[] = [];
  const current = new Map<number, Reading>();
  for (const by of history.client) {
    if (by.type !== "ok" || by.invokeTime < settled) continue;
    if (by.f === "assign") {
      const keys = Object.keys(by.output).filter((key) => by.output[key] === 0);
      const reading = { assign: by, keys, messages: new Set<number>(), polls: [] };
      current.set(by.process, reading);
      all.push(reading);
    }
    const reading = current.get(by.process);
    if (by.f !== "poll" || reading === undefined) continue;
    const reached = new Map<string, number>();
    for (const [key, entries] of Object.entries(by.output[0][1]))
      for (const [offset, message] of entries) {
        reading.messages.add(message);
        reached.set(key, Math.max(offset, reached.get(key) ?? 0));
      }
    reading.polls.push({ by, reached });
  }
  return all;
}

/** The poll that got to this offset, or else the last one if it found the end of the logs. */
function pollPast({ polls }: Reading, key: string, offset: number): Operation<ConsumerSignature> | undefined {
  const last = polls.at(-1);
  const past = polls.find(({ reached }) => (reached.get(key) ?? -1) >= offset);
  return (past ?? (last?.reached.size === 0 ? last : undefined))?.by;
}
