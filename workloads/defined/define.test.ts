import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { simulate } from "../../core/generator/simulate.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { checkAll } from "../../core/result/compose.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { projectOf } from "../../src/project/config.ts";
import { connectorOf, systemOf, workloadOf, workloadsFor } from "../../src/registry.ts";
import { resolve } from "../../src/run/resolve.ts";
import { defineSystem } from "../../systems/define.ts";
import { madeBy, uniqueId } from "./arguments.ts";
import { defineWorkload } from "./define.ts";
import { polling } from "./polling.ts";
import accounts, { deposits } from "./testdata/system.ts";

const run = () => null;
const create = (factory: WorkloadFactory<unknown>, options = {}) =>
  factory.create({ nodes: ["n1"], concurrency: 3, timeout: 5e9, random: seededRandom(0), options });
const verdictsOf = (factory: WorkloadFactory<unknown>, text: string) =>
  checkAll(create(factory).checkers, parseHistory(text), new Budget(100_000));
const validityOf = (factory: WorkloadFactory<unknown>, text: string) =>
  verdictsOf(factory, text)[0]?.validity;
/** As JavaScript may call it. */
const define = defineWorkload as (definition: object) => WorkloadFactory<unknown>;

describe("a definition", () => {
  const get = { run, invariant: () => true };
  const model = { init: 0, step: {} };

  it.each([
    [{ name: "a b" }, "name must consist of letters"],
    [{ finall: {} }, "has no field finall; did you mean final?"],
    [{ operations: { get } }, "operations must be a function"],
    [{ operations: () => ({ get }) }, "operations.get must be made with read"],
    [{ operations: undefined }, "has no operation"],
    [{ operations: ({ read }) => ({ get: read({ run, args: madeBy("got") }) }) }, "did you mean get?"],
    [{ operations: ({ read }) => ({ get: read({ run, args: madeBy("get") }) }) }, "get waits for get"],
    [{ operations: ({ read }) => ({ get: read({ run, args: [madeBy("get")] }) }) }, "cannot stand in a list"],
    [{ operations: ({ read }) => ({ get: read({ run, args: madeBy(read(get)) }) }) }, "that are returned"],
    [{ users: 2, operations: ({ read }) => ({ get: read({ run, args: [1] }) }) }, "must be an object"],
    [{ openapi: { tags: ["a"] } }, "needs either"],
    [
      { operations: ({ read }) => ({ get: read({ invariant: run }) }) },
      "operations.get.run must be a function",
    ],
    [{ operations: ({ read }) => ({ get: read({ ...get, invariants: run }) }) }, "did you mean invariant?"],
    [{ operations: ({ read }) => ({ final: read(get) }) }, "that name is taken"],
    [
      { operations: ({ read }) => ({ get: read({ ...get, weight: -1 }) }) },
      "weight must be a number of at least 0",
    ],
    [{ operations: ({ read }) => ({ get: read({ ...get, args: { a: [] } }) }) }, "args.a is an empty list"],
    [{ operations: ({ read }) => ({ get: read({ ...get, args: [Symbol()] }) }) }, "args has a Symbol"],
    [{ operations: ({ read }) => ({ get: read({ ...get, args: (r) => r.int() }) }) }, "define.test.ts:"],
    [{ operations: ({ write }) => ({ put: write({ ...get, retries: 1 }) }) }, "add id: uniqueId"],
    [{ operations: ({ write }) => ({ put: write(get) }), model }, "model.step lacks the write put"],
    [{ model: { ...model, step: { got: run } } }, "did you mean get?"],
    [{ final: { read: run } }, "final.check must be a function"],
  ])("is refused: %#", (fields, message) => {
    const attempt = () => define({ name: "w", operations: ({ read }) => ({ get: read(get) }), ...fields });
    expect(attempt).toThrow(UsageError);
    expect(attempt).toThrow(message);
  });
});

