import { describe, expect, it } from "vitest";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan, resolvePlan } from "../../systems/plan.ts";
import type { Plan } from "../plan.ts";
import { run } from "../runner/run.ts";
import { cellsOf, Guidance } from "./guidance.ts";

const input = { workload: "register", duration: 5 };

/** What is run with seeds from `first` on by somebody who has learnt that `rare` alone came to something. */
function taught(rare: Plan, first: number): readonly Plan[] {
  const guidance = new Guidance(input, resolvePlan);
  for (let seed = 0; seed < 20; seed++) guidance.learn(guidance.next(seed), ["elections"]);
  guidance.learn(rare, ["elections", "split vote"]);
  return Array.from({ length: 40 }, (_, i) => guidance.next(first + i));
}

describe("guidance", () => {
  const rare = parsePlan({ ...input, nodes: 9, faults: ["clock", "hold", "reset"], seed: 77 });

  it("varies what came to rare cells", () => {
    const plans = taught(rare, 100);
    // No swarm draws nine members.
    const heirs = plans.filter(({ nodes }) => nodes === 9);
    expect(heirs.length).toBeGreaterThan(10);
    expect(heirs.length).toBeLessThan(40);
    expect(new Set(heirs.map(({ faults }) => faults.join())).size).toBeGreaterThan(3);
    expect(plans.map(({ seed }) => seed)).toEqual(plans.map((_, i) => 100 + i));
    for (const plan of plans) expect(parsePlan(plan)).toEqual(plan);
  });

  it("draws the same after the same", () => {
    expect(taught(rare, 100)).toEqual(taught(rare, 100));
  });

  it("tells what happened under which fault", async () => {
    const script = [
      { at: 1, f: "start-kill", value: { target: "leaders" } },
      { at: 4, f: "heal-kill", value: null },
    ];
    const plan = parsePlan({ nodes: 3, faults: ["kill"], seed: 1, script });
    const cells = cellsOf(await run(assemble(plan), { record: () => {}, messages: false }));
    expect(cells).toContain("become-leader during kill");
    expect(cells).not.toContain("phase-load during kill");
  });
});
