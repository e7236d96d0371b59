/**
 * The law: a further limit never lets a configuration of a study pass that has failed without it. The exceptions are named
 * allowances: a limit on the outage excuses the outages, and a limit on unserved requests excuses those that it counts.
 */
import { expect, it } from "vitest";
import { rate } from "../../src/campaign/tune/rate.ts";
import { parseStudy } from "../../src/campaign/tune/study.ts";
import { histogramName, pooledPercentile } from "../../src/decide/measurement.ts";
import { metricOf } from "../../src/metrics/table.ts";
import { cases } from "./testing/cases.ts";
import { forStories } from "./testing/drawing.ts";

const LIMITS = {
  latency: 150,
  "latency.write": 150,
  "latency-p99": 150,
  "latency-p99.write": 150,
  throughput: 15,
  "watch-lag": 150,
  unserved: 90,
  "unserved.read": 90,
  "leader-changes": 5,
};
const NAMES = Object.keys(LIMITS);
const [FAST, SLOW, LOST] = [5, 900, null];

/** A part of a run, in which each kind of operation had these buckets of latencies. */
function partOf(read, write, isHealthy: boolean) {
  const lag = isHealthy ? FAST : SLOW;
  const histograms = {
    latency: [...read, ...write],
    "latency.read": read,
    "latency.write": write,
    "watch-lag": [[lag, 100]],
  };
  const others = { throughput: isHealthy ? 30 : 5, "watch-lag": lag };
  const figures = NAMES.map((name) => {
    const { percentile } = metricOf(name);
    const ms = percentile && pooledPercentile([histograms[histogramName(metricOf(name))]], percentile);
    return [
      name,
      ms === Infinity ? { value: 5_000, isUnfinished: true } : { value: ms ?? others[name] ?? 1 },
    ];
  });
  return { histograms, figures: Object.fromEntries(figures) };
}

/** Whether these limits hold, if the reads and the writes take so long in an outage, and are fast at all other times. */
function passes(names: readonly string[], inOutage: readonly (number | null)[]): boolean {
  const limits = Object.fromEntries(names.map((name) => [name, LIMITS[name]]));
  const study = parseStudy(
    { name: "s", question: "?", settings: { a: {}, b: {} }, metrics: names, limits },
    "s",
  );
  const [read, write] = inOutage.map((ms) => [
    [FAST, 100],
    [ms, 300],
  ]);
  const healthy = partOf([[FAST, 100]], [[FAST, 100]], true);
  const duringFaults = { all: partOf(read, write, false), outsideOutages: healthy };
  const run = { validity: "valid", summary: "", ...healthy, duringFaults };
  const readings = Array.from({ length: 8 }, (_, seed) => ({ ...run, seed }));
  return rate(study, [{ network: "lan", setting: "a", plan: {}, readings }], false)[0].keepsLimits === true;
}

it("a further limit excuses nothing that it does not count", () =>
  forStories(cases({ quick: 200, long: 2_000 }), "limits", async (dice) => {
    const [before, added] = [[dice.oneOf(NAMES), dice.oneOf(NAMES)], dice.oneOf(NAMES)];
    const counts = (f: string): boolean => ["unserved", `unserved.${f}`].includes(added);
    const inOutage = ["read", "write"].map((f) => dice.oneOf(counts(f) ? [FAST, SLOW] : [FAST, SLOW, LOST]));
    const [few, more] = [before, [...before, added]].map((names) => passes([...new Set(names)], inOutage));
    expect({ before, added, inOutage, gains: more && !few }).toMatchObject({ gains: false });
  }));

it("a limit on unserved requests excuses those that an outage has lost", () => {
  expect(passes(["latency"], [LOST, LOST])).toBe(false);
  expect(passes(["latency", "unserved"], [LOST, LOST])).toBe(true);
});
