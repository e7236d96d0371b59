import { expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import type { Plan } from "../../../core/plan.ts";
import type { RunResult } from "../../../core/result.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { shrinkByRerunning } from "./rerun.ts";

const plan = parsePlan({ nodes: 5, duration: 60, faults: ["partition", "kill", "pause"] });
const run = {
  history: new History([{ index: 0, time: 31e9, process: 0, type: "invoke", f: "read", value: null }]),
  result: { verdicts: [], nodeEnds: [] } as unknown as RunResult,
};

/** A run takes its duration, and five seconds more. */
async function shrunk(fails: (plan: Plan) => boolean, budget: number) {
  let elapsed = 0;
  const found = await shrinkByRerunning(
    plan,
    run,
    { checker: "set", anomaly: "lost element" },
    {
      async fails(tried) {
        if (tried.nodes < 3) throw new UsageError("too few nodes");
        elapsed += tried.duration + 5;
        return fails(tried);
      },
      elapsed: () => elapsed,
      budget,
    },
  );
  expect(elapsed).toBeLessThanOrEqual(budget);
  return found;
}

it("finds the faults, nodes and seconds that a failure needs", async () => {
  expect(await shrunk(({ faults, duration }) => faults.includes("kill") && duration > 7, 900)).toMatchObject({
    plan: { nodes: 3, duration: 10, faults: ["kill"] },
    cause: {
      faults: [{ fault: "kill", without: { runs: 3, failed: 0 }, isNeeded: true }],
      removed: ["partition", "pause"],
      repeated: { runs: 3, failed: 3 },
    },
  });
});

it("calls no fault needed for a rare failure, or without the time to check", async () => {
  const rare = await shrunk(({ faults, seed }) => faults.includes("kill") && seed % 3 === 0, 2_000);
  expect(rare.cause.repeated).toEqual({ runs: 3, failed: 1 });
  const hurried = await shrunk(({ faults }) => faults.includes("kill"), 200);
  for (const { cause } of [rare, hurried]) {
    expect(cause.faults.map(({ fault }) => fault)).toContain("kill");
    expect(cause.faults.filter(({ isNeeded }) => isNeeded)).toEqual([]);
  }
});
