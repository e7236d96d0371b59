import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { kindsOf, type LatencyPoint, latencies, quantiles, rates, slices } from "./series.ts";

const settings = { seed: 21, numRuns: 200 };

describe("slices", () => {
  it("cover the whole span without a gap", () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: 1e12 }), fc.integer({ min: 1, max: 200 }), (until, most) => {
        const all = slices(0, until, most);
        expect(all.length).toBeGreaterThan(0);
        expect(all.length).toBeLessThanOrEqual(most);
        expect(all[0]?.second).toBe(0);
        expect(all.at(-1)?.until).toBeCloseTo(until / 1e9, 6);
        for (let i = 1; i < all.length; i++)
          expect(all[i]?.second).toBeCloseTo(all[i - 1]?.until as number, 9);
      }),
      settings,
    );
  });
});

const history = parseHistory(`
  1000ms 0 invoke write 1
  1010ms 0 ok     write
  1500ms 0 invoke write 2
  1530ms 0 fail   write 2 ! refused
  2000ms 1 invoke write 3
  2500ms 0 invoke write 4
  2540ms 0 ok     write
  3900ms 1 info   write 3 ! timeout
  4000ms 0 invoke write 5
`);

it("gives each completed operation the time of its invocation and how long it took", () => {
  expect(latencies(history.client)).toEqual([
    { second: 1, ms: 10, type: "ok" },
    { second: 1.5, ms: 30, type: "fail" },
    { second: 2, ms: 1900, type: "info" },
    { second: 2.5, ms: 40, type: "ok" },
  ]);
});

it("counts completions when they happen", () => {
  const all = rates(history.client, slices(0, 4e9, 4));
  const of = (type: string): number[] => all.filter((rate) => rate.type === type).map(({ rate }) => rate);
  expect(of("ok")).toEqual([0, 1, 1, 0]);
  expect(of("fail")).toEqual([0, 1, 0, 0]);
  expect(of("info")).toEqual([0, 0, 0, 1]);
});

it("groups operations by function, and the rarest functions together", () => {
  const { client } = parseHistory([..."abbccc"].map((f) => `0 invoke ${f}\n0 ok ${f}`).join("\n"));
  const sizes = (most) => kindsOf(client, most).map(({ name, points }) => `${name}: ${points.length}`);
  expect(sizes(3)).toEqual(["c: 3", "b: 2", "a: 1"]);
  expect(sizes(2)).toEqual(["c: 3", "2 other kinds: 3"]);
});

it("takes quantiles of what succeeded, the nearest that occurred", () => {
  const points = Array.from(
    { length: 100 },
    (_, i): LatencyPoint => ({ second: 0.1, ms: 100 - i, type: "ok" }),
  );
  points.push({ second: 0.1, ms: 5_000, type: "info" });
  const found = quantiles(points, slices(0, 1e9, 1)).map(({ name, ms }) => [name, ms]);
  expect(found).toEqual([
    ["median", 50],
    ["p95", 95],
    ["p99", 99],
    ["max", 100],
  ]);
});

it("has no quantile of nothing, and counts each operation to its own slice", () => {
  const points: LatencyPoint[] = [
    { second: 0.5, ms: 7, type: "ok" },
    { second: 1.5, ms: 8, type: "info" },
    { second: 2.5, ms: 9, type: "ok" },
  ];
  const medians = quantiles(points, slices(0, 3e9, 3)).filter(({ name }) => name === "median");
  expect(medians.map(({ second, ms }) => [second, ms])).toEqual([
    [0, 7],
    [1, null],
    [2, 9],
  ]);
});
