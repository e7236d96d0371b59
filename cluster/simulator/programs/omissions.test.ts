import { expect, it } from "vitest";
import { completePlan } from "../../../core/system.ts";
import { defineSystem } from "../../../systems/define.ts";
import { redis } from "../../../systems/redis/service.ts";
import { withServices } from "../../services/settings.ts";
import { launchesOf } from "./launch.ts";
import { omissionsOf } from "./omissions.ts";

it.each([
  [["power", "disks"], {}, {}, ["power loss in cache", "disk faults in cache"]],
  [["power"], { target: "api" }, {}, []],
  [["processes"], {}, {}, []],
  [[], {}, { user: "nobody" }, ["the field user of api"]],
])("with the needs %j, the plan %j and the program %j, it names %j", (needs, fields, program, named) => {
  const api = { ports: [80], program: () => ({ command: ["node", "-e", "1"], ...program }) };
  const system = defineSystem({ name: "shop", services: { cache: redis(), api } });
  const plan = completePlan(withServices({ place: "simulated", ...fields }, system), system);
  const omissions = omissionsOf(system, plan, new Set(needs), launchesOf(system, plan));
  expect(omissions.map(({ what }) => what)).toEqual(named);
});

it.each([
  ["daemon", ["the field user of api"]],
  ["nobody", []],
])("for a Linux program with the user %s, it names %j", (user, named) => {
  const api = { ports: [80], program: () => ({ command: ["node", "-e", "1"], user }) };
  const system = defineSystem({ name: "shop", services: { api } });
  const plan = completePlan(withServices({ place: "simulated" }, system), system);
  const launches = [...launchesOf(system, plan)].map(
    ([node, each]) => [node, { ...each, isLinux: true }] as const,
  );
  expect(omissionsOf(system, plan, new Set(), new Map(launches)).map(({ what }) => what)).toEqual(named);
});
