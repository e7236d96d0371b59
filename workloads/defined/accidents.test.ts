/** Values and errors on their whole way: from `run` through the history to a verdict. */
import assert from "node:assert";
import { expect as jest } from "expect";
import * as fc from "fast-check";
import { chai, describe, expect, it } from "vitest";
import { clientAssertions } from "../../checkers/properties/client-assertions.ts";
import { recordable, restored } from "../../checkers/properties/values.ts";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { checkAll, worst } from "../../core/result/compose.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { connection } from "../connection.ts";
import { HttpError } from "../http/protocol.ts";
import { defineWorkload } from "./define.ts";

const runtime = { timer: () => ({ cancel() {} }), clock: { monotonic: () => 0 } };
const context = { services: {}, timeout: 0, runtime };
const date = new Date(5);

/** The verdict on `calls`, a minute apart, each with a Date as its argument; "error" for a usage error. */
async function verdictOf(get: object, rest = {}, calls = ["get", "get"]): Promise<string> {
  const workload = defineWorkload({
    name: "w",
    operations: ({ read, write }) => ({ get: read({ run: () => 1, ...get }), put: write({ run() {} }) }),
    ...rest,
  }).create({ nodes: ["n1"], concurrency: 1, timeout: 5e9, random: seededRandom(0), options: {} });
  const { invoke } = workload.open(context);
  const events = [];
  try {
    for (const [process, f] of calls.entries()) {
      const call = { f, process, time: process * 60e9, value: recordable("args", date) };
      events.push({ ...call, type: "invoke" }, { ...call, ...(await invoke[f](call.value)) });
    }
    const history = new History(
      JSON.parse(JSON.stringify(events.map((event, index) => ({ ...event, index })))),
    );
    return worst(
      checkAll([...workload.checkers, clientAssertions], history, new Budget(1e5)).map(
        ({ validity }) => validity,
      ),
    );
  } catch (error) {
    if (error instanceof UsageError) return "error";
    throw error;
  }
}

const inTurn =
  (...results: unknown[]) =>
  () =>
    results.shift();
const ending = (read, check) => verdictOf({}, { final: { read, check } }, ["put", "final", "final"]);
const modelled = (run, step, init: unknown = 0) =>
  verdictOf({ run }, { model: { init, step: { put: (state) => ({ state }), ...step } } }, ["put", "get"]);

const isAbsent = (n) => n === null || Number.isNaN(n);
const [LATER, LATER_TEXT] = [new Date(9), new Date(9).toJSON()];

class Account {
  get balance() {
    return -1;
  }
}

it("restores what it has recorded", async () => {
  const leaves = [
    fc.date(),
    fc.bigInt(),
    fc.uint8Array(),
    fc.string(),
    fc.constantFrom(null, 1.5, Number.NaN, 1 / 0),
  ];
  const values = fc.anything({
    values: leaves,
    key: fc.constantFrom("a", "$Date", "$Object", "__proto__"),
    withMap: true,
    withSet: true,
  });
  await fc.assert(
    fc.property(values, (value) => {
      expect(restored(JSON.parse(JSON.stringify(recordable("it", value))))).toEqual(value);
    }),
    { seed: 1 },
  );
});

