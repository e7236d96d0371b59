import { expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { defineSystem } from "../../systems/define.ts";
import { etcd } from "../../systems/etcd/service.ts";
import { parsePlan } from "../../systems/plan.ts";
import { projectOf } from "../project/config.ts";
import { builtins } from "../registry.ts";
import { idleSettings, layerIn } from "./idle-settings.ts";

const idle = (plan: PlanInput, isSearched = false): string[] =>
  idleSettings([{ plan, layers: [layerIn("f", plan)], isSearched }], builtins);

it.each<[PlanInput, RegExp]>([
  [{ faults: [], faultInterval: 2 }, /^f: faultInterval has no effect: there are no faults/],
  [{ faults: ["kill"], target: "halves" }, /halves does not apply to kill/],
  [{ faults: ["partition", "compact"], target: "one" }, /no effect on compact,/],
  [{ script: [], rate: 5 }, /^f: rate .* script/],
  [{ etcd: { electionMs: 500 } }, /^f: etcd.electionMs .* the system is raftkv/],
  [
    { system: "etcd", etcd: { electionMs: 500, flags: ["--election-timeout", "900"] } },
    /^f: etcd.electionMs has no effect: etcd.flags overrides it with --election-timeout 900$/,
  ],
  [
    { system: "etcd", etcd: { preVote: false, flags: ["--pre-vote", "--log-level=warn"] } },
    /etcd.preVote .* --pre-vote$/,
  ],
  [
    { system: "etcd", etcd: { leaseCheckpoints: true, flags: ["--feature-gates=LeaseCheckpoint=false"] } },
    /etcd.leaseCheckpoints/,
  ],
  [{ docker: { baseImage: "node" } }, /the backend is simulated/],
  [{ place: "processes", simulatedClock: { readMs: 1 } }, /the backend is processes/],
  [{ availability: { minority: 5 } }, /neither a minority test nor a script/],
  [{ retry: { backoff: 2 } }, /retry.after is not set/],
])("warns of %j", (plan, warning) => {
  expect(idle(plan)).toEqual([expect.stringMatching(warning)]);
});

it.each<PlanInput>([
  { faults: ["kill", "partition"], target: "halves" },
  { faults: ["kill", "partition"], target: "one" },
  { faults: ["kill", "transfer"], target: "leaders" },
  { faults: ["clock"], target: "n2" },
])("does not warn of %j", (plan) => {
  const groups = { raftkv: { tickMs: 50 }, network: { loss: 0.1 }, workloadOptions: { keys: 1 } };
  expect(idle({ ...plan, ...groups, faultInterval: 2, rate: 5 })).toEqual([]);
});

it("warns of an option that a service's flags override in the system's code", () => {
  const warnings = (options, db = {}) => {
    const services = { db: etcd(options), api: { ports: [80], program: () => ({ command: ["api"] }) } };
    const own = defineSystem({ name: "own", services, clients: { register: () => ({}) } });
    const plan = { system: "own", place: "processes", faults: [], services: { db } };
    return idleSettings([{ plan, layers: [layerIn("f", plan)] }], { ...builtins, systems: [own] });
  };
  const flags = ["--election-timeout=900"];
  const warning = `services.db.electionMs has no effect: services.db.flags overrides it with ${flags[0]}`;
  expect(warnings({ electionMs: 500, flags })).toEqual([`system own: ${warning}`]);
  expect(warnings({ electionMs: 500 }, { flags })).toEqual([`system own: ${warning}`]);
  expect(warnings({ electionMs: 500, flags }, { electionMs: 700 })).toEqual([`f: ${warning}`]);
  expect(warnings({ electionMs: 900, heartbeatMs: 50, flags })).toEqual([]);
  expect(warnings({ electionMs: 500, flags }, { flags: [] })).toEqual([]);
});

it("does not warn of the fields of a complete plan, or of those that a search may use", () => {
  expect(idle(parsePlan({ faults: [] }))).toEqual([]);
  expect(idle({ outageWait: 3 })).toHaveLength(1);
  expect(idle({ outageWait: 3 }, true)).toEqual([]);
});

it("names the fields of a plan that its script overrides", () => {
  const stated = { nodes: 3, duration: 9, rate: 5, target: "n1", faults: ["kill", "pause"] };
  const fields = (script: PlanInput["script"]) =>
    idle({ ...stated, script }).map((each) => each.split(/\W+/)[1]);
  expect(fields([{ fault: "kill", target: "n2" }])).toEqual(["duration", "rate", "target", "faults"]);
  expect(fields([{ load: true }, { fault: "kill" }, { fault: "pause" }])).toEqual(["duration"]);
  expect(fields(undefined)).toEqual([]);
});

it("says that an empty group removes nothing", () => {
  const plan = { network: { loss: 0.1 } };
  const layers = [layerIn("a", plan), layerIn("b", { network: {} })];
  expect(idleSettings([{ plan, layers }], builtins)).toEqual([expect.stringContaining("network.loss")]);
  expect(idleSettings([{ plan, layers: layers.toReversed() }], builtins)).toEqual([]);
});

it("does not warn of flags that agree with an option, or concern another", () => {
  const flags = ["--election-timeout=500", "--snapshot-count=5"];
  expect(idle({ system: "etcd", etcd: { electionMs: 500, flags } })).toEqual([]);
});

it("says that an option of the servers does not reach an attached cluster", () => {
  const project = projectOf({ attached: { redis: { endpoints: ["a.invalid:1"] } } }, "config");
  const plan = { system: "redis", place: "attached", redis: { downAfterMs: 900, lockMs: 500 } };
  expect(idleSettings([{ plan, layers: [layerIn("f", plan)] }], project)).toEqual([
    expect.stringMatching(/^f: redis.downAfterMs does not reach the servers/),
  ]);
});
