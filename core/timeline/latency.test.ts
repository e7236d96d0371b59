import * as fc from "fast-check";
import { expect, it } from "vitest";
import { percentileOf, ranked } from "./latency.ts";

const some = (count: number, latency: number, error?: string) =>
  Array(count).fill({ latency, error, isServed: error === undefined });
const served = some(10, 10);

it("counts a slow failure with the time that it took, and a quick failure not at all", () => {
  expect(percentileOf(ranked([...served, ...some(3, 900, "conflict")]), 0.99)).toEqual({
    latency: 900,
    isLowerBound: false,
  });
  expect(percentileOf(ranked([...served, ...some(30, 1, "no leader")]), 0.5)?.latency).toBe(10);
});

it.each(["timed out", "no answer in time", "DEADLINE_EXCEEDED", "Command timed out after 2 s", "ECONNRESET"])(
  "has only a lower bound at the error %s",
  (error) => {
    const sorted = ranked([...served, ...some(3, 5_000, error)]);
    expect([0.5, 0.99].map((share) => percentileOf(sorted, share))).toEqual([
      { latency: 10, isLowerBound: false },
      { latency: 5_000, isLowerBound: true },
    ]);
  },
);

it("a percentile is the least latency that its share of the requests does not exceed", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.nat(50), { minLength: 1, size: "large" }),
      fc.constantFrom(0.5, 0.95, 0.99, 1),
      (all, share) => {
        const { latency } = percentileOf(ranked(all.flatMap((each) => some(1, each))), share);
        expect(all.filter((each) => each <= latency).length).toBeGreaterThanOrEqual(share * all.length);
        expect(all.filter((each) => each < latency).length).toBeLessThan(share * all.length);
      },
    ),
  );
});