it.each([
  ["invalid", () => [date, new Date(0)], ([from, to]) => !(to - from < 0)],
  ["valid", () => date, (at) => at >= new Date(0)],
  ["valid", () => date, (at) => at.startsWith("1970") && Date.parse(at) === 5],
  ["valid", (_, at) => at.toISOString(), (text, at) => text === at],
  ["invalid", () => [date, new Date(5)], (all) => new Set(all).size === 2],
  ["valid", () => new Map([[1n, Buffer.from("a")]]), (map) => String(map.get(1n)) === "a"],
  ["invalid", () => new Account(), ({ balance }) => !(balance < 0)],
  ["error", () => new Set([-1]).values(), (all) => Array.from(all).every((n) => n > 0)],
  ["valid", () => ({ n: 1, headers: new Headers() }), ({ n }) => n === 1],
  ["invalid", () => Number.NaN, (n) => n >= 0],
  ["error", () => Number.NaN, (n) => !(n < 0)],
  ["error", () => [Promise.resolve(1)], ([n]) => !(n < 0)],
  ["unknown", () => {}, (n) => n >= 0],
  ["unknown", () => {}, (n) => n > 0],
  ["unknown", () => [undefined], (all) => all.every((n) => !(n < 0))],
  ["error", inTurn(1), (n) => n >= 0],
  ["invalid", () => [1, undefined], (all) => all.every((n) => n >= 0)],
  ["valid", inTurn(1), (n) => n === null || n >= 0],
  ["valid", () => [1, undefined], (all) => all.every((n) => n === null || n > 0)],
  ["valid", () => {}, (row) => row === null],
  ["valid", () => assert.ok(1), () => true],
  ["valid", inTurn(1), (n) => isAbsent(n) || n >= 0],
  ["valid", inTurn(1), (n) => typeof n !== "number" || n >= 0],
  ["valid", () => [Number.NaN], (all) => all.every(isAbsent)],
  ["valid", () => Number.NaN, (n) => (n || 0) >= 0],
  ["valid", () => ({ n: 0, mean: Number.NaN }), ({ n, mean }) => n === 0 || mean > 0],
  ["valid", () => date, (at) => typeof at === "string"],
  ["valid", () => date, (at) => at instanceof Date],
  ["valid", () => date, (at) => at < LATER],
  ["valid", () => date, (at) => at < LATER_TEXT],
  ["invalid", () => date, (at) => !(at < LATER)],
  ["invalid", () => date, (at) => !(at < LATER_TEXT)],
  ["invalid", () => LATER, (at) => at !== LATER_TEXT],
  ["invalid", () => [date, LATER], ([from, to]) => from < to && !(to - from > 1)],
  ["valid", () => date, (at) => expect(at).toEqual(new Date(5))],
  ["valid", (_, at) => at.slice(0, 4), (year) => year === "1970"],
  ["valid", () => 1, (n) => expect(n).toBe(1)],
  [
    "valid",
    () => 1,
    {
      positive(n) {
        assert.ok(n > 0);
      },
    },
  ],
])("is %s if %s is checked by %s", async (verdict, run, invariant) => {
  expect(await verdictOf({ run, invariant })).toBe(verdict);
});

it.each([
  ["valid", "expect(all).toHaveLength(1)"],
  ["valid", "{ for (const n of all) assert(n > 0) }"],
  ["valid", "{ if (all.length === 0) return; all.forEach((n) => expect(n).toBe(1)) }"],
  ["valid", "{ chai.expect(all.every((n) => { return n > 0 })).to.be.true }"],
  ["error", "{}"],
  ["error", "all.ok"],
  ["error", "{ all.length > 1 }"],
  ["error", "{ assert(all); all.every((n) => n > 1) }"],
  ["error", "{ assert(all); all.forEach((n) => n > 1) }"],
  ["error", "{ assert(all); all.forEach((n) => { if (n < 2) return false }) }"],
  ["error", "{ assert(all); if (all.length > 1) return true }"],
  ["error", "chai.expect(all.length > 1)"],
  ["error", "{ expect(all).toBeNull }"],
  ["error", "{ console.assert(all) }"],
])("is %s if a check is (all) => %s", async (verdict, body) => {
  const invariant = new Function("expect", "assert", "chai", `return (all) => ${body}`)(jest, assert, chai);
  expect(await verdictOf({ run: () => [1], invariant })).toBe(verdict);
});

it("is unknown if the final read returns nothing", async () => {
  expect(
    await ending(
      () => {},
      (n, { put }) => n <= put.possible.length,
    ),
  ).toBe("unknown");
});

