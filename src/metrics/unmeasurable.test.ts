import { expect, it } from "vitest";
import { builtins } from "../registry.ts";
import { operationsOfPlan } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { whyUnmeasurable } from "./unmeasurable.ts";

it.each([
  ["failover", { faults: [] }, /^failover is measured at faults/],
  ["outage", { faults: [] }, /^outage is measured at faults/],
  ["duplicates", { workload: "register" }, /needs the operation add/],
  ["leases-lost", { workload: "register" }, /needs the operation keepalive/],
  ["lease-overstay", { workload: "register" }, /needs a workload with leases/],
  ["lease-overstay", { workload: "registry" }, undefined],
  ["failover", { faults: ["clock"] }, undefined],
  ["failover", { faults: [], faultSchedule: [{ at: 1, fault: "kill" }] }, undefined],
  ["latency-p99.read", { faults: [] }, undefined],
  ["duplicates", { workload: "counter" }, undefined],
  ...["lease", "lock", "election", "registry"].map((workload) => ["leases-lost", { workload }, undefined]),
])("%s with %j: %s", (metric, settings, why) => {
  const plan = resolve({ system: "raftkv", ...settings });
  expect(whyUnmeasurable(metric, plan, { operations: operationsOfPlan(plan) })).toEqual(
    why && expect.stringMatching(why),
  );
});

it("a fault of the network conditions causes no outage to measure", () => {
  const plan = resolve({ system: "raftkv", faults: ["packet"] });
  expect(whyUnmeasurable("outage", plan, { networkFaults: ["packet"] })).toBeDefined();
});

it.each([
  [[{ at: 0, fault: "delay" }], true],
  [[{ at: 0, fault: "disk-slow" }], true],
  [[{ at: 0, fault: "pause", duration: 45 }], true],
  [
    [
      { at: 25, fault: "kill" },
      { at: 0, fault: "partition", duration: 5 },
    ],
    true,
  ],
  [
    [
      { at: 26, fault: "kill" },
      { at: 0, fault: "partition", duration: 5 },
    ],
    false,
  ],
  [[{ at: 1, fault: "delay" }], false],
  [[{ at: 0, fault: "delay", duration: 30 }], false],
  [[{ at: 0, fault: "delay", optional: true }], false],
  [[{ at: 0, fault: "transfer" }], false],
])("the schedule %j leaves no time for false elections: %s", (faultSchedule, isRefused) => {
  const plan = resolve({ system: "raftkv", duration: 60, faultSchedule });
  const why = whyUnmeasurable("false-elections", plan, { faults: builtins.faults });
  expect(why).toEqual(isRefused ? expect.stringContaining("use leader-changes") : undefined);
});
