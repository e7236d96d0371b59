import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { watchedMetric } from "../../../metrics/table.ts";
import { cellsOf, parseSuite } from "../suite.ts";
import { decide } from "./decision.ts";
import { requireMeasurable } from "./declared.ts";
import { counterparts, outlinesOf } from "./matching.ts";
import { omissionOf } from "./omission.ts";
import { drawnNight } from "./testing/drawn.ts";

const suiteOf = (matrices, fields = {}) => parseSuite({ name: "s", matrices, ...fields }, "test");

describe("a test of another version", () => {
  const five = { name: "five", base: { nodes: 5 } };
  const seven = { name: "seven", base: { nodes: 7 } };

  it.each([
    ["renamed", [five], [{ ...five, name: "big" }], { big: "five" }],
    ["edited", [five], [{ ...seven, name: "five" }], { five: "five" }],
    ["renamed and edited", [five], [seven], {}],
    ["copied and edited", [five], [seven, five], { five: "five" }],
    ["replaced by one with other faults", [five], [{ name: "x", base: { faults: ["pause"] } }], {}],
    [
      "given the name of its neighbour",
      [five, seven],
      [
        { ...five, name: "seven" },
        { ...seven, name: "five" },
      ],
      { five: "seven", seven: "five" },
    ],
    ["varied around a default", [{ name: "m" }], [{ name: "m", vary: { nodes: [7, 5, 3] } }], undefined],
  ])("is matched rightly if it was %s", (_, before, after, expected) => {
    const [tests, others] = [after, before].map((matrices) => outlinesOf(suiteOf(matrices)));
    const usual = tests.find(({ settings }) => Object.keys(settings).length === 0)?.id;
    const found = counterparts(tests, others);
    expect(Object.fromEntries(found)).toEqual(expected ?? { [usual]: "m" });
  });
});

it.each([
  [{ latency: 20 }, { hunt: true }, /latency.*not measured/],
  [{ failover: 20 }, { base: { faults: [] } }, /failover.*injects a fault/],
])("refuses the limit %j in the matrix %j", (maxSlowdown, matrix, message) => {
  const suite = suiteOf([{ name: "m", ...matrix }], { maxSlowdown });
  const cells = cellsOf(suite, () => {});
  expect(() => requireMeasurable(suite, cells)).toThrow(message);
});