describe("arguments", () => {
  const workload = defineWorkload({
    name: "w",
    operations: ({ read, write }) => ({
      put: write({
        args: {
          id: uniqueId,
          key: ["a", "b", "c"],
          n: (random) => random.between(1, 20),
          s: fc.string(),
          u: fc.uuid(),
          c: 7,
        },
        weight: 3,
        run,
      }),
      get: read({ run, invariant: () => true }),
    }),
  });
  const calls = (options = {}) =>
    simulate(create(workload, options).generator, { events: 400 }).filter(({ type }) => type === "invoke");

  it("come from their sources, by weight, and repeat", () => {
    const puts = calls().flatMap(({ f, value }) => (f === "put" ? [Object(value)] : []));
    const distinct = (field: string) => new Set(puts.map((args) => args[field])).size;
    expect(puts.length).toBeGreaterThan(130);
    expect(["id", "u", "key", "n", "c"].map(distinct)).toEqual([puts.length, puts.length, 3, 20, 1]);
    expect(distinct("s")).toBeGreaterThan(50);
    expect(calls()).toEqual(calls());
    expect(calls({ put: 0 }).every(({ f }) => f === "get")).toBe(true);
  });

  it("get simpler one at a time, except for what may be an identifier", () => {
    const value = { id: "id-99", key: "b", n: 17, s: "", u: "ffffffff-ffff-4fff-bfff-ffffffffffff", c: 7 };
    expect(workload.simpler?.({ f: "put", value }).map((each) => each.value)).toEqual([
      { ...value, key: "a" },
      { ...value, n: 1 },
      { ...value, n: 2 },
    ]);
  });
});

describe("an invariant", () => {
  const having = (invariant: unknown) =>
    define({ name: "w", operations: ({ read }) => ({ get: read({ run, invariant }) }) });
  const history = "0 invoke get\n0 ok get 3";

  it("holds, fails with a message, or was never checked", () => {
    expect(
      validityOf(
        having((n) => n === 3),
        history,
      ),
    ).toBe("valid");
    expect(
      validityOf(
        having(() => true),
        "0 invoke get\n0 fail get ! refused",
      ),
    ).toBe("unknown");
    expect(
      validityOf(
        having((n) => expect(n).toBe(4)),
        history,
      ),
    ).toBe("invalid");
    expect(verdictsOf(having({ even: (n) => n % 2 === 0 || "it is odd" }), history)).toMatchObject([
      {
        checker: "even",
        anomalies: [{ explanation: "get() of client 0 returned 3: it is odd.", witness: [0, 1] }],
      },
    ]);
  });

  it.each([
    [(n) => n.a.b, "given 3, threw TypeError"],
    [(n) => n.ok, "returned undefined"],
    [async () => false, "a check is synchronous"],
  ])("with a mistake is a usage error: %#", (invariant, message) => {
    expect(() => verdictsOf(having(invariant), history)).toThrow(UsageError);
    expect(() => verdictsOf(having(invariant), history)).toThrow(message);
  });
});

describe("the final check", () => {
  const workload = defineWorkload({
    name: "w",
    operations: ({ write }) => ({ add: write({ args: uniqueId, retries: 1, run }) }),
    final: {
      read: () => 0,
      check: (n, { add }) => n >= add.acknowledged.length && n <= add.possible.length,
      withinMs: 1_000,
    },
  });
  const adds = `0 invoke add "a"\n0 info add "a" ! reset\n1 invoke add "a"\n1 ok add
    1 invoke add "b"\n1 info add "b" ! reset\n2 invoke add "b"\n2 fail add "b" ! refused
    2 invoke add "c"\n2 fail add "c" ! refused\n`;
  const final = (time: string, n: number) => `${time} 3 invoke final\n${time} 3 ok final ${n}\n`;
  const kill = "nemesis invoke start-kill\nnemesis ok start-kill\n";
  const heal = '1s nemesis invoke heal-all\n2s nemesis ok heal-all {"recovered":1}\n';

  it.each([
    ["counts a retried write once", adds + final("1s", 3) + final("2s", 3), "invalid"],
    ["allows a write whose retry failed", adds + final("2s", 2), "valid"],
    ["demands an acknowledged write", adds + final("1s", 0) + final("2s", 0), "invalid"],
    ["goes by the last read", adds + final("1s", 0) + final("2s", 0) + final("3s", 1), "valid"],
    ["gives the system its time", adds + final("1s", 0) + final("1900ms", 0), "unknown"],
    ["waits while the state changes", adds + final("1s", -2) + final("5s", -1) + final("9s", 0), "unknown"],
    ["takes old states for no change", adds + final("1s", 0) + final("2s", 3) + final("3s", 0), "invalid"],
    ["counts from the recovery", adds + kill + final("500ms", 0) + heal + final("9s", 0), "unknown"],
    ["fails after the recovery", adds + kill + heal + final("2s", 0) + final("3s", 0), "invalid"],
    ["needs the faults to be healed", adds + kill + final("1s", 0) + final("9s", 0), "unknown"],
    ["needs a read after the last write", final("0s", 0) + adds, "unknown"],
    ["needs an acknowledged write", final("2s", 0), "unknown"],
  ])("%s", (_, history, validity) => expect(validityOf(workload, history)).toBe(validity));
});

