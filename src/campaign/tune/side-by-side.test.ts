import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { runsSideBySide } from "./side-by-side.ts";

const study = { goal: "outage", limits: { "leader-changes": 1.3 } };
const plan = { system: "raftkv", place: "docker", rate: 20, raftkv: { electionTicks: 5 } };

it.each([
  [{}, {}, true],
  [{ goal: "throughput" }, {}, false],
  [{ goal: "latency-p99" }, {}, false],
  [{ goal: undefined }, {}, false],
  [{ limits: { "latency-p99": 50 } }, {}, false],
  [{ limits: { "false-elections": 0 } }, {}, false],
  [{}, { place: "processes" }, false],
  [{}, { rate: 0 }, false],
  [{}, { raftkv: { tickMs: 10 } }, false],
])("whether a study with %j and a plan with %j runs side by side is %s", (ofStudy, ofPlan, isShared) => {
  const candidates = [{ plan }, { plan: { ...plan, ...ofPlan } }];
  expect(runsSideBySide({ ...study, ...ofStudy }, candidates, builtins)).toBe(isShared);
});
