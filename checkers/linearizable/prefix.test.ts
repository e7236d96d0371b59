import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { specifications } from "../catalogue/catalogue.ts";
import { kv } from "../models/kv.ts";
import { multiRegister } from "../models/multi-register.ts";
import { mutex, ownedMutex, reentrantMutex } from "../models/mutex.ts";
import { fifoQueue, unorderedQueue } from "../models/queue.ts";
import { set } from "../models/set.ts";
import { PENDING } from "./model.ts";
import { listed } from "./object-history.ts";
import { longestPrefix } from "./prefix.ts";
import { search } from "./search.ts";

function anomalyOf(model: string, text: string, init = null) {
  const checker = specifications
    .find(({ name }) => name === model)
    .checker({ nilIsUnknown: false, isNamed: true, init });
  const [anomaly] = checker.check(parseHistory(text), new Budget(10_000)).anomalies;
  return anomaly;
}

const prefixOf = (model: string, text: string, init = null) => anomalyOf(model, text, init).prefix;

/** One call after another, as "f input output". */
const inTurn = (...calls: string[]) =>
  calls
    .map((call) => call.split(" "))
    .map(([f, input, output]) => `0 invoke ${f} ${input}\n0 ok ${f} ${output}`)
    .join("\n");

it("ends with the last updates and their states, before the operation that fits no order", () => {
  const calls = [
    "write 1 1",
    "write 2 2",
    "read null 2",
    "write 3 3",
    "read null 3",
    "read null 1",
    "write 4 4",
  ];
  expect(prefixOf("register", inTurn(...calls))).toMatchObject({
    length: 5,
    before: "1",
    last: [
      { event: 2, state: "2" },
      { event: 6, state: "3" },
      { event: 8, state: "3" },
    ],
    next: [{ event: 10 }],
    open: 0,
  });
});

it("goes on with running operations that fit, and names those that do not", () => {
  const history = `
    0 invoke write 1
    0 ok     write 1
    1 invoke write 2
    2 invoke read null
    0 invoke read null
    0 ok     read 9
    1 ok     write 2
    2 ok     read 8`;
  expect(prefixOf("register", history)).toMatchObject({
    length: 2,
    last: [{ event: 0 }, { event: 2, state: "2" }],
    next: [{ event: 4 }, { event: 3 }],
    open: 1,
  });
});

it.each([
  ["fifo-queue", ["enqueue 1 1", 'enqueue "a" "a"', 'dequeue null "a"'], "[1, a]"],
  ["stack", ["push 1 1", "push 2 2", "pop null 1"], "[1, 2]"],
  ["mutex", ["acquire null null", "acquire null null"], "held"],
])("shows the state of a %s", (model, calls, state) => {
  expect(prefixOf(model, inTurn(...calls)).last.at(-1).state).toBe(state);
});

it("takes initial values for a state, not for operations", () => {
  expect(prefixOf("stack", inTurn("push 2 2", "pop null 1"), [1])).toMatchObject({
    before: "[1]",
    last: [{ event: 0, state: "[1, 2]" }],
    next: [{ event: 2 }],
  });
});

it("ends where a lock is first acquired twice, although its witness goes on", () => {
  const history = `
    0 invoke acquire
    0 ok     acquire
    1 invoke acquire
    2 invoke acquire
    1 ok     acquire
    2 ok     acquire`;
  expect(anomalyOf("mutex", history)).toMatchObject({
    prefix: { length: 1, last: [{ event: 0, state: "held" }], next: [{ event: 2 }, { event: 3 }] },
    facts: { culprit: 2, process: 1, state: "held" },
  });
});

it("ends at the first dequeue that is out of order", () => {
  const calls = ["enqueue 1 1", "enqueue 2 2", "dequeue null 2", "dequeue null 1"];
  expect(anomalyOf("fifo-queue", inTurn(...calls))).toMatchObject({
    prefix: { length: 2, next: [{ event: 4 }] },
    facts: { culprit: 4, state: "[1, 2]" },
  });
});

it("names events of the history as it was given, whatever the initial values", () => {
  const { facts } = anomalyOf("stack", inTurn("push 2 2", "pop null 1"), [1]);
  expect(facts.culprit).toBe(2);
});

const pick = <T>(random: Random, ...items: T[]): T => random.pick(items);
const small = (random: Random) => pick(random, 1, 2, 3, 4);
const lockCall = (random: Random, process: number) => [
  { f: pick(random, "acquire", "release"), value: process },
  null,
];
const queueCall = (random: Random, _: number, n: number) =>
  random.chance(0.5)
    ? [{ f: "enqueue", value: n }, null]
    : [{ f: "dequeue", value: null }, pick(random, null, 0, 1, 2, 3)];

it.each([
  ["mutex", mutex, lockCall],
  ["owned mutex", ownedMutex, lockCall],
  ["reentrant mutex", reentrantMutex(), lockCall],
  ["queue", fifoQueue, queueCall],
  ["bag", unorderedQueue, queueCall],
  ["set", set, (random) => [{ f: pick(random, "add", "remove", "contains"), value: 1 }, random.chance(0.5)]],
  [
    "kv",
    kv,
    (random, _, n) =>
      random.chance(0.5)
        ? [{ f: pick(random, "put", "append"), value: `${n}` }, null]
        : [{ f: "get", value: null }, pick(random, "", "0", "1", "01", "12")],
  ],
  [
    "multi-register",
    multiRegister(),
    (random) => {
      const step = () => [pick(random, "r", "w", "w"), "x", small(random)];
      const value = random.chance(0.9) ? [step()] : [step(), step()];
      return [{ f: "txn", value }, value];
    },
  ],
  [
    "model with nothing optional",
    {
      name: "last",
      summary: "",
      init: 0,
      key: (n) => n,
      step: (n, add, sum) => (sum === undefined || sum === n + add ? n + add : undefined),
    },
    (random, _, n) => [1, n + pick(random, 0, 1, 1, 1)],
  ],
])("of a %s ends at the first completion that no order gets past", (_, model, draw) => {
  let violations = 0;
  for (let seed = 0; seed < 60; seed++) {
    const random = seededRandom(seed);
    const actions = [];
    const running = new Map();
    for (let event = 0; event < 14; event++) {
      const process = pick(random, 0, 1, 2);
      if (running.delete(process)) actions.findLast((each) => each.process === process).completed = event;
      else {
        const [input, output] = draw(random, process, actions.length);
        running.set(process, actions.push({ input, output, invoked: event, completed: PENDING, process }));
      }
    }
    for (const action of actions) if (action.completed === PENDING) action.output = undefined;
    const failsBy = (end: number) =>
      search(
        model,
        actions
          .filter(({ invoked }) => invoked < end)
          .map((each) => (each.completed > end ? { ...each, completed: PENDING } : each)),
        new Budget(1e6),
      ).kind === "violation";
    const failing = actions
      .filter(({ completed }) => completed !== PENDING && failsBy(completed))
      .sort((a, b) => a.completed - b.completed);
    if (failing.length === 0) continue;
    violations++;
    const prefix = longestPrefix(model, listed(model, actions), failing.at(-1));
    expect(prefix?.next[0].event, `seed ${seed}`).toBe(failing[0].invoked);
  }
  expect(violations).toBeGreaterThan(10);
});
