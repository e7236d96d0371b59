import { describe, expect, it } from "vitest";
import { run } from "../../core/runner/run.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { MeasuredRun } from "../../src/metrics/measured-run.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { parseBuiltin, scenarios } from "../../src/scenarios/builtin/index.ts";
import { PhiAccrual } from "./phi-accrual.ts";

const play = (plan: object) => run(assemble(resolve(plan)), { record() {}, messages: false });

describe("phi accrual", () => {
  const trained = (...intervals: (readonly [count: number, a: number, b: number])[]) => {
    const detector = new PhiAccrual();
    for (const [count, a, b] of intervals) for (let i = 0; i < count; i++) detector.record(i % 2 ? a : b);
    return detector;
  };

  it.each([
    [1, 1.2816],
    [3, 3.0902],
    [8, 5.612],
  ])("reaches %i at the normal distribution's quantile, %f deviations out", (phi, deviations) => {
    expect(trained([100, 90, 110]).timeout(phi, 0)).toBeCloseTo(100 + 10 * deviations, 1);
  });

  it("needs some intervals, forgets old ones, and keeps to the least deviation", () => {
    expect(trained([19, 90, 110]).timeout(3, 0)).toBeUndefined();
    expect(trained([500, 1, 900], [1_000, 50, 50]).timeout(3, 10)).toBeCloseTo(80.9, 1);
  });
});

describe("the failure detector", () => {
  const measure = async (options: object, latencyMs: number) => {
    const script = [
      { at: 20, f: "start-kill", value: { target: "leaders" } },
      { at: 25, f: "heal-kill", value: null },
    ];
    const done = await play({
      system: "failure-detector",
      "failure-detector": options,
      network: { latencyMs },
      script,
      probeInterval: 0.02,
    });
    const samples = new MeasuredRun(done).figures(["false-detections", "outage"]).figures;
    return {
      mistakes: samples["false-detections"]?.value,
      outageMs: (Number(samples.outage?.value) * 1e9) / MILLISECOND,
    };
  };

  it("fails over after its timeout, less the time since the last heartbeat", async () => {
    const { mistakes, outageMs } = await measure({ timeoutMs: 300 }, 0.1);
    expect(mistakes).toBe(0);
    expect(outageMs).toBeGreaterThan(250);
    expect(outageMs).toBeLessThan(320);
  });

  it("with phi, is faster than that on a steady network, and errs less than a short timeout under jitter", async () => {
    expect((await measure({ phi: 8 }, 0.1)).outageMs).toBeLessThan(100);
    const [fixed, phi] = [await measure({ timeoutMs: 100 }, 150), await measure({ phi: 8 }, 150)];
    expect(fixed.mistakes).toBeGreaterThan(10 * Number(phi.mistakes) + 1_000);
  });
});

describe("the circuit breaker", () => {
  const plan = parseBuiltin(scenarios.find(({ name }) => name === "circuit-breaker")).settings;
  const availability = async (change: object) =>
    (await play({ ...plan, ...change })).result.verdicts.find(({ checker }) => checker === "availability");

  it("is not needed without a trigger", async () => {
    const calm = {
      faults: [],
      duration: 10,
      availability: { outage: 1 },
      probeInterval: 0.5,
      "circuit-breaker": { enabled: false },
    };
    expect(await availability(calm)).toMatchObject({ validity: "valid" });
  });

  it("does not pass by rejecting everything", async () => {
    expect(await availability({ "circuit-breaker": { openMs: 600_000 } })).toMatchObject({
      validity: "invalid",
    });
  });
});
