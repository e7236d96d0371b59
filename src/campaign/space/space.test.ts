import { expect, it } from "vitest";
import { oneIn } from "../../../core/testing/thorough.ts";
import { defineSystem } from "../../../systems/define.ts";
import { etcd } from "../../../systems/etcd/service.ts";
import { builtins } from "../../registry.ts";
import { drawPlan, plainChooser } from "./draw.ts";
import { spaceOf } from "./space.ts";

const OF_STORES = ["membership", "transfer", "compact", "defragment", "quota"];

it.each(
  oneIn(3, [
    [{ replicas: 3 }, OF_STORES],
    [{ replicas: 1 }, ["compact", "defragment", "quota"]],
    [{ replicas: 1, lacks: { admin: "nobody compacts it" } }, ["defragment", "quota"]],
  ]),
)("a hunt on etcd(%j) draws %j", (options, drawn) => {
  const system = defineSystem({
    name: "shop",
    services: {
      store: etcd(options),
      api: { ports: [80], program: () => ({ command: ["node", "-e", "0"] }) },
    },
    clients: { counter: () => ({}) },
  });
  const { faults } = spaceOf({ system: "shop" }, { ...builtins, systems: [system, ...builtins.systems] });
  expect(faults.map(({ name }) => name).filter((name) => OF_STORES.includes(name))).toEqual(drawn);
});

it("draws a single node for a workload that compares nodes only if the user asks for one", () => {
  const sizesFor = (input) => {
    const space = spaceOf({ system: "raftkv", faults: ["kill"], ...input }, builtins);
    const draw = (seed) => drawPlan(space, space.workloads[0], seed, plainChooser(seed, [])).nodes;
    return Array.from({ length: 100 }, (_, seed) => draw(seed));
  };
  expect(sizesFor({ workload: "kv" })).toContain(1);
  expect(sizesFor({ workload: "replica" })).not.toContain(1);
  expect(sizesFor({ workload: "replica", nodes: 1 })).toContain(1);
});
