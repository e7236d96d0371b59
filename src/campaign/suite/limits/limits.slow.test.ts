import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { cellsOf, parseSuite } from "../suite.ts";
import { requireMeasurable } from "./declared.ts";
import { counterparts, outlinesOf } from "./matching.ts";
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

  it("holds if the difference is below one interval of the probes", async () => {
    expect(await night(store("a", 0.02), store("b", 0.05))).toMatchObject({ result: "held" });
  });

  /** In two of five runs, the clients see only the beginning of the failover. */
  const blind =
    (version, seen = 0.2) =>
    (seed) =>
      seed % 5 > 2 ? { figures: { failover: seen }, lowerBounds: ["failover"] } : version(seed);

  it("is not broken by the lower bounds of the reference", async () => {
    expect(await night(blind(store("a")), store("b", 1.1))).toMatchObject({ obstacle: "lower bound" });
  });

  it("does not hold by lower bounds that dilute a slowdown, and calls their mean a lower bound", async () => {
    expect((await night(blind(store("a"), 2), blind(store("a", 1.35), 2))).result).not.toBe("held");
    expect(await night(store("a"), blind(store("b", 4)))).toMatchObject({
      result: "broken",
      slowdown: { isAtLeast: true },
    });
  });

  it("holds if the behaviour has not changed, once a rare slow run would have shown", async () => {
    expect(await night(store("a"), store("a"))).toMatchObject({
      result: "held",
      runs: { reference: 40, tonight: 40 },
    });
  });

  it("holds only with room to spare if the time ends after ten seeds", async () => {
    expect(await night(store("a"), store("a"), { seconds: 20 })).toMatchObject({ obstacle: "too few runs" });
    const lenient = { ...suite, maxSlowdown: { failover: 60 } };
    expect(await drawnNight(lenient, store("a"), store("a"), { seconds: 20 })).toMatchObject({
      result: "held",
    });
  });

  it("does not hold if the first slow run comes after the first round", async () => {
    const stalling = (seed) => store("a", seed > 30 && seed % 8 === 0 ? 20 : 1)(seed);
    expect(await night(store("a"), stalling)).toMatchObject({ result: "broken" });
  });

  it.each([
    ["lower bounds tonight", store("a"), store("a", 1, { lowerBounds: ["failover"] }), "lower bound"],
    ["lower bounds before", store("a", 1, { lowerBounds: ["failover"] }), store("a", 3), "lower bound"],
    ["a failover that is no longer measured", store("a"), () => ({ figures: {} }), "not measured"],
    [
      "a few lower bounds tonight",
      store("a"),
      some(store("a", 1, { lowerBounds: ["failover"] })),
      "lower bound",
    ],
    ["a metric that few runs measure", seldom(store("a")), seldom(store("b")), "too few runs"],
    ["one very slow run", store("a"), (seed) => store("a", seed === 5 ? 100 : 1)(seed), "too few runs"],
  ])("does not hold with %s", async (_, reference, tonight, obstacle) => {
    expect(await night(reference, tonight)).toMatchObject({ result: "not checked", obstacle });
  });

  it("names the measuring runs that have not passed", async () => {
    const { omissions } = await night(
      store("a"),
      some(() => ({ status: "unknown" })),
    );
    expect(omissions).toMatchObject([
      { what: expect.stringMatching(/^the speed of 27 of 80 measuring runs/) },
    ]);
  });

  it("gets no more seeds than a file of figures has", async () => {
    expect(await night(store("a"), store("b", 1.18), { recorded: 40 })).toMatchObject({
      result: "not checked",
      runs: { reference: 40, tonight: 40 },
    });
    expect(await night(store("a"), store("b", 2), { recorded: 40 })).toMatchObject({ result: "broken" });
  });

  it("hands the first further run that fails on to the night", async () => {
    const lost = { status: "invalid", failures: [{ checker: "set", anomaly: "lost" }] };
    const { failures } = await night(store("a"), (seed) => (seed % 5 === 4 ? lost : store("a")(seed)));
    expect(failures).toMatchObject([{ seed: 4 }]);
  });
});
