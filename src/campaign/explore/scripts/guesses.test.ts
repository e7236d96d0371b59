import { expect, it } from "vitest";
import type { Plan, PlanInput } from "../../../../core/plan.ts";
import { shows } from "../../../../core/shrink/failure.ts";
import { shrink } from "../../../../core/shrink/shrink.ts";
import { play } from "../../../../core/shrink/testing/shrinking.ts";
import { resolveAll } from "../../../run/resolve.ts";
import { guessesFor } from "./guesses.ts";

const faultsOf = (input: PlanInput): string[] => [
  ...new Set(guessesFor(resolveAll(input)).map(({ faults }) => faults.join("+"))),
];

it("has only the faults of the failing plan, the plainest first", () => {
  expect(faultsOf({ faults: ["pause", "kill", "clock"] })).toEqual(["", "kill", "pause"]);
  expect(faultsOf({ faults: ["power", "partition"] })).toEqual(["", "partition", "power", "power+partition"]);
});

it("hits no node that the plan spares, and has no script for another workload", () => {
  const targetsOf = (target: string): string[] =>
    guessesFor(resolveAll({ faults: ["kill"], target })).flatMap(({ scriptSteps = [] }) =>
      scriptSteps.flatMap((step) => step.target ?? []),
    );
  expect(["leaders", "followers", "n2"].map(targetsOf)).toEqual([["leader"], ["follower"], []]);
  expect(faultsOf({ faults: ["kill"], workload: "lock" })).toEqual([]);
});

const DEPOSED = resolveAll({
  workloadOptions: { keys: 1, staleRead: 0, cas: 0 },
  bug: "read-without-quorum",
  nodes: 3,
  faults: ["partition"],
  faultInterval: 3,
  timeout: 0.5,
  duration: 30,
  seed: 3,
});

it("shrinks from a guess to calls at fixed times, with the same runs on a slow machine", async () => {
  const shrunk = async (costOfRun: number) => {
    const plans: string[] = [];
    const run = (plan: Plan) => {
      plans.push(JSON.stringify(plan));
      return play(plan);
    };
    const spent = (): number => plans.length * costOfRun;
    return {
      plans,
      ...(await shrink(DEPOSED.plan, { ...DEPOSED, guesses: guessesFor(DEPOSED), run, spent })),
    };
  };
  const { plans, plan, size, failure, byRoles } = await shrunk(0);
  expect(failure).toEqual({ checker: "linearizable", anomaly: "stale read" });
  expect(size).toEqual({ faults: 1, operations: 2 });
  expect(plan.scriptSteps).toBeUndefined();
  expect(plan.concurrency).toBe(DEPOSED.plan.concurrency);
  expect(new Set(plans).size).toBe(plans.length);
  expect(byRoles?.scriptSteps).toContainEqual(
    expect.objectContaining({ fault: "partition", target: "leader" }),
  );
  expect(shows((await play(byRoles as Plan)).result, failure)).toBe(true);
  expect((await play({ ...(byRoles as Plan), bug: "" })).result.validity).toBe("valid");
  expect((await shrunk(0.45 / plans.length)).plans).toEqual(plans);
});
