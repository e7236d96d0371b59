/** Small services and properties on which a wrong verdict is easy to give. */
import { inflateRawSync } from "node:zlib";
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("services");
const run = (system: string, flags = ""): string =>
  `run --system ./${system} -s 1 --shrink-budget 0 ${flags}`;
const mode = (system: string, MODE: string, flags = "") => ({ args: run(system, flags), env: { MODE } });
const checks = (MODE: string) => mode("checks.mjs", MODE);
const closing = (HOW: string) => ({
  args: run("close-order.mjs", "--place simulated --faults none -d 2s"),
  env: { HOW },
});
const STUCK = { code: 1, anomaly: "liveness: no recovery" };
const MISCOUNTED = { code: 1, anomaly: "final check: wrong final state" };
const WRONG = { code: 1, anomaly: "invariant of look: invariant violation" };

testCases(open, {
  "writes-wedged": { args: run("wedged.mjs", "-f kill -d 6s"), ...STUCK },
  "one-wrong-replica": { args: run("replica.mjs"), ...MISCOUNTED, prints: ["api-2"] },
  "mostly-errors": { ...mode("counter.mjs", "errors"), code: 2, reason: "add mostly failed without a fault" },
  hangs: { ...mode("counter.mjs", "hangs", "-d 20s"), ...STUCK },
  "stock-keepalive": { ...mode("stock.mjs", "keepalive", "-f power --target api"), ...STUCK },
  "stock-deadlock": { ...mode("stock.mjs", "deadlock", "--concurrency 2"), ...MISCOUNTED },
  "stock-connections": {
    ...mode("stock.mjs", "connections", "--concurrency 5"),
    code: 254,
    reason: "too many clients",
  },
  "stock-redis": { args: run("redis.mjs", "-f kill"), code: 0, prints: [/persistence|appendfsync|aof/i] },
  "model-without-results": {
    ...checks("model-without-results"),
    code: 2,
    reason: "model.step.look returned no result",
  },
  "result-not-returned": {
    ...checks("result-not-returned"),
    code: 2,
    reason: "look only ever returned undefined",
  },
  "dates-wrong": { ...checks("dates-wrong"), ...WRONG, prints: ["it ends before it begins"] },
  "dates-right": { ...checks("dates-right"), code: 0 },
  "expect-in-operation": {
    ...checks("expect-in-operation"),
    code: 1,
    anomaly: "client-assertions: failed assertion",
    prints: ["toBeGreaterThan"],
  },
  "expect-fails": { ...checks("expect-fails"), ...WRONG, prints: ["toBeGreaterThan"] },
  "expect-settles": { ...checks("expect-settles"), code: 0 },
  "long-ids": { ...checks("long-ids"), code: 0 },
  "refusal-after-write": { ...checks("refusal-after-write"), code: 0 },
  "two-queries": { ...checks("two-queries"), code: 0 },
  "final-in-pages": { ...checks("final-in-pages"), code: 0 },
  "timer-arguments": { ...checks("timer-arguments"), code: 0 },
  "keep-alive": { ...mode("relay.mjs", "keep-alive"), code: 0 },
  "numbered-in-a-batch": {
    args: run("batch.mjs", "-w jobs"),
    env: { WRAPPED: "1" },
    code: 2,
    reason: "batchItems",
  },
  "numbered-messages-in-a-batch": {
    args: run("batch.mjs", "-w jobs --set workloadOptions.batchItems=messages"),
    env: { WRAPPED: "1" },
    code: 1,
    anomaly: "jobs: duplicate effect",
  },
  "twice-in-a-batch": { args: run("batch.mjs", "-w jobs"), code: 1, anomaly: "jobs: duplicate effect" },
  "unused-effects": { args: run("files.mjs", "-f power --target api"), code: 0 },
  "yaml-numbers": { args: run("numbers.yaml", "--place simulated -f none -n 1 -d 3s"), code: 0 },
  "close-after-end": { ...closing("end"), code: 0 },
  "close-after-destroy": { ...closing("destroy"), code: 0 },
});

it.each(["log", "wire", "header"])("the report of a failure has no secret from the %s", async (MODE) => {
  const WORD = `plum7quince4${MODE}9`;
  const project = open();
  await project.check({ args: run("secrets.mjs", "-d 1s"), env: { MODE, WORD }, ...WRONG });
  const page = project.read("store/latest/report.html");
  // Logs and messages are in the page's compressed data.
  const [, data] = /id="viewer-data">([^<]*)/.exec(page);
  expect(page + inflateRawSync(Buffer.from(data, "base64"))).not.toContain(WORD);
});
