/**
 * A consumer that reads a log from its beginning, once the replicas have had their time, gets every acknowledged message.
 * `kafka` takes a message for safe once anybody has polled it, so it misses a later loss, and one on only some nodes.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation, OperationOf } from "../../core/history/history.ts";
import type { Json, Process } from "../../core/history/op.ts";
import type { Replicas } from "../convergence/replicas.ts";
import type { Ledger } from "../durability/ledger.ts";
import { Findings, who } from "../findings.ts";
import type { ConsumerSignature } from "./offsets.ts";

type Send = OperationOf<ConsumerSignature, "send"> & { readonly type: "ok" };

/** What one consumer has polled since an `assign`. */
interface Reading {
  readonly assign: Operation;
  /** The messages of each key that the consumer reads from its beginning. */
  readonly logs: Map<string, number[]>;
  /** The consumer's last poll, if that poll found the end of the logs. */
  end?: Operation | undefined;
}

/** A read of a log lasts from an `assign` to an empty poll. The order of the messages is for the checker `kafka`. */
export const logLedger: Ledger<ConsumerSignature> = {
  isSet: true,
  normalise: (messages) => [...new Set(messages as readonly number[])].sort((a, b) => a - b),
  entriesOf: (history) => ({
    writes: history.byFunction("send").map((by) => ({ key: by.input[0][1], value: by.input[0][2], by })),
    reads: readingsIn(history).flatMap(({ assign, logs, end }) => {
      const by = end ? { ...end, invokeIndex: assign.invokeIndex, invokeTime: assign.invokeTime } : assign;
      return [...logs].map(([key, messages]) => ({ key, value: end && messages, by }));
    }),
  }),
};

function readingsIn(history: History<ConsumerSignature>): Reading[] {
  const all: Reading[] = [];
  const current = new Map<Process, Reading>();
  for (const by of history.client) {
    if (by.f === "assign") {
      const keys = by.input.keys.filter((key) => (by.output?.[key] ?? 0) === 0);
      const reading = { assign: by, logs: new Map(keys.map((key) => [key, []])) };
      all.push(reading);
      if (by.type === "ok") current.set(by.process, reading);
      else current.delete(by.process);
    }
    const reading = current.get(by.process);
    if (by.f !== "poll" || by.type !== "ok" || reading === undefined) continue;
    const polled = Object.entries(by.output[0][1]).filter(([, entries]) => entries.length > 0);
    for (const [key, entries] of polled)
      for (const [, message] of entries) reading.logs.get(key)?.push(message);
    reading.end = polled.length === 0 ? by : undefined;
  }
  return all;
}

/** The acknowledged messages that the last read of some node lacks, each with the latest such read. */
export function lackedMessages(
  history: History<ConsumerSignature>,
  replicas: Replicas<ConsumerSignature>,
): { readonly send: Send; readonly read: Operation }[] {
  const finals = new Map(
    replicas.finalReads(history)?.keys.map(({ key, last }) => {
      const reads = last.map(({ by, value }) => ({ by, messages: new Set(value as readonly Json[]) }));
      return [key, reads.sort((a, b) => b.by.invokeIndex - a.by.invokeIndex)];
    }),
  );
  return acknowledgedIn(history).flatMap((send) => {
    const [[, key, message]] = send.input;
    const read = finals.get(key)?.find(({ messages }) => !messages.has(message))?.by;
    return read === undefined ? [] : { send, read };
  });
}

function acknowledgedIn(history: History<ConsumerSignature>): Send[] {
  return history.byFunction("send").filter((send): send is Send => send.type === "ok");
}

/** `replicas` must have the {@link logLedger}. */
export function wholeLog(replicas: Replicas<ConsumerSignature>): Checker<ConsumerSignature> {
  return {
    name: "whole-log",
    check(history) {
      const sends = acknowledgedIn(history);
      const lacked = lackedMessages(history, replicas);
      const lost = lacked.filter(({ read }) => replicas.isDue(history, read));
      const findings = new Findings();
      for (const { send, read } of lost) {
        const [[, key, [offset, element]]] = send.output;
        findings.add(
          "lost message",
          "log: nothing acknowledged is lost",
          [send.completeIndex, read.invokeIndex, read.completeIndex],
          () =>
            `${who(send)} had ${element} acknowledged in ${key} at offset ${offset}. Afterwards ${who(read)} read the log from its beginning, and did not get it.`,
          { key, element, affected: lost.length, outOf: sends.length },
        );
      }
      const read = new Set(replicas.finalReads(history)?.keys.map(({ key }) => key));
      const doubt = sends.some(({ input }) => !read.has(input[0][1]))
        ? "no final polls read the whole log"
        : lacked[0] &&
          `the final polls of ${who(lacked[0].read)} lack the message ${lacked[0].send.input[0][2]}, but ${replicas.whyUndecided(history)}`;
      return findings.verdict("whole-log", sends.length, "acknowledged messages", { doubt });
    },
  };
}
