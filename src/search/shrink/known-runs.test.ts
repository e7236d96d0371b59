import { expect, it } from "vitest";
import type { Plan } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { KnownRuns } from "./known-runs.ts";

/** Odd seeds fail, and seed 4 cannot be run. */
function known(events: number) {
  const seeds: number[] = [];
  const runOf = ({ seed }: Plan): Run => {
    if (seed === 4) throw new UsageError("no such plan");
    const verdicts = [
      { checker: "set", validity: seed % 2 ? "invalid" : "valid", anomalies: [{ name: "lost" }] },
    ];
    return { result: { verdicts, nodeEnds: [], counts: { events } } } as unknown as Run;
  };
  const first = parsePlan({ seed: 0 });
  const run = async (plan: Plan): Promise<Run> => {
    seeds.push(plan.seed);
    return runOf(plan);
  };
  return { seeds, runs: new KnownRuns(run, { plan: first, run: runOf(first) }) };
}

it("runs no plan twice, whether it fails, passes or cannot be run", async () => {
  const { seeds, runs } = known(1);
  const fails = [];
  for (const seed of [0, 1, 2, 4, 1, 2, 4])
    fails.push((await runs.failing(parsePlan({ seed }))) !== undefined);
  expect(fails).toEqual([false, true, false, false, true, false, false]);
  expect(seeds).toEqual([1, 2, 4]);
});

it("returns the very plan that was run", async () => {
  const { runs } = known(1);
  const plan = parsePlan({ seed: 1 });
  await runs.failing(plan);
  expect((await runs.failing({ ...plan }))?.plan).toBe(plan);
});

it("forgets the oldest failing runs before they fill the memory", async () => {
  const { seeds, runs } = known(300_000);
  for (const seed of [1, 3, 5, 5, 3, 1]) await runs.failing(parsePlan({ seed }));
  expect(seeds).toEqual([1, 3, 5, 1]);
});
