/** A script means what it says: wrong calls are refused, expected results are checked, and idle fields are named. */
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { faultSpans } from "../../../core/history/fault-spans.ts";
import { exitCode } from "../../../core/result.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { start, taking } from "../../../workloads/openapi/testing/documents.ts";
import { defineWorkload, uniqueId } from "../../index.ts";
import { builtins } from "../../registry.ts";
import { shrink } from "../../search/shrink/shrink.ts";
import { assemble } from "../assemble.ts";
import { resolve } from "../resolve.ts";
import { runInMemory } from "../stored-run.ts";
import { requireCalls } from "./call-guards.ts";

const planOf = (steps, more = {}) => resolve({ nodes: 3, seed: 1, script: parse(`[${steps}]`), ...more });
const play = (steps, more) => runInMemory(planOf(steps, more), builtins);
const created = (factory) =>
  factory.create({ nodes: ["n1"], concurrency: 4, timeout: 5e9, random: seededRandom(0), options: {} });
const WRITE = "{ f: write, key: x, value: 1 }";

it.each([
  [
    '{ f: write, key: x, value: "1" }',
    "register",
    /script.0: value: .*quotes.* { f: write, key: x, value: 2 }$/,
  ],
  ["{ f: put, key: x, value: 1 }", "watch", "{ f: put, value: { key: watch/000, value: v2 } }"],
  ["{ f: put, value: { key: x, value: a } }", "watch", "it must begin with watch/"],
  ["{ f: cas, key: x, value: { from: 1, to: 2 } }", "register", "{ f: cas, key: x, value: [1, 2] }"],
  ["{ at: 1, thread: 0, f: cas, key: x }", "register", "{ at: 1, thread: 0, f: cas, key: x, value: [1, 2] }"],
  ['{ f: read, expect: "1" }', "register", "{ f: read, key: r0, expect: 1 }"],
  ["{ f: read, value: 1, expect: 2 }", "register", "keep only expect"],
  ["{ f: write, key: ключ }", "register", "Latin-1"],
  ["{ f: inc, value: 5 }", "monotonic", "inc takes none"],
  ["{ f: compact }", "kv", "compact needs a value"],
  ["{ f: range, value: { key: a, limt: 1 } }", "kv", "did you mean limit?"],
  ['{ fault: partition, target: "n1|n1" }', "register", "on two sides"],
  ['{ fault: kill, target: "follower,follower,follower" }', "register", "set nodes to 4"],
  ["{ f: wrote }", "register", "did you mean write?"],
  ["{ f: constructor }", "register", "has no function constructor"],
  ["{ f: read, target: follower }", "register", "write on for the nodes"],
  [
    "{ fault: partition, target: leader,follower }",
    "register",
    'quote the roles, as in target: "leader,follower"',
  ],
  [
    "{ wait: 1 }, { at: 2, thread: 0, f: read }",
    "register",
    "script.1: only calls at fixed times have a thread",
  ],
])("refuses %s of %s", (steps, workload, error) => {
  expect(() => assemble(planOf(steps, { workload }))).toThrow(error);
});

it("every built-in workload declares its functions, with examples that it takes", () => {
  for (const factory of [
    ...builtins.workloads,
    ...builtins.systems.flatMap(({ workloads = [] }) => workloads),
  ])
    for (const [f, { argument, example, draw }] of Object.entries(created(factory).functions()))
      expect(
        argument?.safeParse(example ?? draw(1, seededRandom(0))).error,
        `${factory.name} ${f}`,
      ).toBeUndefined();
});

