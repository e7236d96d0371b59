import { expect, it } from "vitest";
import { completePlan } from "../../core/system.ts";
import { defineSystem } from "../../systems/define.ts";
import { builtins } from "../registry.ts";
import { scopeOfStore, uncomparedReplicas } from "./stores.ts";

it.each([
  ["simulated", 3, []],
  ["simulated", 1, ["Raft's rules"]],
  ["docker", 3, ["Raft's rules"]],
])("a store on Raft, on backend %s with %i nodes, has not tried %j", (place, nodes, expected) => {
  const system = defineSystem({ name: "kv", protocol: "raft" });
  const { notTried = [] } = scopeOfStore(system, completePlan({ place, nodes }, system));
  expect(notTried.map(({ what }) => what)).toEqual(expected);
});

it.each([
  ["three nodes", {}, 3, 1],
  ["one node", {}, 1, 0],
  ["admin.state", { admin: { state: async () => 1 } }, 3, 0],
  ["no replicas", { quorum: "all" }, 3, 0],
])("says only of replicas without admin.state that they were not compared: %s", (_, fields, nodes, count) => {
  const system = defineSystem({ name: "kv", program: () => ({ command: ["kv"] }), ...fields });
  const workload = builtins.workloads.find(({ name, probe }) => name === "register" && probe);
  const plan = completePlan({ place: "simulated", nodes }, system);
  expect(uncomparedReplicas(system, workload, plan)).toHaveLength(count);
});
