import { expect, it } from "vitest";
import type { PlanInput } from "../core/plan.ts";
import { run } from "../core/runner/run.ts";
import { assemble } from "../src/run/assemble.ts";
import { resolvePlan } from "../systems/plan.ts";
import { spanFault } from "./spans.ts";

const brief = (plan: PlanInput) => assemble(resolvePlan({ nodes: 3, rate: 5, duration: 10, ...plan }));
const sink = { record: () => {}, messages: false };

it.each([0, 1, 2, 3])(
  "starts every fault, though their gaps are longer than the load (seed %i)",
  async (seed) => {
    const { history, result } = await run(brief({ seed, faultInterval: 1_000 }), sink);
    const starts = history.nemesis.filter(({ f, type }) => type === "ok" && f.startsWith("start-"));
    expect(new Set(starts.map(({ f }) => f)).size).toBe(4);
    expect(starts.at(-1)?.time).toBeLessThan((result.phases.load ?? 0) + 7.6e9);
  },
);

it("tries a fault again until it has taken effect, and no more", async () => {
  let attempts = 0;
  const shy = spanFault({
    ...{ name: "shy", summary: "", colour: "", needs: [], draw: () => ({}) },
    async begin() {
      if (++attempts === 1) throw new Error("not now");
      return { evidence: {}, heal: async () => ({ evidence: {}, hits: 1 }) };
    },
  });
  const { result } = await run(
    { ...brief({ faultInterval: 1_000, duration: 30, faults: [] }), faults: [shy] },
    sink,
  );
  expect(result).toMatchObject({ vacuous: false, faults: [{ starts: 2, hits: 1 }] });
});

it("makes a run vacuous in which a fault had no room", async () => {
  const { result } = await run(brief({ faults: ["compact", "compact-kill"], duration: 0.001 }), sink);
  expect(result.vacuous).toBe(true);
  expect(result.faults.map(({ starts }) => starts)).toContain(0);
});

it.each([0, 1, 2, 3])("gives up a fault that is always refused at once (seed %i)", async (seed) => {
  const never = spanFault({
    ...{ name: "never", summary: "", colour: "", needs: [], draw: () => ({}) },
    begin: () => Promise.reject(new Error("not now")),
  });
  const test = { ...brief({ seed, faultInterval: 1_000, duration: 2, faults: [] }), faults: [never] };
  const record = ({ index }: { readonly index: number }) => expect(index).toBeLessThan(1_000);
  expect((await run(test, { ...sink, record })).result.vacuous).toBe(true);
});
