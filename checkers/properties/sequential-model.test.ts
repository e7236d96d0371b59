import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { otherOrders } from "./key-order.ts";
import { modelChecker } from "./sequential-model.ts";

function validity(init, step, history: string, budget = 100_000) {
  const functions = { all: Object.keys(step), writes: ["put", "take"], retried: [] };
  const checker = modelChecker({ where: "model", init, key: undefined, step }, functions);
  return checker.check(parseHistory(history), new Budget(budget)).validity;
}

const put = (state, id) => ({ state: { ...state, [id]: true } });
const take = (state) => {
  const [id] = Object.keys(state);
  delete state[id];
  return { result: id };
};
const call = (f: string, input: string, output = "null") => `0 invoke ${f} ${input}\n0 ok ${f} ${output}\n`;
const inTurn = (...ids: string[]) => ids.map((id) => call("put", `"${id}"`)).join("");
const atOnce = (...ids: string[]) =>
  ["invoke", "ok"].flatMap((type) => ids.map((id, i) => `${i} ${type} put "${id}"\n`)).join("");
const taken = (...ids: string[]) => ids.map((id) => call("take", "null", `"${id}"`)).join("");

it.each([
  ["a step that gives the result", take],
  ["a step that sees the result", (state, _, id) => (take(state).result === id ? { state } : [])],
])("keeps the order of an object's keys for %s", (_, take) => {
  const of = (history: string) => validity({}, { put, take }, history);
  expect(of(inTurn("b", "a") + taken("b", "a"))).toBe("valid");
  expect(of(inTurn("b", "a") + taken("a", "b"))).toBe("invalid");
  for (const order of ["abc", "acb", "bac", "bca", "cab", "cba"])
    expect(of(atOnce("a", "b", "c") + inTurn("d") + taken(...order, "d"))).toBe("valid");
  expect(of(atOnce("a", "b", "c") + inTurn("d") + taken("d"))).toBe("invalid");
});

it("does not take a state for an earlier one with the same keys", () => {
  const before = inTurn("a", "b") + taken("a", "b") + inTurn("b", "a");
  expect(validity({}, { put, take }, before + taken("b"))).toBe("valid");
  expect(validity({}, { put, take }, before + taken("a"))).toBe("invalid");
});

it("keeps an order of keys on which a step depends in the same way as on its reverse", () => {
  const middle = (state) => ({ result: Object.keys(state)[1] });
  for (const id of "abcd")
    expect(validity({}, { put, middle }, atOnce("a", "b", "c") + call("middle", "null", `"${id}"`))).toBe(
      id === "d" ? "invalid" : "valid",
    );
});

it.each(["ab", "abc", "abcde"])("probes a step with another key in each place of %s", (keys) => {
  const orders = otherOrders(JSON.stringify(Object.fromEntries([...keys].map((key) => [key, true]))));
  for (const [i, key] of [...keys].entries())
    expect(orders.some((each) => Object.keys(each)[i] !== key)).toBe(true);
});

it("does not search all orders of keys if no step depends on them", () => {
  const size = (state) => ({ result: Object.keys(state).length });
  const puts = Array.from({ length: 12 }, (_, i) => atOnce(`a${i}`, `b${i}`)).join("");
  expect(validity({}, { put, size }, puts + call("size", "null", "23"), 1_000)).toBe("invalid");
});

it("refuses a read that reorders the keys only if a step depends on their order", () => {
  const get = ({ a, ...rest }) => ({ state: { ...rest, a }, result: a });
  const history = inTurn("a", "b") + call("get", "null", "true");
  expect(validity({ a: false }, { put, get }, history)).toBe("valid");
  expect(() => validity({ a: false }, { put, get, take }, history + taken("a"))).toThrow("get is a read");
});

it("blames a state that has lost its methods, and not the step that calls one", () => {
  class Queue {
    items = [];
    shift() {}
  }
  const step = { take: (queue) => ({ result: queue.shift() }) };
  expect(() => validity(new Queue(), step, taken("a"))).toThrow("model.init has methods");
  expect(() => validity(new Map(), step, taken("a"))).toThrow("model.step.take threw");
});
