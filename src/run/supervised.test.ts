import { expect, it } from "vitest";
import { servicesOf } from "../../cluster/services/services.ts";
import { kindOf } from "../../cluster/simulator/programs/launch.ts";
import { defineSystem } from "../../systems/define.ts";
import { etcd } from "../../systems/etcd/service.ts";
import { redis } from "../../systems/redis/service.ts";
import { builtins, systemOf } from "../registry.ts";
import { assemble } from "./assemble.ts";
import { resolve } from "./resolve.ts";

const written = (name: string, command: string[], others: object = { cache: redis() }) =>
  defineSystem({
    name,
    services: { store: etcd(), ...others, api: { ports: [80], program: () => ({ command }) } },
    clients: { counter: () => ({}) },
  });
const project = {
  ...builtins,
  systems: [
    written("node", ["node", "-e", "0"]),
    written("go", ["server"]),
    written("uncached", ["node", "-e", "0"], {}),
    ...builtins.systems,
  ],
};
const planOf = (input) => resolve({ place: "simulated", faults: [], ...input }, project);

it.each([
  [{ system: "node" }, undefined],
  [{ system: "node", faults: ["power"] }, undefined],
  [{ system: "node", faults: ["power"], target: "cache" }, ["cache"]],
  [{ system: "node", faults: ["compact", "quota"] }, undefined],
  [{ system: "node", faults: ["restore"] }, ["store"]],
  [{ system: "node", upgrade: { to: "/opt/etcd" } }, ["store"]],
  [{ system: "go" }, ["store"]],
  [{ system: "go", linuxPrograms: [] }, []],
  [{ system: "go", place: undefined }, undefined],
])("%j supervises %j", (input, supervised) => {
  expect(planOf(input).linuxPrograms).toEqual(supervised);
});

it.each([
  [{ system: "redis", faults: ["kill"] }, "lockstep"],
  [{ system: "redis", nodes: 3, redis: { topology: "independent" } }, "lockstep"],
  [{ system: "redis", nodes: 3 }, "guest"],
  [{ system: "redis", faults: ["power"] }, "guest"],
  [{ system: "postgres" }, "lockstep"],
  [{ system: "postgres", nodes: 2 }, "guest"],
  [{ system: "postgres", upgrade: { to: "/opt/bin" } }, "guest"],
])("the server of %j is of the kind %s", (input, kind) => {
  expect(servicesOf(systemOf(input, project), planOf(input)).map(kindOf)).toEqual([kind]);
});

it.each([
  [{ faults: ["membership"] }, "add --set store.replicas=3"],
  [{ faults: ["compact"], target: "api" }, "cannot hit service api: it lacks the ability admin"],
  [{ faults: ["restore"], linuxPrograms: [] }, "add --set linuxPrograms=store"],
  [{ upgrade: { to: "x", service: "stor" } }, "has no service stor"],
])("%j is refused", (input, message) => {
  expect(() => assemble(planOf({ system: "uncached", ...input }), project)).toThrow(message);
});
