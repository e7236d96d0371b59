import { describe, expect, it } from "vitest";
import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { completePlan } from "../../core/system.ts";
import { systemTest } from "../../core/testing/thorough.ts";
import { Admission } from "../../src/campaign/executor/queue/admission.ts";
import { projectOf } from "../../src/project/config.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { defineSystem, type SystemDefinition } from "../../systems/define.ts";
import { layoutOf } from "../docker/layout.ts";
import { upgradesOf } from "./admin/upgrades.ts";
import { launchOf } from "./launch.ts";

const store = defineSystem({
  name: "store",
  options: z.object({
    binary: z.string().default("true"),
    image: z.string().default("store:1"),
    cache: z.number().default(1),
    unused: z.number().default(1),
  }),
  defaults: { nodes: 3, place: "processes", workload: "set", faults: [] },
  image: ({ image }) => image,
  program: ({ options }) => ({ command: [options.binary, options.cache] }),
  clients: { set: () => ({ add: async () => {}, read: async () => [] }) },
}) as SystemDefinition;
const fixed = { ...store, name: "fixed", options: undefined, program: () => ({ command: ["true"] }) };
const final = { ...store, name: "final", versions: { isFinal: () => true } };
const project = projectOf({ systems: [store, fixed, final] }, "config");

function commands(input: PlanInput, upgraded: boolean) {
  const plan = completePlan({ nodes: 3, ...input }, store);
  const cluster = ["n1", "n2", "n3"].map((name) => ({ name, address: "127.0.0.1" }));
  const spec = { directory: "/data", cluster, founding: true, upgraded };
  return cluster.map((peer) =>
    launchOf(store, plan, "processes", { ...spec, ...peer }).commands[0].join(" "),
  );
}

describe("a version", () => {
  const input = { nodeVersions: { n2: "false", n3: { cache: 2 } }, upgrade: { to: "echo" } };

  it("is a binary or a map of options, and an upgrade keeps what it does not name", () => {
    expect(commands(input, false)).toEqual(["true 1", "false 1", "true 2"]);
    expect(commands(input, true)).toEqual(["echo 1", "echo 1", "echo 2"]);
  });

  it("is an image in containers", () => {
    const plan = completePlan(
      { nodes: 2, nodeVersions: { n2: "store:2" }, upgrade: { to: "store:3" } },
      store,
    );
    const { nodes, upgraded } = layoutOf(store, plan);
    const names = [...nodes, ...upgraded].map(({ image }) => image.name);
    expect(names).toEqual(["store:1", "store:2", "store:3", "store:3"]);
  });

  // The backend needs Linux.
  systemTest.each<[PlanInput, string]>([
    [{ nodeVersions: { n4: "echo" } }, "nodeVersions: there is no node n4"],
    [{ nodeVersions: { n1: { cach: 2 } } }, 'nodeVersions.n1: store: there is no "cach"'],
    [{ upgrade: { to: "/no/such/program" } }, "/no/such/program, which does not exist"],
    [{ upgrade: { to: "true" } }, "all nodes run that version from the start"],
    [{ upgrade: { to: { unused: 2 } } }, "starts the same with unused=2 as with unused=1"],
    [{ faults: ["upgrade"] }, "fault upgrade needs the new version"],
    [{ system: "fixed", upgrade: { to: "/bin/sh" } }, "system fixed has no option binary or version"],
    [{ system: "final", nodes: 1, upgrade: { to: "echo", rollback: true } }, "cannot go back"],
    [
      { system: "raftkv", place: "simulated", nodeVersions: { n1: {} } },
      "simulated nodes all run one version",
    ],
  ])("%j is refused", (plan, message) => {
    expect(() => assemble(resolve(plan, project), project)).toThrow(message);
  });

  it.each([{ upgrade: { to: "echo" } }, { nodeVersions: { n1: { binary: "echo" } } }])(
    "of %j needs the consent of a queue's worker",
    (plan) => {
      const kind = { name: "run", task: (schema) => schema };
      expect(() => new Admission(project, [kind], []).admit("run", plan)).toThrow("could name a program");
    },
  );
});

it("a node that another fault starts during its upgrade comes up as the new version", async () => {
  const started = [];
  const own = { spec: {}, member: { stop: () => nodes.start() } };
  const nodes = {
    ...{ backend: "processes", names: ["n1"], core: new Set() },
    service: { definition: store, plan: completePlan({ nodes: 1, upgrade: { to: "echo" } }, store) },
    get: () => own,
    inject: (_node, _what, fault) => fault(own.member),
    start: async () => started.push(own.spec.upgraded),
  };
  await upgradesOf(nodes, undefined).replace("n1", "new");
  expect(started).toEqual([true, true]);
});
