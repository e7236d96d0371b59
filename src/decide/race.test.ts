import { describe, expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { estimate } from "./estimate.ts";
import { measure } from "./measurement.ts";
import { answer } from "./question.ts";
import { race } from "./race.ts";
import { studentQuantile } from "./student.ts";

const armOf = (metric, values, more = {}) => ({
  runs: values.map((value, seed) => ({ seed, figures: { [metric]: { value, ...more } } })),
});
const times = (count, value) => Array.from({ length: count }, (_, i) => value * (1 + (i % 3) / 100));
const timed = (runs, histogram) => ({
  runs: Array.from({ length: runs }, (_, seed) => ({
    seed,
    figures: { "latency-p99": { value: 1 } },
    histograms: { latency: histogram },
  })),
});

it.each([
  [1, 0.01, 31.821],
  [4, 0.01, 3.747],
  [9, 0.005, 3.25],
  [120, 0.025, 1.98],
])("knows Student's quantile for %i degrees of freedom at %f", (freedom, probability, expected) => {
  expect(studentQuantile(freedom, probability)).toBeCloseTo(expected, 2);
});

describe("a limit", () => {
  it.each([
    ["outage", times(3, 1), 9, "open", "few seeds"],
    ["outage", times(10, 1), 2, "held", undefined],
    ["outage", times(10, 1), 1.2, "open", "too close"],
    ["outage", times(40, 1), 1.2, "held", undefined],
    ["outage", times(10, 1), 0.9, "broken", undefined],
    ["outage", [], 1, "open", "no data"],
    ["longest-outage", [0.1, 2], 1, "broken", undefined],
    ["longest-outage", times(39, 1), 1.1, "open", "too close"],
    ["longest-outage", times(40, 1), 1.1, "held", undefined],
    ["leases-lost", [0, 0, 0, 0, 1], 0, "broken", undefined],
    ["throughput", times(10, 100), 50, "held", undefined],
    ["throughput", times(10, 100), 150, "broken", undefined],
  ])("on %s, case %#", (metric, values, against, decision, doubt) => {
    const given = answer({ metric, arm: armOf(metric, values), against });
    expect([given.decision, given.doubt]).toEqual([decision, doubt]);
  });

  it("can be broken by an unfinished figure, but not kept", () => {
    const arm = armOf("outage", times(40, 1), { isUnfinished: true });
    expect(answer({ metric: "outage", arm, against: 0.5 }).decision).toBe("broken");
    expect(answer({ metric: "outage", arm, against: 50 }).doubt).toBe("unfinished");
  });

  it("on a lag counts an event that never came once, and is not kept by it", () => {
    const delays = [
      [5, 400],
      [900, 100],
    ];
    const run = {
      run: { plan: { seed: 0 }, result: { verdicts: [] } },
      evidence: () => ({ delays, overdue: 100 }),
      figures: () => ({ figures: { "watch-lag-p99": { value: 900, isUnfinished: true } }, missing: {} }),
    };
    const runs = [0, 1, 2, 3].map((seed) => ({ ...measure(run, ["watch-lag-p99"]), seed }));
    expect(runs[0].histograms["watch-lag"]).toEqual(delays);
    expect(estimate("watch-lag-p99", runs)).toMatchObject({ value: 900, isUnfinished: true });
    const ask = (against) => answer({ metric: "watch-lag-p99", arm: { runs }, against });
    expect([ask(100).decision, ask(5_000).doubt]).toEqual(["broken", "unfinished"]);
  });

  it("on a p99 is about the share of slow requests, and needs enough of them", () => {
    const ask = (histogram) => answer({ metric: "latency-p99", arm: timed(10, histogram), against: 10 });
    expect(ask([[5, 38]]).doubt).toBe("few requests");
    expect(ask([[5, 39]]).decision).toBe("held");
    expect(
      ask([
        [5, 98],
        [null, 2],
      ]).decision,
    ).toBe("broken");
  });
});

describe("a comparison", () => {
  const ask = (metric, arm, against) => answer({ metric, arm, against, margin: 25 });

  it("ignores a difference of less than one interval of the probes", () => {
    const [small, large] = [0.03, 0.3].map((value) =>
      [3 * value, value].map((v) => armOf("outage", times(40, v))),
    );
    expect(ask("outage", ...small).decision).toBe("held");
    expect(ask("outage", ...large).decision).toBe("broken");
  });

  it("is not broken against an unfinished figure", () => {
    const against = armOf("outage", times(10, 1), { isUnfinished: true });
    expect(ask("outage", armOf("outage", times(10, 3)), against).doubt).toBe("unfinished");
  });

  it.each([
    [20, "broken"],
    [1, "open"],
    [0, "held"],
  ])("of maxima, with %i of 40 runs far above the other arm's worst, is %s", (count, decision) => {
    const metric = "longest-outage";
    const arm = armOf(metric, [...times(count, 2.2), ...times(40 - count, 0.4)]);
    const against = armOf(metric, times(40, 1.5));
    expect(answer({ metric, arm, against, margin: 10, comparesMaxima: true }).decision).toBe(decision);
  });

  it("sees a slower tail behind the same median", () => {
    const [a, b] = [20, 30].map((tail) =>
      timed(10, [
        [5, 950],
        [tail, 45],
        [100, 5],
      ]),
    );
    expect([ask("latency-p99", b, a).decision, ask("latency-p99", a, b).decision]).toEqual([
      "broken",
      "open",
    ]);
    expect(estimate("latency-p99", b.runs)).toMatchObject({ value: 30, low: 30, high: 30 });
  });
});

it("gives further seeds only to the arms of open questions, until the time ends", async () => {
  const random = seededRandom(1);
  const [far, close, tied] = [0.2, 0.9, 1].map((mean) => ({ mean, runs: [] }));
  const answers = await race({
    questions: () => [far, close, tied].map((arm) => ({ metric: "outage", arm, against: 1 })),
    async run(seeds) {
      for (const [{ mean, runs }, count] of seeds)
        while (runs.length < count)
          runs.push({
            seed: runs.length,
            figures: { outage: { value: mean * (0.9 + 0.2 * random.next()) } },
          });
      return tied.runs.length < 80;
    },
  });
  expect([...answers.values()].map(({ decision, seeds }) => `${decision} ${seeds}`)).toEqual([
    "held 10",
    "held 40",
    "open 80",
  ]);
});
