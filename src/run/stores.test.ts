import { expect, it } from "vitest";
import { completePlan } from "../../core/system.ts";
import { defineSystem } from "../../systems/define.ts";
import { scopeOfStore } from "./stores.ts";

it.each([
  ["simulated", 3, []],
  ["simulated", 1, ["Raft's rules"]],
  ["docker", 3, ["Raft's rules"]],
])("a store on Raft, on backend %s with %i nodes, has not tried %j", (place, nodes, expected) => {
  const system = defineSystem({ name: "kv", protocol: "raft" });
  const { notTried = [] } = scopeOfStore(system, completePlan({ place, nodes }, system));
  expect(notTried.map(({ what }) => what)).toEqual(expected);
});
