import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Json } from "../../core/history/op.ts";
import { type KafkaSignature, kafka } from "./kafka.ts";

/** `P+OFFSET:MESSAGE` sends to log x, `P-OFFSET:MESSAGE,…` polls from it, `P=` assigns it anew; `!` means that it failed. */
function verdictOf(text: string) {
  const lines = text.split(" ").flatMap((word) => {
    const [, process, f, failed, rest] = /^(\d)([+=~-])(!?)(.*)$/.exec(word) as unknown as string[] as [
      string,
      string,
      string,
      string,
      string,
    ];
    const event = (type: string, name: string, value: Json, error = "") =>
      `${process} ${type} ${name} ${JSON.stringify(value)}${error}`;
    if (f === "=" || f === "~") {
      const name = f === "=" ? "assign" : "subscribe";
      return [event("invoke", name, ["x"]), event("ok", name, ["x"])];
    }
    const entries = (rest === "" ? [] : rest.split(",")).map((entry) => entry.split(":").map(Number));
    if (f === "-")
      return [event("invoke", "poll", [["poll"]]), event("ok", "poll", [["poll", { x: entries }]])];
    const sent = ["send", "x", entries[0]?.[1] as number];
    return [
      event("invoke", "send", [sent]),
      failed === "!"
        ? event("fail", "send", [sent], " ! refused")
        : event("ok", "send", [["send", "x", entries[0] as Json]]),
    ];
  });
  return kafka.check(parseHistory<KafkaSignature>(lines.join("\n")), new Budget(0));
}

describe("kafka", () => {
  it("names what it leaves out of subscribers and transactions, if the history has any", () => {
    expect(verdictOf("0+0:1 1= 1-0:1").notCompared).toBeUndefined();
    expect(verdictOf("0+0:1 1~ 1-0:1").notCompared).toMatchObject([
      { what: expect.stringContaining("subscribers") },
    ]);
    const history = parseHistory<KafkaSignature>(
      '0 invoke txn [["send","x",1]]\n0 ok txn [["send","x",[0,1]]]',
    );
    expect(kafka.check(history, new Budget(0)).notCompared).toMatchObject([
      { what: "isolation between transactions" },
    ]);
  });

  it.each([
    ["lost message", "0+0:1 0+1:2 1-1:2", "0+0:1 0+1:2 1-0:1,1:2"],
    ["duplicated message", "0+0:1 1-0:1 2-3:1", "0+0:1 1-0:1 2-0:1"],
    ["inconsistent offsets", "0+0:1 1+1:2 2-0:1,1:2 3-0:2", "0+0:1 1+1:2 2-0:1,1:2 3-0:1"],
    ["message out of order", "0+5:1 1+2:2 2-2:2,5:1", "0+2:1 1+5:2 2-2:1,5:2"],
    [
      "skipped message",
      "0+0:1 0+1:2 0+2:3 1-0:1,1:2,2:3 2-0:1 2-2:3",
      "0+0:1 0+1:2 0+2:3 1-0:1,1:2,2:3 2-0:1 2= 2-2:3",
    ],
    ["poll went back", "0+0:1 1-0:1 1-0:1", "0+0:1 1~ 1-0:1 1-0:1"],
    ["aborted read", "0+!0:1 0+1:2 1-0:1,1:2", "0+!0:1 0+1:2 1-1:2"],
    ["unexpected message", "0+0:1 1-0:1,1:7", "0+0:1 1-0:1"],
  ])("finds %s, and nothing in what looks alike", (name, history, nearMiss) => {
    expect(verdictOf(history).anomalies.map((anomaly) => anomaly.name)).toContain(name);
    expect(verdictOf(nearMiss)).toMatchObject({ validity: "valid", anomalies: [] });
  });

  it("says how many messages are lost, in the middle of a log and at its end", () => {
    const { anomalies } = verdictOf("0+0:1 0+1:2 0+2:3 0+3:4 1= 1-1:2 1- 1-");
    expect(anomalies.map(({ facts }) => [facts?.offset, facts?.affected, facts?.outOf])).toEqual(
      [0, 2, 3].map((offset) => [offset, 3, 4]),
    );
  });

  it("finds a transaction that polls what it sends", () => {
    const text = (offset: number, message: number) =>
      `0 invoke send [["send","x",1]]\n0 ok send [["send","x",[0,1]]]\n1 invoke txn [["send","x",2],["poll"]]\n1 ok txn [["send","x",[1,2]],["poll",{"x":[[${offset},${message}]]}]]`;
    const names = (history: string) =>
      kafka.check(parseHistory<KafkaSignature>(history), new Budget(0)).anomalies.map(({ name }) => name);
    expect(names(text(1, 2))).toContain("precommitted read");
    expect(names(text(0, 1))).toEqual([]);
  });

  it.each([
    ["polls that stop early", "1= 1-0:1", "unknown"],
    ["one empty poll", "1= 1-0:1 1-", "unknown"],
    ["a consumer that may have been reassigned", "1~ 1-0:1 1- 1-", "unknown"],
    ["a consumer whose position is not known", "2-0:1 1= 1- 1-", "unknown"],
    ["final polls that end before it", "1= 1-0:1 1- 1-", "invalid"],
    ["another consumer that gets it", "1= 1-0:1 1- 1- 2-0:1,1:2", "valid"],
  ])("asks for the last acknowledged message, with %s", (_, polls, validity) => {
    expect(verdictOf(`0+0:1 0+1:2 ${polls}`).validity).toBe(validity);
  });

  it("does not guess which of two equal messages was polled", () => {
    expect(verdictOf("0+0:1 0+1:1 1-0:1")).toMatchObject({ validity: "unknown", anomalies: [] });
  });

  /** A log that keeps what it is sent, or forgets, repeats or moves one message. */
  function record(
    steps: readonly (readonly [process: number, polls: boolean])[],
    broken?: "forgets" | "repeats" | "moves",
  ) {
    const log: number[] = [];
    const positions = new Map<number, number>();
    const words: string[] = [];
    let sent = 0;
    for (const [process, polls] of [...steps, [9, true] as const]) {
      if (!polls) {
        words.push(`${process}+${log.push(++sent) - 1}:${sent}`);
        if (sent !== 3) continue;
        if (broken === "forgets") log[2] = -1;
        if (broken === "repeats") log.push(3);
        if (broken === "moves") log.splice(1, 2, 3, 2);
        continue;
      }
      const from = positions.get(process) ?? 0;
      const entries = log.flatMap((message, i) => (i < from || message < 0 ? [] : [`${i}:${message}`]));
      positions.set(process, log.length);
      if (entries.length > 0) words.push(`${process}-${entries.join(",")}`);
    }
    return { words: words.join(" "), sent };
  }

  it("is content with a log that is one, and not with one that forgets, repeats or moves messages", async () => {
    const steps = fc.array(fc.tuple(fc.nat(3), fc.boolean()), { minLength: 1, maxLength: 20 });
    await fc.assert(
      fc.property(steps, (run) => {
        const { words, sent } = record(run);
        fc.pre(sent >= 4);
        expect(verdictOf(words).validity).toBe("valid");
        for (const broken of ["forgets", "repeats", "moves"] as const)
          expect(verdictOf(record(run, broken).words).validity).toBe("invalid");
      }),
    );
  });
});
