import { describe, expect, it } from "vitest";
import type { Plan } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { aimedSearch, type Hunt, hunt, type Sighting } from "./hunt.ts";
import { control, row, score, validRuns } from "./matrix.ts";

const sighting = (cpuSeconds: number, ...checkers: string[]): Sighting => ({
  seeds: 1,
  cpuSeconds,
  checkers,
  plan: parsePlan({ seed: cpuSeconds }),
  seed: cpuSeconds,
});
const hunted = (cpuSeconds: number, found?: Sighting, seen?: Sighting): Hunt => ({
  seeds: 3,
  valid: 3,
  cpuSeconds,
  found,
  seen,
});

it("a hunt goes on from a crash until clients could tell, if it has the patience", async () => {
  const verdicts = [{ checker: "linearizable", validity: "invalid" }];
  const run = async ({ seed }: Plan) =>
    ({ result: { validity: "invalid", verdicts: seed === 1 ? [] : verdicts } }) as unknown as Run;
  const target = { name: "", workload: "register" };
  const options = { limit: 1, cpu: () => 0 };
  expect(await hunt(aimedSearch(target, 1, run), { ...options, patience: 1 })).toMatchObject({
    found: { seeds: 1, checkers: ["crash"] },
    seen: { seeds: 2, checkers: ["linearizable"] },
  });
  let used = 0;
  const impatient = await hunt(aimedSearch(target, 1, run), {
    ...options,
    cpu: () => used++,
    limit: 9,
    patience: 0,
  });
  expect(impatient).toMatchObject({ seeds: 1, found: { seeds: 1 }, seen: undefined });
});

it("a control does not count unknown runs as valid", async () => {
  const run = async ({ seed }: Plan) => ({ result: { validity: seed === 1 ? "valid" : "unknown" } }) as Run;
  const target = { name: "", workload: "register" };
  let used = 0;
  const done = await hunt(aimedSearch(target, 1, run), { limit: 2, patience: 0, cpu: () => used++ });
  expect(validRuns(control(target, done))).toBe("1 valid, 2 unknown");
});

describe("the matrix", () => {
  const target = { name: "b", workload: "kv", checker: "etcd" };

  it("counts a hunt that found nothing with what it used, and what clients saw by itself", () => {
    const inside = sighting(2, "raft-invariants");
    const outside = sighting(5, "linearizable");
    expect(
      row(target, [hunted(5, inside, outside), hunted(60), hunted(60, inside)], 3, undefined),
    ).toMatchObject({
      starts: 3,
      found: 2,
      seen: 1,
      cpuSeconds: { median: 2, low: 2, high: 60 },
      seed: 5,
      checkers: ["raft-invariants", "linearizable"],
    });
  });

  it("holds whatever is found without a bug against the tester", () => {
    const clean = { name: "", workload: "kv" };
    expect(control(clean, hunted(20)).alarm).toBeUndefined();
    expect(control(clean, hunted(4, sighting(4, "linearizable")))).toMatchObject({
      name: "no bug",
      alarm: { seed: 4, checkers: ["linearizable"] },
    });
  });

  it("scores bugs, not starts", () => {
    const one = sighting(4, "linearizable");
    const shrunk = { nodes: 3, faults: 1, operations: 4, cpuSeconds: 9 };
    const rows = [
      row(target, [hunted(4, one, one), hunted(4, one, one)], 2, shrunk),
      row(target, [hunted(60, one), hunted(60, one), hunted(60)], 3, { ...shrunk, faults: 3 }),
      row(target, [hunted(60), hunted(60)], 2, undefined),
    ];
    expect(score(rows)).toEqual({
      bugs: 3,
      always: 1,
      mostly: 2,
      mostlySeen: 1,
      medianCpuSeconds: 4,
      medianFaults: 2,
      medianOperations: 4,
    });
  });
});
