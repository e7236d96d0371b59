import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { METHODS } from "../../metrics/methods.ts";
import { pValueOf, ranking } from "../../metrics/statistics/rank-sum.ts";
import { WATCHED } from "../../metrics/table.ts";
import { plain } from "../output/terminal.ts";
import { digestOfSettings } from "./readings.ts";
import { baselinesAfter, type MeasuredNight, trendOf } from "./trend.ts";
import { comparisonNotes, slowdownTally } from "./trend-words.ts";

/** Cells like the starter's: their seeds, and the deviation of the logarithm of a run's failover time. */
const CELLS = { leaders: [3, 0.11], crashes: [2, 0.3], watch: [2, 0.25] };

/** Thirty nights, each with a commit of its own. `factor` says how slow failover is on a night. */
function history(seed: number, factor = (_night: number) => 1, more = (_night: number) => ({})) {
  const random = seededRandom(seed);
  const normal = () => Array.from({ length: 12 }, () => random.below(1e6) / 1e6).reduce((a, b) => a + b) - 6;
  return Array.from({ length: 30 }, (_, night): MeasuredNight => {
    const cells = Object.entries(CELLS).map(([id, [seeds, noise]]) => {
      const runs = (typical: number, deviation: number) =>
        Array.from({ length: seeds }, (_, i) => [10 * night + i, typical * Math.exp(deviation * normal())]);
      const figures = { failover: runs(1.3 * factor(night), noise), "latency-p99": runs(900, 0.8) };
      return { id, settings: id, isReal: false, figures, ...more(night) };
    });
    return {
      started: `${100 + night}`,
      methods: METHODS,
      commit: { hash: `c${night}`, isDirty: false },
      cells,
    };
  });
}

/** The trend of each night, with the baselines that the nights hand on. */
function trendsOf(nights: readonly MeasuredNight[], limits = {}) {
  let baselines = [];
  return nights.map((_, i) => {
    const recent = nights.slice(0, i + 1).slice(-30);
    baselines = baselinesAfter(recent, baselines);
    return trendOf(recent, limits, baselines);
  });
}

const from =
  (first: number, end = 30) =>
  (night: number) =>
    first <= night && night < end ? 1.3 : 1;
const named = (nights: readonly MeasuredNight[]) => [
  ...new Set(
    trendOf(nights).slowdowns.map(
      ({ figure, between }) => `${figure} ${between.map(({ commit }) => commit.hash)}`,
    ),
  ),
];

