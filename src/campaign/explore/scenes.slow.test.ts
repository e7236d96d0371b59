/** The search for scenes, on services that are plain functions. */
import { expect, it } from "vitest";
import type { Case, Course, Step } from "../../../core/plan/case.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { uniqueId } from "../../../workloads/defined/arguments.ts";
import { defineWorkload } from "../../../workloads/defined/define.ts";
import { Cases, type Pending } from "./cases.ts";
import { notTriedBy } from "./omissions.ts";
import { sampled, stepOf } from "./operations.ts";
import { profileOf } from "./profile.ts";

/** It gets the state, a function that makes a call, and its arguments. If it throws, it refuses. */
type Handler = (
  state: Record<string, number>,
  call: (name: string, text?: string) => void,
  args: never,
) => unknown;

function courseOf(given: Case, handlers: Record<string, Handler>): Course {
  const state = { n: 0 };
  const calls = [];
  let time = 0;
  const perform = ({ f, value }: Step) => {
    const invocation = { f, value, node: "api-1", time: ++time };
    const call = (operation: string, text?: unknown) => {
      const common = { from: "api-1", to: "db-1", protocol: "postgres", operation, exchange: ++time };
      for (const turn of ["request", "reply"])
        calls.push({
          ...common,
          turn,
          time,
          text: typeof text === "string" ? text : "1",
          errors: [],
          nth: 1,
        });
    };
    try {
      const result = handlers[f](state, call, value) ?? null;
      return [{ invocation, completion: { ...invocation, type: "ok", value: result, time: ++time } }];
    } catch {
      return [
        { invocation, completion: { ...invocation, type: "fail", error: "POST /: 409", time: ++time } },
      ];
    }
  };
  const before = given.before.map(perform);
  calls.length = 0;
  const during = given.during.map(perform);
  const settled = ++time;
  return { before, during, settled, after: given.after.map(perform), reads: [], calls };
}

function explored(handlers: Record<string, Handler>, args: object = {}) {
  const workload = defineWorkload({
    name: "w",
    operations: ({ write }) =>
      Object.fromEntries(Object.keys(handlers).map((f) => [f, write({ args: args[f], run: () => null })])),
  }).create({ nodes: ["n1"], concurrency: 1, timeout: 1e9, random: seededRandom(0), options: {} });
  const operations = workload.operations().map((each) => sampled(each, 0));
  const open: Pending[] = [];
  const cases = new Cases(
    { operations, reads: [], idle: {}, polls: [], entry: "api", replicas: 1 },
    { compares: true, allows: () => true, add: (pending) => open.push(pending) },
  );
  const events: Case[] = [];
  let runs = 0;
  for (; open.length > 0; open.sort((a, b) => a.rank - b.rank)) {
    const { event, build, learn, isNeeded } = open.shift();
    if (event !== undefined) events.push(build());
    else if (isNeeded?.() !== false && ++runs) learn(profileOf(courseOf(build(), handlers), {}));
  }
  return {
    runs,
    events,
    scenes: [...cases.scenes.values()].flat().map(({ choice }) => stepOf(choice, 0).value),
    /** The shortest prefix after which this call gets a fault. */
    prefixOf: (call: string) =>
      events
        .filter(({ faults }) => faults[0].operation === call)
        .map(({ before }) => before.map(({ f }) => f))
        .sort((a, b) => a.length - b.length)[0],
    notTried: notTriedBy({ subjects: [{ cases }] }).map(({ what }) => what),
  };
}

function refuse(): never {
  throw new Error("refused");
}

const METHODS = Array.from({ length: 40 }, (_, i) => `method ${i}`);

it("gives cases to the one listed value with other calls, in any order, for one run each", () => {
  const pay: Handler = (_, call, { card: { method } }) =>
    call(method === "method 17" ? "update b" : "update a");
  const [one, other] = [METHODS, seededRandom(1).shuffle(METHODS)].map((method) =>
    explored({ pay }, { pay: { card: { method } } }),
  );
  expect(one.prefixOf("update b")).toEqual([]);
  expect([one.runs, one.scenes.length]).toEqual([41, 3]);
  expect(other.events).toEqual(one.events);
});

const change: Handler = (state, call, { action }) => {
  call("GET n");
  state.n = action === "method 37" ? state.n + 1 : 5;
  call("SET n", `SET n ${state.n}`);
};

it("gives cases to the one value whose repetitions write ever new values", () => {
  const { scenes } = explored({ change }, { change: { action: METHODS } });
  expect(scenes.map(({ action }) => action)).toEqual(["method 0", "method 39", "method 37"]);
});

it("races a value that behaves like another with itself, and names it", () => {
  const { events, notTried } = explored({ change }, { change: { action: ["a", "b", "c"] } });
  const withB = events.filter(({ during }) => during[0].value.action === "b");
  expect(withB).toMatchObject([
    { during: [{}, { value: { action: "b" } }], faults: [{ action: "late-reply", operation: "GET n" }] },
  ]);
  expect(notTried.filter((what) => what.includes("change.action"))).toEqual([
    'faults and most races with change.action = "b"',
  ]);
});

