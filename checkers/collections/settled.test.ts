import { describe, expect, it } from "vitest";
import { Budget, type Checker } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { convergence } from "../convergence/checker.ts";
import { Replicas } from "../convergence/replicas.ts";
import { transactionLedger } from "../durability/ledger.ts";
import { successRate } from "../progress/success-rate.ts";
import { replicationChecker } from "../transactions/replication.ts";
import { broadcastChecker, stableLatency } from "./broadcast.ts";
import { counterChecker } from "./counter.ts";
import { wholeLedger } from "./last-reads.ts";
import { offsetsChecker } from "./offsets.ts";
import { setChecker } from "./set.ts";
import { logLedger, wholeLog } from "./whole-log.ts";

const settle = 10e9;
const patience = { within: settle, stable: 0, delay: settle };
const [sets, counters] = [
  new Replicas(wholeLedger("set"), patience),
  new Replicas(wholeLedger("value"), patience),
];

/** The names of the anomalies, or else the validity. */
function check(checker: unknown, text: string) {
  const { validity, anomalies } = (checker as Checker).check(parseHistory(text), new Budget(0));
  return anomalies.map(({ name }) => name).join() || validity;
}

/** An operation that takes no time. */
const op = (time: string, who: string, f: string, input: unknown, output: unknown = null) =>
  `${time} ${who} invoke ${f} ${JSON.stringify(input)}\n${time} ${who} ok ${f} ${JSON.stringify(output)}\n`;

describe("broadcast", () => {
  const checker = broadcastChecker(sets);
  const sent = op("1s", "0@n0", "broadcast", 7) + op("1300ms", "1@n1", "read", null, []);
  const final = (time: string, second: number[]) =>
    op(time, "0@n0", "read", null, [7]) + op(time, "1@n1", "read", null, second);

  it("takes a message for lost only after the pause", () => {
    expect(check(checker, sent + final("11s", [7, 7]))).toBe("valid");
    expect(check(checker, sent + final("11s", []))).toBe("lost element");
    expect(check(checker, sent + final("10s", []))).toBe("unknown");
  });

  it("counts the pause from the end of the last fault", () => {
    const cut = op("2s", "nemesis", "start-partition", {}, { cut: ["n0>n1"] });
    const healed = op("5s", "nemesis", "heal-partition", null, { hits: 1 });
    expect(check(checker, sent + cut + final("60s", []))).toBe("unknown");
    expect(check(checker, sent + cut + healed + final("14s", []))).toBe("unknown");
    expect(check(checker, sent + cut + healed + final("15s", []))).toBe("lost element");
  });

  it("is unknown if a node served no final read", () => {
    expect(check(convergence(sets, true), sent + op("11s", "0@n0", "read", null, [7]))).toBe("unknown");
  });

  it.each([
    [{ maxLatencyMs: 300, maxMedianLatencyMs: 300 }, "valid"],
    [{ maxLatencyMs: 299 }, "high latency"],
    [{ maxMedianLatencyMs: 299 }, "high latency"],
  ])("with a stable latency of 300 ms and %j is %s", (limits, expected) => {
    expect(check(stableLatency(checker, limits), sent + final("11s", [7]))).toBe(expected);
  });
});

it("a set has an element once that was added twice", () => {
  const checker = setChecker({ linearizable: false, replicas: sets });
  const added = op("1s", "0", "add", 1) + op("2s", "0", "read", null, [1]) + op("3s", "0", "add", 1);
  expect(check(checker, added + op("13s", "0", "read", null, [1]))).toBe("valid");
  expect(check(checker, added + op("13s", "0", "read", null, [1, 1]))).toBe("duplicated element");
});

it.each([
  [-1, "valid"],
  [0, "impossible sum"],
  [2, "valid"],
  [3, "valid"],
  [5, "impossible sum"],
  [6, "valid"],
  [7, "value above the bounds"],
])("a counter of 2, and perhaps 4 and -3, that ends at %d is %s", (value, expected) => {
  const unknown = (process: number, delta: number) =>
    `2s ${process} invoke add ${delta}\n2s ${process} info add ${delta} ! timeout\n`;
  const history =
    op("1s", "0", "add", 2) + unknown(1, 4) + unknown(2, -3) + op("12s", "0", "read", null, value);
  expect(check(counterChecker({ linearizable: false, replicas: counters }), history)).toBe(expected);
});

