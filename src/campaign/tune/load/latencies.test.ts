import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { RequestRecord } from "../../../../core/result/requests.ts";
import { atRank } from "../../../../core/statistics/rank.ts";
import { latenciesByKind, PooledLatencies } from "./latencies.ts";

const requestOf = (ms: number): RequestRecord => ({
  f: ms % 2 ? "read" : "write",
  due: 0,
  end: ms / 1_000,
  outcome: ms === Infinity ? "lost" : "served",
});

it("a percentile does not depend on how the requests are divided into runs", async () => {
  const run = fc.array(fc.option(fc.nat(999), { nil: Infinity }), { minLength: 1 });
  await fc.assert(
    fc.property(fc.array(run, { minLength: 1 }), fc.constantFrom(0, 0.5, 0.99), (runs, share) => {
      const pool = new PooledLatencies(runs.map((each) => latenciesByKind(each.map(requestOf))));
      expect(pool.percentile(share)).toBe(
        atRank(
          runs.flat().sort((a, b) => a - b),
          share,
        ),
      );
    }),
  );
});