it.each([
  ["unknown", () => 1, {}],
  ["unknown", () => 1, { put: (state) => ({ state, result: null }) }],
  ["unknown", () => 1, { get: (state) => ({ state }) }],
  ["unknown", () => {}, { get: () => ({ result: 1 }) }],
  ["valid", () => {}, { get: () => ({ result: undefined }) }],
  ["valid", () => [date.toJSON(), 1], { get: (_, at) => ({ result: [at, 1n] }) }],
  ["valid", () => [2, 1], { put: (set) => ({ state: set.add(2) }), get: (set) => ({ result: set }) }],
  ["invalid", () => [1, 1], { get: (set) => ({ result: set }) }],
])("a model is %s: %#", async (verdict, run, step) => {
  expect(await modelled(run, step, new Set([1]))).toBe(verdict);
});

it.each([
  ["fail", "http", "/add"],
  ["info", "services", "/add"],
  ["fail", "services", "http://api/add"],
  ["info", "client", "/add"],
])("a write is %s if it takes %s and is refused at %s", async (type, taken, path) => {
  const refused = (_: unknown) => Promise.reject(new HttpError(`POST ${path}: 409`, { definite: true }));
  const workload = defineWorkload({
    name: "w",
    connect: () => ({ end() {} }),
    operations: ({ write }) => ({
      put: write({ run: (given) => refused(given[taken]), invariant: () => true }),
    }),
  }).create({ nodes: ["n1"], concurrency: 1, timeout: 5e9, random: seededRandom(0), options: {} });
  expect(await workload.open(context).invoke.put(null)).toMatchObject({ type });
});

describe.each([
  ["node:assert", () => assert.equal(1, 2)],
  ["Jest", () => jest(1).toBe(2)],
  ["Jest, on the wrong type", () => jest(null).toBeGreaterThan(2)],
  ["vitest", () => expect(1).toBe(2)],
  ["chai", () => chai.assert.equal(1, 2)],
])("an assertion of %s", (_, fail) => {
  it("is a violation wherever it fails", async () => {
    const verdicts = [
      verdictOf({ invariant: fail }),
      verdictOf({ run: fail, invariant: () => true }),
      verdictOf({ run: () => Promise.any([Promise.resolve().then(fail)]), invariant: () => true }),
      verdictOf({ invariant: () => true }, { connect: fail }),
      ending(() => 1, fail),
      ending(fail, () => true),
      modelled(() => 1, { get: fail }),
      checkAll([{ name: "own", check: fail }], new History([]), new Budget(1))[0].validity,
    ];
    expect(await Promise.all(verdicts)).toEqual(verdicts.map(() => "invalid"));
  });

  it("may fail in a final read until the state has settled", async () => {
    const next = inTurn(fail, () => 1);
    expect(
      await ending(
        () => next()(),
        (n) => n === 1,
      ),
    ).toBe("valid");
  });

  it("is recorded in a plain client", async () => {
    const plain = connection({ kind: "set", methods: [], factory: () => ({}), setUp: true }, context);
    expect(await plain.write(fail)).toMatchObject({
      type: "info",
      error: expect.stringMatching(/^AssertionError: .+$/),
    });
  });
});

describe("the scope names", () => {
  const workloadWith = (get: object, rest = {}) =>
    defineWorkload({
      name: "w",
      operations: ({ read }) => ({ get: read({ run: () => 1, ...get }) }),
      ...rest,
    }).create({ nodes: ["n1"], concurrency: 1, timeout: 5e9, random: seededRandom(0), options: {} });
  const notCompared = (workload) => workload.omissions().notCompared.map(({ what }) => what);

  it.each([
    ["{ expectPaid(n) }", ["the result of expectPaid"]],
    ["expectPaid(n)", []],
    ["{ assertPaid(n); return true }", []],
    ["{ assert.ok(n) }", []],
  ])("a function that is only presumed to throw, in %s", (body, names) => {
    expect(notCompared(workloadWith({ invariant: new Function(`return (n) => ${body}`)() }))).toEqual(names);
  });

  it("a read of the model that had no result in the end", () => {
    const workload = workloadWith({}, { model: { init: 0, step: { get: (state) => ({ state }) } } });
    const call = { f: "get", process: 0, time: 0, value: null };
    const events = ["invoke", "ok", "invoke", "fail"].map((type, index) => ({ ...call, type, index }));
    workload.readBack(new History(events), 1);
    expect(notCompared(workload)).toEqual(["get"]);
  });
});
