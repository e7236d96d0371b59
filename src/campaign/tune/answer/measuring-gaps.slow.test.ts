/** A study has a value for each run, or says which runs lack one. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { MeasuredRun } from "../../../metrics/measured-run.ts";
import { builtins } from "../../../registry.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { withStudyLoad } from "../../study-load.ts";
import { measuringGaps } from "./measuring-gaps.ts";
import { effortToDecide } from "./phrases.ts";

async function sampleOf(metric: string, plan: PlanInput) {
  const base = { workload: "set", nodes: 3, rate: 20, duration: 6, network: { steady: true }, ...plan };
  const faults = plan.faultSchedule?.map(({ fault }) => fault);
  const run = await runInMemory(withStudyLoad({ ...base, faults }, [metric], builtins), builtins);
  return new MeasuredRun(run).sample(metric);
}

it.each([10, 11, 12])("measures each failover across regions (seed %i)", async (seed) => {
  const regions = { nodes: ["us", "eu", "ap"], roundTripMs: { us: { eu: 80, ap: 180 }, eu: { ap: 240 } } };
  const faultSchedule = [{ at: 2, fault: "kill", target: "leader" }];
  expect((await sampleOf("failover", { regions, faultSchedule, seed }))?.value).toBeGreaterThan(1);
});

it("measures the same recovery from a power loss with any number of idle clients", async () => {
  const regions = { nodes: ["us", "eu", "ap"], roundTripMs: 80 };
  const faultSchedule = [{ at: 1, fault: "power", target: "leader", duration: 3 }];
  const few = await sampleOf("recovery", { regions, faultSchedule, seed: 0, timeout: 0.5 });
  const many = await sampleOf("recovery", { regions, faultSchedule, seed: 0, timeout: 5 });
  expect(few?.value).toBeGreaterThan(0.2);
  expect(Math.abs(many.value - few.value)).toBeLessThan(0.2);
});

it.each([
  { workload: "register", concurrency: 6, most: 1 },
  { workload: "register", most: 0.3 },
  { workload: "set", most: 0.3 },
])(
  "adds no time of pinned clients' dead connections to an outage of all nodes (%j)",
  async ({ most, ...load }) => {
    const after = (fault: string) => {
      const faultSchedule = [{ at: 2, fault, target: "all", duration: 2 }];
      return sampleOf("outage", { ...load, duration: 12, clientFailover: false, faultSchedule, seed: 0 });
    };
    const [kill, power] = [await after("kill"), await after("power")];
    expect(power.value).toBeLessThan(kill.value + most);
    expect(power.value).toBeGreaterThan(kill.value - 0.3);
  },
);

it("names the runs without a value, and their reason", () => {
  const late = { figures: { outage: { value: 2 } }, missing: { failover: "a probe was late" } };
  const seen = { figures: { outage: { value: 2 }, failover: { value: 2 } } };
  const readings = [late, late, seen].map((each) => ({ validity: "valid", ...each }));
  expect(measuringGaps({ metrics: ["outage", "failover"] }, readings)).toMatchObject([
    { what: "failover in 2 runs", why: "a probe was late" },
  ]);
});

it("advises no number of runs that nobody would wait for", () => {
  const context = { secondsPerSeed: 3, isOutOfTime: false };
  expect(effortToDecide(context, 40)).toContain("--trials 80");
  expect(effortToDecide(context, 640)).toBe("");
});