describe("a defined workload", () => {
  const args = { id: uniqueId, quantity: [1, 2], price: (random) => random.between(1, 9) };
  const operations = ({ read, write }) => ({
    order: write({ args, run() {} }),
    count: read({ run: () => 1 }),
  });
  const check = (steps) => () =>
    requireCalls(planOf(steps), created(defineWorkload({ name: "shop", operations })));

  it("takes any values of the types that it draws", () => {
    expect(
      check(
        "{ f: order, value: { id: a, quantity: 70, price: 0.5 } }, { f: order }, { f: count, value: {}, expect: 2 }",
      )(),
    ).toEqual([]);
  });

  it.each([
    "5",
    '{ id: a, quantity: "1", price: 1 }',
    '{ id: a, quantity: 1, price: "1" }',
    "{ quantity: 1, price: 1 }",
    "{ id: a, quantity: 1, price: 1, note: b }",
  ])("refuses the value %s", (value) => {
    expect(check(`{ f: order, value: ${value} }`)).toThrow(
      "Write it as { f: order, value: { id: id-2, quantity:",
    );
  });
});

describe("an operation of an OpenAPI document", () => {
  const post = taking({ required: ["count"], properties: { count: { type: "integer" } } });
  const get = { parameters: [{ name: "full", in: "query", schema: { type: "boolean" } }] };
  const paths = { "/orders": { post, get }, "/orders/{id}": { get } };

  it.each([
    ["POST /orders", { count: 1 }, /count.*Write it as .*value: { body: { count: \d/],
    ["POST /orders", { body: { count: "1" } }, "value.body.count: expected a number without quotes"],
    ["GET /orders/{id}", { path: {} }, /value.path.id.*Write it as .*value: { path: { id: /],
    ["GET /orders/{id}", null, "Write it as"],
    ["GET /orders", { query: { ful: true } }, 'there is no "ful"'],
    ["GET /orders", { body: {} }, "body"],
    ["GET /order", null, "did you mean GET /orders?"],
  ])("%s refuses %j", async (f, value, error) => {
    const { workload } = await start({ paths });
    expect(() => requireCalls(resolve({ script: [{ f, value }] }), workload)).toThrow(error);
  });

  it.each([{}, { users: 2, login() {} }])("takes what it draws with %j, and other values", async (more) => {
    const { workload, operations } = await start({ paths }, {}, undefined, more);
    const script = [
      ...[...operations].map(([f, { draw }]) => ({ f, value: draw(1, seededRandom(1)) })),
      { f: "POST /orders", value: { body: { count: -1 } } },
      { f: "GET /orders/{id}", value: { path: { id: 7 }, query: { full: true } } },
      { f: "GET /orders/{id}" },
    ];
    expect(requireCalls(resolve({ script }), workload)).toEqual([]);
  });
});

describe("an expected result", () => {
  const CUT = "{ fault: partition, target: leader, as: old }, { until: new-leader }";
  const TIMED = "{ at: 3, thread: 0, f: write, value: 1 }";

  it.each([
    [`${WRITE}, { f: read, key: x, value: 7 }`, "invalid"],
    [`${WRITE}, { f: read, key: x, value: 1, on: all }`, "valid"],
    [`${WRITE}, { f: read, key: x, expect: null }`, "invalid"],
    [`${WRITE}, { f: read, key: y, expect: null }`, "valid"],
    [`${WRITE}, { f: cas, key: x, value: [1, 2], expect: false }`, "invalid"],
    [`${WRITE}, { fault: pause, target: leader, as: old }, { f: read, on: old, expect: 7 }`, "invalid"],
    [`${WRITE}, ${CUT}, { f: read, key: x, on: old, expect: 1 }`, "valid"],
    [
      `${WRITE}, { fault: pause, target: follower, as: a }, { f: read, on: a, expect: 1 }, { f: write, key: x }`,
      "unknown",
    ],
    [`${WRITE}, { fault: kill, target: n1 }, { f: read, key: x, on: n1, expect: 7 }`, "unknown"],
    [`${WRITE}, { fault: pause, target: n1 }, { f: read, on: n1, expect: 7 }, { wait: 20 }`, "unknown"],
    [`${WRITE}, { fault: kill, target: follower }, { f: read, key: x, on: all, expect: 1 }`, "valid"],
    ["{ f: write, expect: true }", "unknown"],
    [`${WRITE}, { until: snapshot-restored }, { f: read, expect: 1 }`, "unknown"],
    [`{ at: 4, thread: 0, f: read, value: 7 }, ${TIMED}`, "invalid"],
    [`${TIMED}, { at: 4, thread: 1, f: read, expect: 1 }`, "valid"],
    [
      `{ at: 2, f: start-kill, value: { target: n1 } }, ${TIMED}, { at: 9, thread: 1, f: read, expect: 1 }`,
      "unknown",
    ],
    ["{ f: add, value: 10 }, { f: add, value: 9 }, { f: read, expect: [10, 9] }", "valid", "set"],
    ["{ f: transfer }, { f: read, expect: { a0: 99 } }", "valid", "bank"],
    ["{ f: transfer }, { f: read, expect: { a0: 100 } }", "invalid", "bank"],
  ])("in %s is %s", async (steps, validity, workload = "register") => {
    const { result } = await play(steps, { workload });
    expect(result.verdicts.find(({ checker }) => checker === "expectations")).toMatchObject({ validity });
    expect(result.validity).toBe(validity);
  });

  it("keeps its steps from the shrinker", async () => {
    const plan = planOf(`${WRITE}, { f: read, key: x, expect: 7 }`);
    const small = await shrink(plan, { run: (each) => runInMemory(each, builtins), spent: () => 0 });
    expect(small.plan.scriptSteps).toEqual(plan.scriptSteps);
  });
});

it.each([
  [
    `${WRITE}, { f: cas, key: x, value: [1, 2] }, { f: write, key: x, value: 1, on: all }, { f: read }`,
    "register",
    0,
  ],
  ["{ f: write, value: -1 }, { f: read }, { f: write, value: a }, { f: stale-read }", "register", 0],
  ["{ at: 1, f: write }, { at: 2, f: read }", "register", 0],
  ["{ at: 5000, thread: 0, f: write, value: 1 }, { at: 5001, f: conclude }", "register", 0],
  ["{ f: put, value: { key: kv/0, value: a }, times: 2 }", "kv", 0],
])("%s of %s ends with %i", async (steps, workload, code) => {
  const { result } = await play(steps, { workload, faults: [], nodes: steps.includes("5000") ? 1 : 3 });
  expect(exitCode(result), result.summary).toBe(code);
});

it("the duration of a last fault is kept", async () => {
  const [{ from, until }] = faultSpans(
    (await play(`${WRITE}, { fault: pause, target: n1, duration: 3 }`)).history,
  );
  expect(Math.round((until - from) / 1e9)).toBe(3);
});

it.each([
  ["{ f: add, key: x }", "The key of add"],
  ["{ f: read, value: null }", "expect: null"],
  ["{ fault: kill, target: n1, value: { target: n2 } }", "script.0.value.target has no effect"],
  ["{ fault: kill, target: bridge }", "script.0.target has no effect"],
  ["{ fault: depose, target: n1 }", "script.0.target has no effect"],
  ["{ fault: kill, target: n1, value: { nth: 3 } }", "nth has no effect without afterSystemCall"],
  ["{ load: true }", "add a wait"],
  ["{ at: 1, f: heal-kill, value: { target: n1 } }", "script.0.value has no effect"],
])("names the idle field of %s", (steps, remark) => {
  expect(assemble(planOf(steps, { workload: "set" })).remarks).toEqual([expect.stringContaining(remark)]);
});

it("names a fault whose node was paused already", async () => {
  const { result } = await play(
    `${WRITE}, { fault: pause, target: n1, duration: 1 }, { fault: kill, target: "n1,n2" }`,
  );
  expect(result.remarks).toEqual([expect.stringContaining("kill of n1 had no effect")]);
});

it.each([
  [1, 3],
  [3, 1],
])("pauses of one node for %i s and %i s last until the later end", async (first, second) => {
  const pauses = [first, second].map((seconds) => `{ fault: pause, target: n1, duration: ${seconds} }`);
  const { history, result } = await play(`${WRITE}, ${pauses}, { f: stale-read, on: n1 }`, { timeout: 5 });
  const [{ invokeTime, completeTime }] = history.byFunction("stale-read");
  expect([Math.round((completeTime - invokeTime) / 1e9), result.remarks]).toEqual([3, undefined]);
});
