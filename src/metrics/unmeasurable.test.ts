import { expect, it } from "vitest";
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
