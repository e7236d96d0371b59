import { describe, expect, it } from "vitest";
import { entryOf, servicesOf } from "../../cluster/services/services.ts";
import { defineSystem } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import { redis } from "../../systems/redis/service.ts";
import { assemble } from "../run/assemble.ts";
import { repeatLine } from "../run/repeat-line.ts";
import { resolve } from "../run/resolve.ts";
import { projectOf } from "./config.ts";

/** A service whose program reads the addresses of `others`. */
const using = (...others) => ({
  ports: [80],
  program: ({ services }) => ({ command: ["node", "-e", "", ...others.map((name) => services[name].url)] }),
});

function projectWith(services, fields = {}) {
  const system = defineSystem({ name: "shop", services, clients: { counter: () => ({}) }, ...fields });
  return { system, project: projectOf({ systems: [system] }, "config") };
}

function servicesIn(services, fields) {
  const { system, project } = projectWith(services, fields);
  return servicesOf(system, resolve({ faults: [] }, project));
}

describe("services", () => {
  it("depend on those whose address they read, and never on each other", () => {
    const services = servicesIn({
      a: using("b", "c"),
      b: using("a"),
      c: using(),
      d: { ...using("a"), dependsOn: ["c"] },
    });
    expect(services.map(({ dependsOn }) => dependsOn)).toEqual([["c"], ["a"], [], ["c"]]);
  });

  it("have their usual port", () => {
    expect(servicesIn({ cache: redis(), api: using("cache") })[0].definition.ports[0]).toBe(6379);
  });

  it("take clients at the outermost with a port, unless the system names another", () => {
    const services = {
      api: using("auth"),
      auth: using(),
      worker: { ...using("api"), ports: [] },
      cache: redis(),
    };
    expect(entryOf(servicesIn(services)).name).toBe("api");
    expect(entryOf(servicesIn(services, { entry: "auth" })).name).toBe("auth");
  });

  it("have their settings in the plan, and only the changed ones in its repeat line", () => {
    const { project } = projectWith({
      api: { ...using(), replicas: 2 },
      cache: redis({ persistence: "none" }),
    });
    const plan = resolve({ faults: [], services: { api: { replicas: 3 } } }, project);
    expect(plan).toMatchObject({
      nodes: 4,
      services: { api: { replicas: 3 }, cache: { persistence: "none" } },
    });
    expect(repeatLine(plan, { path: "" }, project).match(/services\S*|--nodes/g)).toEqual([
      "services.api.replicas=3",
    ]);
  });

  it.each([
    [{ api: { ...using(), replica: 2 } }, {}, /no field replica; did you mean replicas/],
    [{ leaders: using() }, {}, /cannot be called "leaders"/],
    [{ "api-1": using() }, {}, /cannot be called "api-1"/],
    [{ cache: redis }, {}, /is a function; call it/],
    [{ api: { ports: [80] } }, {}, /service api does not say how a node runs/],
    [{ api: { ...using(), dependsOn: ["bd"] }, db: using() }, {}, /depends on bd, which is unknown/],
    [
      { a: { ...using(), dependsOn: ["b"] }, b: { ...using(), dependsOn: ["a"] } },
      {},
      /depend on each other/,
    ],
    [{ api: using("bd") }, {}, /program of service api: .*undefined/],
    [{ api: using() }, { nodes: 3 }, /--set api.replicas=3/],
    [{ api: using() }, { services: { apo: {} } }, /no service apo; did you mean api/],
    [{ api: using() }, { services: { api: { size: 1 } } }, /there is no "size"/],
    [{ api: using() }, { target: "apo" }, /did you mean api/],
    [{ api: using(), db: using() }, { target: "api|bd" }, /not a partition/],
  ])("refuse a mistake with its remedy: %#", (services, input, message) => {
    expect(() => {
      const { project } = projectWith(services);
      assemble(resolve({ place: "simulated", faults: [], ...input }, project), project);
    }).toThrow(message);
  });
});

it("the plan of another system stores the options of raftkv and etcd only if it was given them", () => {
  const stored = (input) =>
    Object.keys(parsePlan(input)).filter((field) => ["raftkv", "etcd"].includes(field));
  expect([{}, { system: "etcd" }, { system: "mine" }, { system: "mine", etcd: {} }].map(stored)).toEqual([
    ["raftkv", "etcd"],
    ["raftkv", "etcd"],
    [],
    ["etcd"],
  ]);
});