it.each([15, 100, 120])("races for the last of %i places, and uses no unique argument twice", (places) => {
  const join: Handler = (state, call) => {
    call("select count");
    if (state.n >= places) refuse();
    state.n++;
    call("insert seat");
  };
  const { events } = explored({ join }, { join: { who: uniqueId, meal: ["fish", "rice"] } });
  expect(events.some(({ before, during }) => before.length === places - 1 && during.length === 2)).toBe(true);
  for (const { before, during, after } of events) {
    const names = [...before, ...during, ...after].map(({ value }) => value.who);
    expect(new Set(names).size).toBe(names.length);
  }
});

it("names the number of repetitions beyond which it misses a limit", () => {
  const { prefixOf, notTried } = explored({
    join: (state, call) => call(++state.n > 121 ? "insert waiting" : "insert seat"),
  });
  expect(prefixOf("insert waiting")).toBeUndefined();
  expect(notTried.join()).toContain("over 12 repetitions of a write (120 alone");
});

it("notices a value that only changes the order of calls", () => {
  const pay: Handler = (_, call, { n }) =>
    ["begin", ...(n === 3 ? ["commit", "update"] : ["update", "commit"])].map(call);
  expect(explored({ pay }, { pay: { n: [1, 2, 3, 4, 5] } }).scenes).toContainEqual({ n: 3 });
});

it("varies the others beside a value that takes a new way, and names what it leaves out", () => {
  const pay: Handler = (_, call, { amount, method }) =>
    amount === 0 ? refuse() : call(method === "method 17" ? "update b" : "update a");
  const args = { amount: [0, 5], method: METHODS, tip: (random) => random.below(100) };
  const { prefixOf, notTried } = explored({ pay }, { pay: args });
  expect(prefixOf("update b")).toEqual([]);
  expect(notTried).toContain("other values of pay.tip");
  expect(notTried).toContain("other combinations of the arguments of pay");
});

it("reaches the request that takes another way, and the one before it", () => {
  const { events, prefixOf } = explored({
    stamp: (state, call) => call(++state.n % 5 === 0 ? "insert bonus" : "update stamps"),
  });
  expect(prefixOf("insert bonus")).toHaveLength(4);
  expect(events.some(({ before, during }) => before.length === 3 && during.length === 2)).toBe(true);
});

it("follows a state machine of six operations", () => {
  const names = ["a", "b", "c", "d", "e", "f"];
  const step =
    (i: number): Handler =>
    (state, call) => {
      call("select state");
      if (state.n !== i) refuse();
      call(`update ${state.n++}`);
    };
  const { prefixOf } = explored(Object.fromEntries(names.map((f, i) => [f, step(i)]).reverse()));
  expect(prefixOf("update 5")).toEqual(names.slice(0, 5));
});

it("follows a state machine whose steps are the values of one operation", () => {
  const to = ["paid", "packed", "shipped", "delivered", "closed"];
  const move: Handler = (state, call, args: { to: string }) =>
    args.to === to[state.n] ? call(++state.n === 5 ? "insert archive" : "update state") : refuse();
  expect(explored({ move }, { move: { to } }).prefixOf("insert archive")).toHaveLength(4);
});

it("finds how often one write must come before another takes a new way", () => {
  const { prefixOf } = explored({
    login: (state, call) => call(state.n >= 7 ? "insert alarm" : "insert session"),
    guess(state, call) {
      call("update failures");
      state.n++;
      refuse();
    },
  });
  expect(prefixOf("insert alarm")).toEqual(Array(7).fill("guess"));
});

it("gives an operation the two writes that it needs, of which neither changes the other", () => {
  const approve =
    (bit: number): Handler =>
    (state, call) => {
      call("update approvals");
      state.n |= bit;
    };
  const publish: Handler = (state, call) => (state.n === 3 ? call("insert page") : refuse());
  expect(explored({ one: approve(1), two: approve(2), publish }).prefixOf("insert page")).toHaveLength(2);
});

it("does not follow a counter or a text that merely grows", () => {
  const add: Handler = (state, call) => {
    call("update n");
    return { n: ++state.n, bar: "x".repeat(state.n) };
  };
  expect(explored({ add })).toMatchObject({ runs: 2, scenes: [null] });
});

it("names its bound if the calls never stop changing", () => {
  const add: Handler = (state, call) => call(`insert into t${state.n++}`);
  const { notTried, runs } = explored({ add, more: add });
  expect(notTried).toContain("more code paths of add");
  expect(runs).toBeLessThan(200);
});

it("holds and pauses calls whatever their first word", () => {
  const { events } = explored({ pay: (_, call) => ["begin", "select pay()", "commit"].map(call) });
  const tried = events.map(
    ({ faults: [{ action, operation }], during }) => `${action} ${operation} ${during.length}`,
  );
  expect(tried).toEqual(expect.arrayContaining(["late-reply begin 2", "late-request select pay() 1"]));
});

it("runs the races that can differ before those that are serializable, and leaves none out", () => {
  const { events } = explored({
    add(_, call) {
      for (const each of ["select from users", "select from items", "update items"]) call(each);
    },
    clear: (_, call) => call("delete from items"),
  });
  const races = events
    .filter(
      ({ during, faults }) =>
        during.length === 2 && during[0].f !== during[1].f && faults[0].action !== "pause",
    )
    .filter(({ before }) => before.length === 0)
    .map(({ faults: [{ action, operation }] }) => `${action} ${operation}`);
  expect(races[0]).toBe("late-reply select from items");
  expect(races.toSorted()).toEqual([
    "late-reply delete from items",
    "late-reply select from items",
    "late-reply select from users",
    "late-reply update items",
    "late-request delete from items",
    "late-request select from users",
  ]);
});
