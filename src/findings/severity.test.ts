import * as fc from "fast-check";
import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import "../../core/testing/seed.ts";
import { excessOf, sizeOf } from "./severity.ts";

const share = (failed, runs) => ({ failed, runs });

it.each([
  [{ seconds: 2 }, { seconds: 50 }, /lasts 50 s/],
  [{ affected: 1 }, { affected: 3 }, /affects 3/],
  [{ followed: [] }, { followed: ["liveness: no recovery"] }, /followed by/],
  [{ script: share(8, 45) }, { script: share(16, 16) }, /16 of 16 runs of its script/],
  [{ test: share(1, 12) }, { test: share(12, 12) }, /12 of 12 runs of a test/],
])("an acceptance of %j does not cover %j", (accepted, now, words) => {
  expect(excessOf(accepted, now)).toMatch(words);
});

it.each([
  [{ seconds: 2 }, { seconds: 5 }],
  [{ seconds: 0.01 }, { seconds: 0.5 }],
  [{ affected: 1 }, { affected: 2 }],
  [{ followed: ["a: b", "c: d"] }, { followed: ["c: d"] }],
  [{ test: share(1, 12) }, { test: share(2, 2) }],
  [{}, { seconds: 50, affected: 40, test: share(12, 12), followed: ["a: b"] }],
])("an acceptance of %j covers %j", (accepted, now) => {
  expect(excessOf(accepted, now)).toBeUndefined();
});

it("seldom takes an unchanged rate for a worse one", async () => {
  const law = fc.property(fc.double({ min: 0.01, max: 0.5, noNaN: true }), fc.nat(), (rate, seed) => {
    const random = seededRandom(seed);
    const drawn = (runs) =>
      share(Array.from({ length: runs }).filter(() => random.below(1e6) < rate * 1e6).length, runs);
    const alarms = Array.from({ length: 200 }).filter(() =>
      excessOf({ test: drawn(40) }, { test: drawn(100) }),
    );
    expect(alarms.length).toBeLessThanOrEqual(2);
  });
  await fc.assert(law, { numRuns: 10 });
});

it("takes the size of the largest anomaly, and ignores facts that are no amounts", () => {
  const all = [{ elapsedNs: 2e9, affected: "all" }, { waitedNs: 5e9 }, { affected: 3 }, undefined];
  expect(sizeOf(all.map((facts) => ({ facts })))).toEqual({ seconds: 5, affected: 3 });
  expect(sizeOf([{ facts: { key: "k" } }])).toBeUndefined();
});