describe("thirty nights", () => {
  it("name the commit that made failover 30% slower, also on later nights", () => {
    const nights = history(1, from(18));
    for (const count of [23, 26, 30]) expect(named(nights.slice(0, count))).toEqual(["failover c17,c18"]);
    const [{ before, after, exceeds }] = trendOf(nights).slowdowns;
    expect([after / before, exceeds]).toEqual([expect.closeTo(1.3, 0.7), undefined]);
  });

  it("count a limit as checked on lower bounds only if these prove a slowdown", () => {
    const cutOff = (nights) =>
      nights.map((night) => ({
        ...night,
        cells: night.cells.map((cell) => ({
          ...cell,
          lowerBounds: { failover: cell.figures.failover.map(([seed]) => seed) },
        })),
      }));
    const unchecked = (nights, failover) => trendOf(nights, { failover }).unchecked;
    expect([unchecked(history(1), 15), unchecked(cutOff(history(1)), 15)]).toEqual([[], ["failover"]]);
    const slower = cutOff(history(1, from(18)));
    expect([unchecked(slower, 15), unchecked(slower, 60)]).toEqual([[], ["failover"]]);
  });

  it("without a slowdown raise at most one alarm in ten histories", () => {
    const alarms = Array.from({ length: 10 }, (_, seed) => history(seed)).filter((nights) =>
      trendsOf(nights).some(({ slowdowns }) => slowdowns.length > 0),
    );
    expect(alarms.length).toBeLessThanOrEqual(1);
  });

  it("fail only for a slowdown beyond the limit, and not on a night that is fast again", () => {
    const exceeded = (nights, failover) => trendOf(nights, { failover }).slowdowns[0].exceeds;
    expect([15, 60].map((limit) => exceeded(history(1, from(18)), limit))).toEqual([15, undefined]);
    const fixed = history(1, (night) => (night === 29 ? 0.9 : from(18)(night)));
    expect(trendOf(fixed, { failover: 15 }).slowdowns.filter(({ exceeds }) => exceeds)).toEqual([]);
    expect(trendOf(fixed, { failover: 15 }).slowdowns[0]).toMatchObject({ mayBeOver: true });
  });

  it("say nothing of a slowdown that has been fixed, or of a speedup", () => {
    expect(named(history(1, from(8, 20)))).toEqual([]);
    expect(named(history(1, from(0, 15)))).toEqual([]);
  });

  it("compare only nights with tonight's settings", () => {
    const nights = history(1, from(18), (night) => ({ settings: night < 18 ? "usual" : "five nodes" }));
    expect(trendOf(nights)).toMatchObject({ nights: 11, slowdowns: [] });
    expect(digestOfSettings({ nodes: 3, rate: 5 }, "s", "p")).toBe(
      digestOfSettings({ rate: 5, nodes: 3 }, "s", "p"),
    );
    expect(digestOfSettings({ nodes: 3 }, "s", "p")).not.toBe(digestOfSettings({ nodes: 5 }, "s", "p"));
  });

  it("take a seed that every night repeats for one run, and say that a limit was not checked", () => {
    const repeated = history(1, undefined, (night) => ({
      figures: { failover: [0, 1, 2].map((seed) => [seed, (1 + seed / 10) * from(15)(night)]) },
    }));
    const trend = trendOf(repeated, { failover: 20 });
    expect(trend).toMatchObject({ slowdowns: [], compared: [], unchecked: ["failover"] });
    expect(trend.uncompared[0].why).toBe("same seeds");
  });

  it("find a slowdown between two nights of one commit", () => {
    const nights = history(1, from(18)).map((night) => ({ ...night, commit: { hash: "c", isDirty: false } }));
    expect(trendOf(nights, { failover: 15 }).slowdowns[0]).toMatchObject({
      between: [{ started: "117" }, { started: "118" }],
      exceeds: 15,
    });
  });

  it("of release 0.7 count for the latency, but not for the failover time", () => {
    const nights = history(1, (night) => (night < 29 ? 1 : 9)).map((night, i) => ({
      ...night,
      methods: i < 29 ? undefined : METHODS,
      cells: night.cells.map(({ figures, ...cell }) => ({
        ...cell,
        figures: { failover: figures.failover, latency: figures["latency-p99"] },
      })),
    }));
    expect(trendsOf(nights).at(-1)).toMatchObject({
      slowdowns: [],
      compared: { 0: { figure: "latency" } },
      uncompared: { 0: { figure: "failover", why: "other method" } },
    });
  });

  it("of real clusters take one slow night for a busy machine, however many runs it has", () => {
    const readings = (night) =>
      Array.from({ length: 20 }, (_, i) => [100 * night + i, (night === 29 ? 20 : 10) + i / 9]);
    const nights = (isReal) =>
      history(1, undefined, (night) => ({ isReal, figures: { latency: readings(night) } }));
    expect([true, false].map((isReal) => named(nights(isReal)))).toEqual([[], ["latency c28,c29"]]);
  });
});

