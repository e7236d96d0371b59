/** A study has a value for each run, or says which runs lack one. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { Measured } from "../../../metrics/measured.ts";
import { builtins } from "../../../registry.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { withStudyLoad } from "../load/settings.ts";
import { measuringGaps } from "./measuring-gaps.ts";
import { effortToDecide } from "./phrases.ts";

async function sampleOf(metric: string, plan: PlanInput) {
  const base = { workload: "set", nodes: 3, rate: 20, duration: 6, network: { steady: true }, ...plan };
  const faults = plan.faultSchedule?.map(({ fault }) => fault);
  const run = await runInMemory(withStudyLoad({ ...base, faults }, [metric], builtins), builtins);
  return new Measured(run, { duration: base.duration * SECOND, skipsHarmlessFaults: true }).samples([metric])[
    metric
  ];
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
    if (!power.isLowerBound) expect(power.value).toBeGreaterThan(kill.value - 0.3);
  },
);

it("tells runs without a value, without a visible outage and without its end apart", () => {
  const unseen = { outage: { value: 0, isRough: true, isLowerBound: true, most: 0.4 } };
  const seen = { outage: { value: 2, isRough: true }, failover: { value: 2 } };
  const readings = [unseen, unseen, seen].map((samples) => ({ validity: "valid", samples }));
  expect(measuringGaps({ metrics: ["outage", "failover"] }, readings).map(({ what }) => what)).toEqual([
    "the end of an outage in 1 run",
    "whether 2 runs had a brief outage",
    "failover in 2 runs",
  ]);
});

it("advises no number of runs that nobody would wait for", () => {
  const context = { secondsPerSeed: 3, isOutOfTime: false };
  expect(effortToDecide(context, 80)).toContain("--trials 80");
  expect(effortToDecide(context, 6_902)).toMatch(/^[^-]*too small to tell[^-]*$/);
});
