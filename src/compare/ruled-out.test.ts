import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { comparison, rowsIn, scopeOfBoth } from "./comparison.ts";
import { summaryOfComparison } from "./output.ts";
import { compareFigures } from "./slowdowns.ts";
import { resultOf } from "./tables.ts";

const compared = (kind, differences) =>
  comparison(kind, "a", "b", [{ title: "Figures", differences }], scopeOfBoth("test", ["x"], ["x"]));

/** Compares two suites whose outages are these functions of a random number. */
function suites(a, b, rules = {}) {
  const random = seededRandom(1);
  const [before, after] = [a, b].map((outage) => ({
    summary: { cells: [{ id: "x" }], findings: [] },
    trials: Array.from({ length: 40 }, (_, seed) => ({
      cell: "x",
      seed,
      status: "valid",
      figures: { outage: outage(random.below(1_000) / 1_000) },
    })),
  }));
  const rows = compareFigures(before, after, { looksOnce: true, ...rules }).flatMap(({ row }) => row ?? []);
  const result = compared("suites", rows);
  const { label, facts } = summaryOfComparison(result);
  return { label, facts: JSON.stringify(facts), row: rowsIn(result)[0] };
}

it("not worse names the rise that was ruled out, which is larger for noisy figures", () => {
  const [steady, noisy] = [0.05, 10].map((noise) => {
    const { label, facts } = suites(...Array(2).fill((luck) => 1 + noise * luck));
    expect(label).toBe("not worse");
    return Number(/rule out a rise of more than (\d+)% in the mean outage/.exec(facts)[1]);
  });
  expect(steady).toBeLessThan(5);
  expect(noisy).toBeGreaterThan(10);
});

it.each([
  ["within 10%", 1, 1.06],
  ["under 10 ms", 0.002, 0.006],
])("a significant rise under not worse is marked as %s", (text, a, b) => {
  const { label, row } = suites(...[a, b].map((mean) => (luck) => mean * (1 + luck / 50)));
  expect(row.change.ratio.low).toBeGreaterThan(1);
  expect([label, resultOf(row).text]).toEqual(["not worse", text]);
});

it("a latency at the timeout rules out nothing", () => {
  const a = { value: 1_000, low: 1_000, high: 1_000 };
  const row = { name: "latency of 99 in 100, ms", a, b: a, standing: "same", ruledOut: "1%" };
  const factsOf = (row) => JSON.stringify(summaryOfComparison(compared("suites", [row])).facts);
  expect(factsOf(row)).toContain("1% in the p99 latency");
  expect(factsOf({ ...row, timedOut: { a: 1, b: 1 } })).not.toContain("rule out");
});

it("two runs rule out nothing, and a rise that may be luck is marked", () => {
  const [a, b] = [1, 1.3].map((value) => ({ value, low: 0, high: Infinity }));
  const runs = compared("runs", [{ name: "failover time, s", a, b, standing: "same" }]);
  expect(JSON.stringify(summaryOfComparison(runs).facts)).toContain("rule out none");
  expect(resultOf(rowsIn(runs)[0]).text).toBe("not proven");
});

it.each([
  ["outage", 0.99, "a rise of more than 40% in the mean outage"],
  ["throughput", 0.99, "a fall of more than 25% in the throughput"],
  ["outage", 0.75, "rule out none"],
])("two studies of %s with a confidence of %d say: %s", (name, confidence, text) => {
  const a = { value: 1, low: 0.5, high: 2 };
  const change = { ratio: { value: 1, low: 0.75, high: 1.4 }, confidence, margin: 10 };
  const studies = compared("tunings", [{ name, a, b: a, standing: "same", change }]);
  expect(JSON.stringify(summaryOfComparison(studies).facts)).toContain(text);
});