describe("offsets", () => {
  const send = (offset: number) =>
    op("1s", "0", "send", [["send", "a", offset]], [["send", "a", [offset, offset]]]);
  const assign = (offset: number, time = "2s") => op(time, "1", "assign", { keys: ["a"] }, { a: offset });
  const poll = (time: string, ...offsets: number[]) =>
    op(
      time,
      "1",
      "poll",
      [["poll"]],
      [["poll", offsets.length > 0 ? { a: offsets.map((at) => [at, at]) } : {}]],
    );
  const commit = op("1s", "0", "commit", { a: 3 });

  it.each([
    ["gaps, and a poll that lags", assign(0) + poll("2s") + poll("11s", 3, 6), "valid"],
    ["a resumption after the commit", commit + assign(4) + poll("11s", 6), "valid"],
    ["one further on", commit + assign(5) + poll("11s", 6), "uncommitted offset"],
    ["a poll that begins early", commit + assign(4) + poll("11s", 3, 6), "poll went back"],
    ["one that begins late", assign(0) + poll("11s", 6), "skipped message"],
  ])("of %s", (_, rest, expected) => {
    expect(check(offsetsChecker, send(3) + send(6) + rest)).toBe(expected);
  });

  const whole = wholeLog(new Replicas(logLedger, patience));

  it.each([
    ["is whole", assign(0, "11s") + poll("11s", 3, 6) + poll("11s"), "valid"],
    ["lacks its end", assign(0, "11s") + poll("11s", 3) + poll("11s"), "lost message"],
    ["lacks its end before the deadline", assign(0) + poll("2s", 3) + poll("2s"), "unknown"],
    ["was not read to its end", assign(0, "11s") + poll("11s", 3), "unknown"],
  ])("of a log that %s", (_, rest, expected) => {
    expect(check(whole, send(3) + send(6) + rest)).toBe(expected);
  });

  it("say how many messages are lost", () => {
    const history = parseHistory(
      send(3) + send(6) + send(7) + assign(0, "11s") + poll("11s", 3) + poll("11s"),
    );
    const { anomalies } = whole.check(history, new Budget(0));
    expect(anomalies[0]).toMatchObject({ facts: { element: 6, affected: 2, outOf: 3 } });
  });
});

describe("replication", () => {
  const both = (f: string, x: number | null, y: number | null) => [
    [f, 0, x],
    [f, 1, y],
  ];
  const write = (who: string, value: number) =>
    op("1s", who, "txn", both("w", value, value), both("w", value, value));
  const read = (who: string, x: number, y: number) =>
    op("11s", who, "txn", both("r", null, null), both("r", x, y));

  it.each([
    [read("0@n0", 2, 2) + read("1@n1", 2, 2), "valid", "valid"],
    [read("0@n0", 2, 2) + read("1@n1", 1, 1), "valid", "diverged nodes,diverged nodes"],
    [read("0@n0", 1, 1) + read("1@n1", 2, 2), "no replication", "diverged nodes,diverged nodes"],
    [read("0@n0", 1, 2) + read("1@n1", 1, 2), "G0,G0", "valid"],
    [read("0@n0", 2, 2), "unknown", "unknown"],
  ])("case %#", (reads, loosely, strictly) => {
    const history = write("0@n0", 1) + write("1@n1", 2) + reads;
    expect(check(replicationChecker(settle), history)).toBe(loosely);
    expect(check(convergence(new Replicas(transactionLedger("w"), patience), true), history)).toBe(strictly);
  });
});

it.each([
  [1, "timeout", "low availability"],
  [0.5, "timeout", "valid"],
  [0.51, "timeout", "low availability"],
  [1, "node-down: n0 is down", "valid"],
  [1, "tester-stalled; timeout", "valid"],
])("a success rate of at least %d, with one of two failing by %s, is %s", (least, error, expected) => {
  expect(
    check(successRate(least), `${op("1s", "0", "get", null)}2s 0 invoke get\n2s 0 fail get ! ${error}`),
  ).toBe(expected);
});