describe("the witness of a wrong final state among many writes", () => {
  const ids = Array.from({ length: 9 }, (_, i) => `id-${i + 1}`);
  const outcomes = { "id-8": "info add ! reset", "id-9": "fail add ! refused" };
  const done = ids.slice(0, 7);

  it.each([
    ["has the write that is missing", done.toSpliced(2, 1), false, ["id-3"]],
    ["has the write that is there twice", [...done, "id-8", "id-2"], false, ["id-2"]],
    ["has the write that had failed", [...done, "id-9"], false, ["id-9"]],
    ["has the only write that is listed", { waiting: { "id-8": true } }, false, ["id-8"]],
    ["has the write that the check names", done.slice(1), "no mail for id-5.", ["id-5"]],
    ["has none if the state names none", { total: 3 }, "3 is too few", []],
  ])("%s", (_, state, result, expected) => {
    const workload = define({
      name: "w",
      operations: ({ write }) => ({ add: write({ args: { id: uniqueId }, run }) }),
      final: { read: run, check: () => result, withinMs: 1_000 },
    });
    const text = [
      ...ids.map((id, i) => `${i} invoke add {"id":"${id}","n":${i}}\n${i} ${outcomes[id] ?? "ok add"}`),
      ...["1s", "3s"].map((time) => `${time} 9 invoke final\n${time} 9 ok final ${JSON.stringify(state)}`),
    ].join("\n");
    const [{ witness }] = verdictsOf(workload, text)[0].anomalies;
    expect(ids.filter((_, i) => witness.includes(2 * i))).toEqual(expected);
  });
});

describe("a model", () => {
  const having = (step: object) =>
    define({
      name: "w",
      operations: ({ read, write }) => ({
        push: write({ args: { id: uniqueId }, retries: 1, run }),
        size: read({ run }),
      }),
      model: {
        key: "list",
        init: [],
        step: {
          push: (ids, { id }) => ({ state: [...ids, id] }),
          size: (ids) => ({ result: ids.length }),
          ...step,
        },
      },
    });
  const push = '{"list":"a","id":1}';
  const lost = `0 invoke push ${push}\n0 info push ${push} ! reset\n`;
  const retry = `1 invoke push ${push}\n1 ok push\n`;
  const size = (n: number, list = "a") => `2 invoke size {"list":"${list}"}\n2 ok size ${n}\n`;

  it.each([
    ["lets the first attempt take effect", lost + size(1) + retry + size(1), "valid"],
    ["lets the retry take effect", lost + size(0) + retry + size(1), "valid"],
    ["does not let both", lost + retry + size(2), "invalid"],
    ["demands one of them", lost + retry + size(0), "invalid"],
    ["keeps keys apart", retry + size(0, "b") + size(1), "valid"],
  ])("%s", (_, history, validity) => expect(validityOf(having({}), history)).toBe(validity));

  it("may change its state in place", () => {
    const inPlace = having({ push: (ids, { id }) => ids.push(id) && { result: null } });
    expect(validityOf(inPlace, retry + size(1))).toBe("valid");
  });

  it.each([
    [{ push: (ids) => ids }, "return { state }"],
    [{ push: () => ({ state: Number.NaN }) }, "has NaN"],
    [{ push: async () => expect(1).toBe(2) }, "a promise"],
    [{ size: () => ({ state: [] }) }, "size is a read"],
    [{ size: (ids) => ids.size() }, "model.step.size threw TypeError"],
  ])("with a mistake is a usage error: %#", (step, message) => {
    expect(() => verdictsOf(having(step), retry + size(1))).toThrow(message);
  });
});