describe("a limit of 20% on a test with two seeds", () => {
  const suite = suiteOf([{ name: "m", seeds: 2 }], { maxSlowdown: { failover: 20 } });

  /** A version of a store, whose failover takes 0.5 to 1.5 times `mean`. Versions with another `change` draw other times. */
  const store =
    (change, mean = 1, more = {}) =>
    (seed) => ({
      figures: { failover: mean * (0.5 + seededRandom(seed).fork(change).below(1000) / 1000) },
      ...more,
    });
  const some = (version) => (seed) => (seed % 3 === 1 ? version : store("a"))(seed);
  const seldom = (version) => (seed) => (seed % 200 === 3 ? version(seed) : { figures: {} });
  const night = (...given) => drawnNight(suite, ...given);

  it.each([
    [1, "held"],
    [1.05, "held"],
    [1.4, "broken"],
    [3, "broken"],
  ])(
    "ends, for a failover that takes %d times as long, as %s in 50 of 50 drawn changes",
    async (factor, result) => {
      for (let i = 0; i < 50; i++)
        expect(await night(store(`before ${i}`), store(`after ${i}`, factor))).toMatchObject({ result });
    },
  );

  it("says so if it holds only because the difference is tiny", async () => {
    const remark = async (mean) =>
      omissionOf("m", watchedMetric("failover"), await night(store("a", 2e-4), store("b", mean)))?.why;
    expect(await remark(4e-4)).toMatch(/more than the limit, but a difference under 1(\.0)? ms/);
    expect(await remark(2e-4)).toBeUndefined();
  });

  /** In two of five runs, the clients see only the beginning of the failover. */
  const blind =
    (version, seen = 0.2) =>
    (seed) =>
      seed % 5 > 2 ? { figures: { failover: seen }, lowerBounds: ["failover"] } : version(seed);

  it("is not broken by the lower bounds of the reference, but by its true values", async () => {
    expect(await night(blind(store("a")), store("b", 0.95))).toMatchObject({
      obstacle: "lower bound",
      side: "a",
    });
    const { result, before, isAtLeast } = await night(blind(store("a")), store("b", 2));
    expect({ result, before, isAtLeast }).toEqual({ result: "broken", before: expect.closeTo(1, 0.5) });
  });

  it("does not hold by lower bounds that dilute a slowdown, and calls their mean a lower bound", async () => {
    expect((await night(blind(store("a"), 2), blind(store("a", 1.35), 2))).result).not.toBe("held");
    expect(await night(store("a"), blind(store("b", 4)))).toMatchObject({
      result: "broken",
      isAtLeast: true,
    });
  });

  it("holds if the behaviour has not changed, once a rare slow run would have shown", async () => {
    expect(await night(store("a"), store("a"))).toMatchObject({
      result: "held",
      runs: { reference: 36, tonight: 36 },
    });
  });

  it("holds only with room to spare if the time ends after twelve seeds", async () => {
    expect(await night(store("a"), store("a"), {}, 20)).toMatchObject({ obstacle: "too few runs" });
    const lenient = { ...suite, maxSlowdown: { failover: 60 } };
    expect(await drawnNight(lenient, store("a"), store("a"), {}, 20)).toMatchObject({ result: "held" });
  });

  it("does not hold if the first slow run comes after the first round", async () => {
    const stalling = (seed) => store("a", seed > 30 && seed % 8 === 0 ? 20 : 1)(seed);
    expect(await night(store("a"), stalling)).toMatchObject({ result: "broken" });
  });

  it("has the same result whatever earlier nights have stored", async () => {
    let stored = {};
    for (const [i, factor] of [1.2, 1, 1.25, 1.15, 2].entries()) {
      const versions = [store("reference"), store(`change ${i}`, factor)];
      const [{ runs: _, stored: __, ...afresh }, cached] = [
        await night(...versions),
        await night(...versions, stored),
      ];
      expect(cached).toMatchObject(afresh);
      if (i > 0) expect(cached.runs.reference).toBe(0);
      stored = cached.stored;
    }
  });

  it.each([
    ["lower bounds tonight", store("a"), store("a", 1, { lowerBounds: ["failover"] }), "lower bound"],
    ["lower bounds before", store("a", 1, { lowerBounds: ["failover"] }), store("a", 3), "lower bound"],
    ["failovers that never end", store("a"), () => ({ figures: {} }), "not measured"],
    [
      "a few lower bounds tonight",
      store("a"),
      some(store("a", 1, { lowerBounds: ["failover"] })),
      "lower bound",
    ],
    ["some failovers that never end", store("a"), some(() => ({ figures: {} })), "not measured"],
    ["some runs without a verdict", store("a"), some(() => ({ status: "unknown" })), "not measured"],
    ["a metric that few runs measure", seldom(store("a")), seldom(store("b")), "not measured"],
    ["one very slow run", store("a"), (seed) => store("a", seed === 5 ? 100 : 1)(seed), "too few runs"],
  ])("does not hold with %s", async (_, reference, tonight, obstacle) => {
    expect(await night(reference, tonight)).toMatchObject({ result: "open", obstacle });
  });

  describe("with a file as the reference", () => {
    /** So large a share of the runs has no verdict. Each `change` makes other seeds inconclusive. */
    const flaky = (change, share) => (seed) =>
      seededRandom(seed).fork(`verdict ${change}`).below(100) < share
        ? { status: "unknown" }
        : store(change)(seed);
    const resultOf = (reference, tonight) => night(reference, tonight, {}, Infinity, true);

    it.each([0, 10])("does not hold if inconclusive runs have risen from %d% to 50%", async (share) => {
      expect(await resultOf(flaky("a", share), flaky("a", 50))).toMatchObject({
        result: "open",
        obstacle: "not measured",
      });
    });

    it.each([0, 10, 30])(
      "is not kept open by the %d% of inconclusive runs that both sides have",
      async (share) => {
        for (let i = 0; i < 20; i++) {
          const decision = await resultOf(flaky(`before ${i}`, share), flaky(`after ${i}`, share));
          expect(decision.obstacle).not.toBe("not measured");
        }
      },
    );
  });

  it("hands the first further run that fails on to the night", async () => {
    const lost = { status: "invalid", failures: [{ checker: "set", anomaly: "lost" }] };
    const { failures } = await night(store("a"), (seed) => (seed % 5 === 4 ? lost : store("a")(seed)));
    expect(failures).toMatchObject([{ seed: 4 }]);
  });
});

it.each([
  // The least and the most that the outage is in every third run of A and of B. All other runs measure the least.
  [[1], [3], "broken"],
  [[1], [3, 9], "broken"],
  [[1], [3, Infinity], "broken"],
  [[1, 1.5], [3], "broken"],
  [[1, Infinity], [3], "broken"],
  [[1, 9], [3], "open"],
  [[1], [1.01], "held"],
  [[1], [1.01, 1.5], "held"],
  [[1, Infinity], [1.01], "held"],
  [[1, 9], [1, 9], "held"],
  [[1], [1, 9], "open"],
  [[1, 9], [1.01, 9], "open"],
  [[1, Infinity], [1.01, Infinity], "open"],
])("a limit of 50% on an outage that goes from %j to %j s is %s", (a, b, result) => {
  const runsOf = ([least, most]: number[]) =>
    Array.from({ length: 60 }, (_, seed) => {
      const figures = { outage: least + seed / 1e3 };
      if (most === undefined || seed % 3 > 0) return { seed, figures };
      const upper = most < Infinity && { "most-outage": most };
      return { seed, figures: { ...figures, ...upper }, lowerBounds: ["outage"] };
    });
  const criteria = { margin: 10, limit: 50, rivals: 1, looksOnce: true, isFinal: true };
  const decision = decide(watchedMetric("outage"), { a: runsOf(a), b: runsOf(b) }, criteria, {
    a: "A",
    b: "B",
  });
  expect(decision.result).toBe(result);
  if (decision.result === "broken") expect(decision.isAtLeast === true).toBe(b.length > 1);
  if (decision.result === "open" && b[1] < Infinity) expect(decision.remedy).toContain("shorter `timeout`");
});