describe("a few nights", () => {
  /** Each night is its commit and its latency. */
  const nightsOf = (seeds: number, ...all: [string, number][]) =>
    all.map(([name, typical], night) => {
      const latency = Array.from({ length: seeds }, (_, i) => [100 * night + i, typical + i / 10]);
      return {
        started: `${100 + night}`,
        methods: METHODS,
        commit: { hash: name[0], isDirty: name.endsWith("-dirty") },
        cells: [{ id: "calm", settings: "", isReal: false, figures: { latency, outage: [] } }],
      };
    });

  it("announce no increase that chance explains, and say truly when they can tell", () => {
    const nights = nightsOf(2, ["a", 10], ["b", 10], ["c", 10], ...[..."defghijk"].map((name) => [name, 80]));
    const trendAfter = (count: number) => trendOf(nights.slice(0, count), { latency: 20 });
    expect(slowdownTally(trendAfter(4))).toBe("the limit on median latency could not be checked");
    const [{ moreNights }] = trendAfter(4).uncompared;
    expect(comparisonNotes(trendAfter(4)).map(plain).join()).toMatch(
      new RegExp(`^Not checked for slowdowns yet.*about ${moreNights} more nightly runs`),
    );
    expect([3, 4].map((count) => trendAfter(count + moreNights).slowdowns.length)).toEqual([0, 1]);
  });

  const failing = (...latencies: number[]) =>
    trendsOf(nightsOf(10, ...latencies.map((each) => ["a", each])), { latency: 20 }).flatMap(
      ({ slowdowns }, night) => (slowdowns.some(({ exceeds }) => exceeds) ? night : []),
    );

  it("add up a creep that stays within the limit over any thirty nights", () => {
    expect(failing(...Array.from({ length: 44 }, (_, night) => 1_000 + 5 * night))).toEqual([41, 42, 43]);
  });

  it("take a speedup for the new baseline, but not a partial fix", () => {
    expect(failing(100, 50, 58, 67)).toEqual([3]);
    expect(failing(50, 100, 100, 100, 100, 80, 80, 58)).toEqual([1, 2, 3, 4, 5, 6]);
  });

  it("claim only the comparisons that they made", () => {
    const trend = trendOf(nightsOf(8, ["a", 10], ["b", 10]), { outage: 20 });
    expect(comparisonNotes(trend).map(plain)).toEqual([
      "Compared median latency in 1 test with 1 earlier night, back to commit a",
    ]);
    expect(slowdownTally(trend)).toBe("the limit on mean outage during faults could not be checked");
  });

  it("name commits that can be checked out, once there are some", () => {
    expect(named(nightsOf(8, ["a", 10], ["a-dirty", 30]))).toEqual(["latency a,a"]);
    expect(named(nightsOf(8, ["a", 10], ["a-dirty", 30], ["b", 30], ["c", 30]))).toEqual(["latency a,b"]);
    expect(named(nightsOf(8, ["a", 10], ["b-dirty", 10], ["c", 30]))).toEqual(["latency a,c"]);
  });
});

it("has the exact p-values of the rank-sum test, and counts equal values against a difference", () => {
  // Of the 35 orders of three values and four, 1, 2 and 4 have at most 0, 1 and 2 pairs the wrong way round.
  const orders = [5, 3.5, 3].map((least) => 35 * pValueOf(ranking([1, 2, 3, 4], [least, 6, 7])));
  expect(orders).toEqual([1, 2, 4].map((count) => expect.closeTo(count)));
});

it("each figure of each test keeps its baseline, whatever the nights in between have measured", () => {
  const all = ["reads", "writes"].flatMap((cell) => WATCHED.map((figure) => ({ cell, figure })));
  const between = fc.array(fc.subarray(all), { maxLength: 3 });
  const property = fc.property(between, fc.constantFrom(...all), (partial, slow) => {
    const nights = [all, ...partial, all].map((measured, night): MeasuredNight => {
      const readingsOf = (series: typeof slow) => {
        const typical = 100 * (1 + all.indexOf(series)) * (series === slow && night > partial.length ? 2 : 1);
        return Array.from({ length: 12 }, (_, i) => [100 * night + i, typical + i]);
      };
      const cells = [...new Set(measured.map(({ cell }) => cell))].map((id) => {
        const own = measured.filter(({ cell }) => cell === id);
        const figures = Object.fromEntries(own.map((each) => [each.figure, readingsOf(each)]));
        return { id, settings: id, isReal: false, figures };
      });
      return { started: `${100 + night}`, methods: METHODS, cells };
    });
    // The earlier nights are deleted, so only the baselines remember them.
    const baselines = nights.reduce((before, night) => baselinesAfter([night], before), []);
    const { slowdowns } = trendOf(nights.slice(-1), { [slow.figure]: 20 }, baselines);
    expect(slowdowns).toMatchObject([{ ...slow, exceeds: 20 }]);
  });
  fc.assert(property, { numRuns: 30 });
});

it.each([
  [1, 1, []],
  [4, 1, ["failover"]],
  [1, 3, []],
  [4, 3, ["failover"]],
])(
  "after a single run that takes %i times as long in one of %i tests, leaves the limits on %j open",
  (factor, tests, unchecked) => {
    const nights = history(1)
      .slice(0, 11)
      .map((night) => ({ ...night, cells: night.cells.slice(0, tests) }));
    nights[10].cells[0].figures = { failover: [[100, 1.3 * factor]] };
    expect(trendsOf(nights, { failover: 20 }).at(-1)).toMatchObject({ slowdowns: [], unchecked });
  },
);
