import { expect, it } from "vitest";
import { withServices } from "../../cluster/services/settings.ts";
import { completePlan } from "../../core/system.ts";
import { defineSystem } from "../../systems/define.ts";
import { postgres } from "../../systems/postgres/service.ts";
import { redis } from "../../systems/redis/service.ts";
import { alterationsOf, erasableAssertions, remarksOn } from "./remarks.ts";

it("names the services that are kinder than their user may think", () => {
  const schema = "alter table t enable row level security";
  const services = {
    durable: redis(),
    snapshots: redis({ persistence: "rdb" }),
    chosen: redis({ persistence: "aof-always" }),
    stock: redis({ persistence: "stock" }),
    unbound: postgres({ schema }),
    bound: postgres({ schema, user: "app" }),
    plain: postgres(),
  };
  const system = defineSystem({ name: "shop", services });
  const omissions = alterationsOf(system, completePlan(withServices({}, system), system));
  expect(omissions.map(({ what }) => what.split(" ")[0])).toEqual(["durable", "snapshots", "unbound"]);
});

it.each([
  [["python3", "api.py"], [expect.stringMatching(/^api: .*processes.*python3/)]],
  [["sh", "-c", "A=b node api.js"], []],
])("says if %j keeps a system out of the simulator", (command, remarks) => {
  const system = { name: "shop", services: { api: { program: () => ({ command }) } } };
  expect(remarksOn(system, completePlan(withServices({ place: "processes" }, system), system))).toEqual(
    remarks,
  );
});

it.each([
  ["processes", "python3", { exposesLocalhost: true }, [expect.stringMatching(/^kv: .*exposesLocalhost/)]],
  ["ssh", "python3", { aliases: ["red"] }, [expect.stringMatching(/^kv: .*aliases/)]],
  ["docker", "python3", { aliases: ["red"] }, []],
  ["processes", "node", { exposesLocalhost: true, aliases: ["red"] }, []],
  ["simulated", "python3", { exposesLocalhost: true, aliases: ["red"] }, []],
])("says if the backend %s ignores for %s the fields %j", (place, program, fields, remarks) => {
  const system = { name: "kv", ports: [80], program: () => ({ command: [program, "kv"], ...fields }) };
  const plan = { ...completePlan({ nodes: 1 }, system), place };
  expect(alterationsOf(system, plan).map(({ remark }) => remark)).toEqual(remarks);
});

it.each([
  ["processes", 1],
  ["simulated", 0],
])("says whether a later process may erase assertions on the backend %s", (place, count) => {
  const system = {
    name: "kv",
    ports: [80],
    program: () => ({ command: ["./kv"], init: [["./kv", "init"]] }),
  };
  expect(erasableAssertions(system, completePlan({ place }, system))).toHaveLength(count);
});