describe("the workloads of a system", () => {
  const other = defineSystem({ ...accounts, name: "other", workloads: [{ ...deposits, name: "counter" }] });
  const shared = { ...deposits, name: "shared" };
  const project = projectOf({ systems: [accounts, other], workloads: [shared] }, "config");
  const names = (system: string) =>
    workloadsFor(systemOf({ system }, project), project).map(({ name }) => name);

  it("are its own, then the project's", () => {
    expect(names("accounts")).toEqual(["deposits", "none", "shared"]);
    expect(names("other")).toEqual(["counter", "none", "shared"]);
    expect(resolve({ system: "other" }, project)).toMatchObject({ workload: "counter", client: "own" });
    expect(() => workloadOf({ system: "other", workload: "deposits" }, project)).toThrow("is unknown");
  });

  it("are the project's only if they are named, for a built-in system", () => {
    expect(names("redis")).not.toContain("shared");
    expect(workloadOf({ system: "redis", workload: "shared" }, project)).toBe(shared);
  });
});

describe("a project's own workload for a client called jobs", () => {
  it("takes the place of the built-in one, and gets the client as it is", () => {
    const client = { enqueue: run };
    const system = defineSystem({ ...accounts, workloads: [], clients: { jobs: () => client } });
    const own = { name: "work", summary: "", client: "jobs", create: deposits.create };
    const project = projectOf({ systems: [system], workloads: [own] }, "config");
    expect(workloadsFor(system, project).map(({ name }) => name)).toEqual(["none", "work"]);
    expect(connectorOf(system, own)?.({} as never)).toBe(client);
  });
});

describe("polling", () => {
  /** The seconds at which the state is read, if it is `stateAt` a second and holds from 100 on. */
  const reads = (stateAt: (second: number) => number): number[] => {
    let generator = polling({ within: 30e9, stable: 1e9, holds: (state) => Number(state) >= 100 });
    const seconds: number[] = [];
    for (let time = 0; ;) {
      const context = { time, threads: [0], free: [0] } as never;
      const step = generator.next(context);
      if (step.kind === "done") return seconds;
      if (step.kind === "wait") time = step.until as number;
      else {
        seconds.push(time / 1e9);
        generator = step.rest.update(context, {
          type: "ok",
          f: "final",
          value: stateAt(time / 1e9),
        } as never);
      }
    }
  };

  it("ends when the state has held, has stopped changing, or never stops", () => {
    expect(reads(() => 100)).toEqual([0, 1]);
    expect(reads(() => 0)).toEqual([0, 0.25, 0.75, 2.25, 6.75, 20.25, 33]);
    expect(reads((second) => second).at(-1)).toBeGreaterThan(100);
    expect(reads((second) => -second).length).toBeLessThan(40);
  });
});

it("names the reads that neither the model nor another property examines", () => {
  const unexamined = (final?: object) => {
    const factory = define({
      name: "wallet",
      operations: ({ read, write }) => ({
        deposit: write({ run }),
        balance: read({ run }),
        limit: read({ run, invariant: () => true }),
        statement: read({ run }),
      }),
      model: { init: 0, step: { deposit: (sum) => ({ state: sum + 1 }), balance: (result) => ({ result }) } },
      ...(final && { final }),
    });
    const workload = create(factory);
    const context = { time: 0, threads: [0] } as never;
    workload.final?.update(context, { f: "final", type: "ok", value: 0, time: 0 } as never);
    return workload.omissions?.().notCompared?.map(({ what }) => what);
  };
  expect(unexamined()).toEqual(["the results of statement"]);
  expect(unexamined({ read: run, check: (state) => state === 0 })).toEqual(["the results of statement"]);
  expect(unexamined({ read: run, check: (sum, { deposit }) => sum >= deposit.acknowledged.length })).toEqual([
    "the results of statement",
  ]);
  expect(unexamined({ read: run, check: (_, { statement }) => statement.acknowledged.length > 0 })).toEqual(
    [],
  );
});
