/** Compares outages with the simulator's own record of when a new leader first committed. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { Measured } from "../../../metrics/measured.ts";
import { builtins } from "../../../registry.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { withStudyLoad } from "./settings.ts";

const failovers = fc.record({
  workload: fc.constantFrom("set", "register", "counter"),
  nodes: fc.constantFrom(3, 5),
  rate: fc.constantFrom(20, 40),
  timeout: fc.constantFrom(1, 5),
  duration: fc.constantFrom(2.1, 2.8, 7),
  faultSchedule: fc
    .constantFrom(["kill", "leaders"], ["pause", "leaders"], ["partition", "isolate-leader"])
    .map(([fault, target]) => [{ at: 2, fault, target }]),
  raftkv: fc.record({ electionTicks: fc.constantFrom(10, 30, 70) }),
  seed: fc.nat(1_000),
});

async function failover(plan) {
  const run = await runInMemory(plan, builtins);
  const measured = new Measured(run);
  const [fault] = measured.faults;
  const commit = run.trace.find(({ kind, time }) => kind === "first-commit-of-term" && time > fault.from);
  return {
    measured,
    bounds: measured.timeline.outageOf(fault),
    truth: ((commit?.time ?? Infinity) - fault.from) / SECOND,
  };
}

it("a tuning and the checker measure the failover, whenever the load ends", () =>
  fc.assert(
    fc.property(failovers, async (given) => {
      const plan = withStudyLoad({ ...given, availability: { outage: 60 } }, ["outage"], builtins);
      const { measured, truth } = await failover(plan);
      expect(measured.samples(["outage"]).outage).toEqual({ value: expect.closeTo(truth, 0) });
      expect(measured.evidence("availability").longestOutageMs / 1_000).toBeCloseTo(truth, 0);
    }),
    { numRuns: 10, endOnFailure: true },
  ));

it("the bounds of a report hold it, also if all clients hang", () =>
  fc.assert(
    fc.property(failovers, async (plan) => {
      const { bounds, truth, measured } = await failover(plan);
      // A leader that is healed in time stays.
      fc.pre(truth * SECOND < measured.faults[0].until - measured.faults[0].from);
      expect(bounds.least / SECOND).toBeLessThan(truth + 0.5);
      expect(bounds.most / SECOND).toBeGreaterThan(truth - 0.5);
    }),
    { numRuns: 10, endOnFailure: true },
  ));
