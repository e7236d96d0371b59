import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { register } from "../models/register.ts";
import { asCalled, linearizable } from "./checker.ts";
import { listed } from "./object-history.ts";
import { quickOrder } from "./quick-order.ts";
import { subjects } from "./testdata/subjects.ts";
import { eventsOf, tinyHistory } from "./testdata/tiny-history.ts";
import { isLinearizable } from "./testing/exhaustive.ts";

const cases = subjects.map((subject) => {
  const drawn = Array.from({ length: 200 }, (_, i) => tinyHistory(subject, seededRandom(147).fork(i), 7));
  const { valid = [], invalid = [] } = Object.groupBy(drawn, (actions) =>
    isLinearizable(subject.model, actions) ? "valid" : "invalid",
  );
  return { model: subject.model, name: subject.model.name, valid, invalid };
});

it.each(cases.filter(({ model }) => !model.limitedStep))(
  "finds most orders of a $name, and none that does not exist",
  ({ model, valid, invalid }) => {
    const isFound = (actions): boolean => quickOrder(model, listed(model, actions)) !== undefined;
    expect(invalid.filter(isFound)).toEqual([]);
    expect(valid.filter(isFound).length).toBeGreaterThan(0.8 * valid.length);
  },
);

it.each(cases)("lets no bad $name hide among many good ones", ({ model, valid, invalid }) => {
  const validityOf = (objects): string => {
    const events = objects
      .flatMap((actions, key) =>
        eventsOf(actions).map((event) => ({ ...event, process: 100 * key + event.process, key: `k${key}` })),
      )
      .map((event, index) => ({ ...event, index }));
    return linearizable(model, asCalled).check(new History(events), new Budget(1_000_000)).validity;
  };
  const good = valid.slice(0, 40);
  expect([good.length, validityOf(good)]).toEqual([40, "valid"]);
  for (const bad of invalid.slice(0, 10)) expect(validityOf([...good, bad])).toBe("invalid");
});

it("replays its order, so a hint that misleads the search cannot make a pass", () => {
  let steps = 0;
  // This model lets the search take any first step, and then tells the truth.
  const model = {
    ...register(0),
    step: (state, call, output) => (steps++ === 0 ? state : register(0).step(state, call, output)),
  };
  const read = { input: { f: "read", value: null }, output: 1, invoked: 0, completed: 1, process: 0 };
  expect(quickOrder(model, listed(model, [read]))).toBeUndefined();
  expect(steps).toBe(2);
});
