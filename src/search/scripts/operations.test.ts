import { expect, it } from "vitest";
import { operationsOf, underWorkload } from "./operations.ts";

const draw = () => ({ value: 1 });
const argument = {};
const counter = operationsOf({
  probes: () => [
    { f: "add", isRead: false, draw },
    { f: "get", isRead: true },
  ],
  functions: () => ({ add: { argument, draw }, get: { isRead: true }, repeat: {}, reset: { argument } }),
});
const lock = operationsOf({ functions: () => ({ acquire: {}, release: {} }) });
const SCRIPT = [
  { f: "write", key: "r1", times: 2 },
  { fault: "kill", target: "n1" },
  { until: "readable" },
  { f: "read", key: "r1", on: "rest" },
];

it("puts a workload's own functions in place of write and read, without the keys that they do not take", () => {
  expect(counter.further).toEqual(["repeat"]);
  expect(underWorkload(SCRIPT, counter, false)).toEqual([
    { f: "add", times: 2 },
    SCRIPT[1],
    SCRIPT[2],
    { f: "get", on: "rest" },
  ]);
});

it("runs the random load of a workload without single calls, and waits only for what it can observe", () => {
  const kinds = (hasLeader) => underWorkload(SCRIPT, lock, hasLeader).map((step) => Object.keys(step)[0]);
  expect(kinds(true)).toEqual(["load", "wait", "fault", "until", "wait", "wait"]);
  expect(kinds(false)).toEqual(["load", "wait", "fault", "wait", "wait", "wait"]);
});
