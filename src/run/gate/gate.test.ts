import { readdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { split } from "shlex";
import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { withServices } from "../../../cluster/services/settings.ts";
import { inert } from "../../../core/plan/inert.ts";
import { PlanFields } from "../../../core/plan.ts";
import { defineSystem } from "../../../systems/define.ts";
import { postgres } from "../../../systems/postgres/service.ts";
import { redis } from "../../../systems/redis/service.ts";
import { builtins } from "../../registry.ts";
import { resolve as resolvePlan } from "../resolve.ts";
import { parseAllowance } from "./allowance.ts";
import { Gate } from "./gate.ts";
import { guardedValues } from "./guarded-values.ts";

const tried = vi.fn(() => true);
const own = defineSystem({
  name: "own",
  options: z.object({
    bin: z.string().refine(tried).default("server"),
    script: z.string().default(resolve("server.js")),
    mode: z.enum(["fast", "safe"]).default("safe"),
    label: inert(z.string()).optional(),
    tag: z.number().meta({ inert: false }).default(1),
    size: z.number().default(1),
    buggy: z.boolean().default(false),
    word: z.union([z.string(), z.number()]).transform(String).default("a"),
    args: z.array(z.string()).default(["npx", "tool", "deploy"]),
    env: z.record(z.string(), z.number()).default({}),
    tls: z.object({ key: z.string().default("key.pem"), bits: z.number().optional() }).optional(),
    anything: z.unknown().optional(),
  }),
  swarm: { options: { word: ["b"] }, draw: ({ pick }) => ({ bin: pick("bin", ["server-1", "server-2"]) }) },
  shrinking: { least: { word: "c" } },
  defaults: { modules: { "a.b": "./shim.js" }, workloadOptions: { oracle: "usual" } },
  simulation: { node: () => ({}) },
  clients: { register: () => ({}) },
});
const shop = defineSystem({
  name: "shop",
  services: { db: postgres({ schema: "select 1", migrate: ["npx", "migrate"] }), cache: redis() },
  defaults: { services: { cache: { binary: "valkey-server" } } },
  clients: { register: () => ({}) },
});
const workload = { name: "mine", client: "register", swarm: { options: { oracle: ["drawn"] } } };
const project = {
  ...builtins,
  systems: [...builtins.systems, own, shop],
  workloads: [...builtins.workloads, workload],
};
const gate = new Gate(project);
const ofOwn = (options) => ({ system: "own", own: options });

describe("the gate", () => {
  it.each([
    ofOwn({ mode: "fast", size: 9, buggy: true, label: "./anything", tag: 1 }),
    ofOwn({ bin: "server-2", word: "b", args: [], tls: { key: "key.pem", bits: 2 } }),
    ofOwn({ word: "c" }),
    withServices(
      { system: "shop", services: { cache: { replicas: 3, binary: "valkey-server", downAfterMs: 500 } } },
      shop,
    ),
    { system: "own", modules: { "a.b": "./shim.js" } },
    { system: "own", workload: "mine", workloadOptions: { oracle: "drawn", weights: { read: 2 } } },
    { system: "own", workload: "mine", workloadOptions: { oracle: "usual" } },
    { workload: "append", workloadOptions: { consistency: "serializable" } },
    { regions: { nodes: ["us", "eu"], roundTripMs: { us: { eu: 80 } } }, target: "eu", failFast: true },
    { script: [{ at: 0, thread: 0, f: "write", key: "k", value: "./text" }], network: { codec: true } },
  ])("admits %j", (plan) => {
    expect(gate.admit(plan, "data")).toBe(plan);
  });

  it("admits every switch of a plan, such as those that a study sets", () => {
    const switches = Object.entries(PlanFields.shape).filter(([, schema]) => schema.safeParse(true).success);
    expect(switches.map(([field]) => field)).toContain("clientFailover");
    expect(gate.flagsFor(switches.flatMap(([field]) => [{ [field]: true }, { [field]: false }]))).toEqual([]);
  });

  it("admits what a swarm draws for the built-in store, and every built-in system as it is by default", () => {
    const swarms = Array.from({ length: 20 }, (_, seed) => ({ seed, swarm: true }));
    const usual = builtins.systems.map(({ name }) => ({ system: name, faults: [] }));
    expect(gate.flagsFor([...swarms, ...usual].map((input) => resolvePlan(input)))).toEqual([]);
  });

  it.each([
    ["etcd.binary=./marker.sh", { system: "etcd", swarm: true, etcd: { binary: "./marker.sh" } }],
    ["etcd.image=other:1", { system: "etcd", etcd: { image: "other:1" } }],
    [`'etcd.flags=["--a","b c"]'`, { system: "etcd", etcd: { flags: ["--a", "b c"] } }],
    ["redis.binary=reboot", { system: "redis", redis: { binary: "reboot" } }],
    ["postgres.bin=/opt/pg", { system: "postgres", postgres: { bin: "/opt/pg" } }],
    ["zookeeper.home=../zk", { system: "zookeeper", zookeeper: { home: "../zk" } }],
    ["ssh.command=other", { ssh: { command: "other" } }],
    ["ssh.udpPort=53", { ssh: { udpPort: 53 } }],
    ["docker.baseImage=other", { docker: { baseImage: "other" } }],
    ["modules.http=../other.cjs", { system: "own", modules: { http: "../other.cjs" } }],
    ["modules.net=./shim.js", { system: "own", modules: { net: "./shim.js" } }],
    [`'modules={"a=b":"x"}'`, { modules: { "a=b": "x" } }],
    ["nodeVersions.n1=7", { nodeVersions: { n1: 7 } }],
    ["nodeVersions.n1.binary=x", { nodeVersions: { n1: { binary: "x" } } }],
    [`'addons=["native"]'`, { addons: ["native"] }],
    ["upgrade.to=x", { upgrade: { to: "x", rollback: true } }],
    ["workloadOptions.oracle=./x", { system: "own", workload: "mine", workloadOptions: { oracle: "./x" } }],
    ["own.bin=other", ofOwn({ bin: "other" })],
    [`'own.bin="null"'`, ofOwn({ bin: "null" })],
    [`'own.bin="a: \\n#"'`, ofOwn({ bin: "a: \n#" })],
    [`'own.args=["npx","deploy"]'`, ofOwn({ args: ["npx", "deploy"] })],
    ["services.db.migrate=./x", { system: "shop", services: { db: { replicas: 1, migrate: "./x" } } }],
    [`'services.db.schema="drop all"'`, { system: "shop", services: { db: { schema: "drop all" } } }],
    ["services.cache.binary=x", { system: "shop", services: { cache: { binary: "x" } } }],
    ["own.mode=other", ofOwn({ mode: "other" })],
    ["own.word=2130706433", ofOwn({ word: 2130706433 })],
    ["own.tag=2", ofOwn({ tag: 2 })],
    ["own.env.NAME=1", ofOwn({ env: { NAME: 1 } })],
    ["own.tls.key=/etc/key", ofOwn({ tls: { key: "/etc/key" } })],
    [`'own.anything=[{"a":true}]'`, ofOwn({ anything: [{ a: true }] })],
    ["own.misspelt=x", ofOwn({ misspelt: "x" })],
  ])("refuses, until it is given --allow %s", (flag, plan) => {
    expect(() => gate.admit(plan, "data")).toThrow(`add --allow ${flag}`);
    const allowed = gate.allowing([parseAllowance(split(flag)[0], project)]);
    expect(allowed.admit(plan, "data")).toBe(plan);
  });

  it("allows a value for its own setting only", () => {
    const allowed = gate.allowing([["own.bin", "/opt/server"]]);
    expect(allowed.flagsFor([ofOwn({ bin: "/opt/server2", script: "/opt/server" })])).toHaveLength(2);
  });

  it("allows a list item by item", () => {
    const allowed = gate.allowing([
      ["own.args", "-a"],
      ["own.args", "-b"],
    ]);
    expect(
      allowed.flagsFor(
        [
          ["-b", "-a"],
          ["-a", "-c"],
        ].map((args) => ofOwn({ args })),
      ),
    ).toEqual([`--allow 'own.args=["-a","-c"]'`]);
  });

  it("gives no undeclared value to the project's code", () => {
    expect(() => new Gate(project).admit(ofOwn({ bin: "./unseen" }), "data")).toThrow("--allow");
    expect(tried.mock.calls.flat()).not.toContain("./unseen");
  });

  it("puts back the directories that a report left out", () => {
    const bin = join(homedir(), "bin/server");
    const shortened = { script: "./server.js", bin: homedir().lastIndexOf("/") > 0 ? "~/bin/server" : bin };
    expect(gate.allowing([["own.bin", bin]]).admit(ofOwn(shortened), "data")).toEqual(
      ofOwn({ script: resolve("server.js"), bin }),
    );
  });
});

it.each([
  [z.string(), "host"],
  [z.boolean().default(false), true],
  [z.record(z.string(), z.object({ replicas: z.number() })), { db: { replicas: 2 } }],
  [z.lazy(() => z.tuple([z.number(), z.url()])).nullable(), [1, "http://host"]],
  [z.preprocess(String, z.string()), 1],
  [z.looseObject({}), { key: 1 }],
])("guards a new field of plans that has no mark (%#)", (schema, value) => {
  const guarded = (each) => guardedValues(value, ["field"], { schemas: [each], guardsSwitches: true });
  expect(guarded(schema)).not.toEqual([]);
  expect(guarded(inert(schema).optional())).toEqual([]);
});

it("is not passed by: no file both runs plans and takes one straight from a run directory", () => {
  const src = fileURLToPath(new URL("../..", import.meta.url));
  const runs = /\b(?:assemble|runAndStore|runInMemory|execute|shrinkAndKeep|shrinkAndStore|withDefaults)\(/;
  const both = readdirSync(src, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !/\.test\.ts$|(^|\/)test(data|ing)\//.test(path))
    .filter((path) => {
      const text = readFileSync(join(src, path), "utf8");
      return runs.test(text) && /\.plan\(\)|\.read\(\)\.plan/.test(text);
    });
  expect(both).toEqual([]);
});
