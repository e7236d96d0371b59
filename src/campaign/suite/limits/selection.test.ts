import { afterEach, expect, it, vi } from "vitest";
import { z } from "zod";
import { defineSystem } from "../../../../systems/define.ts";
import { builtins } from "../../../registry.ts";
import { otherVariables, valueDigest } from "../../../run/outside/variables.ts";
import { overrideFlags } from "../overrides.ts";
import { cellsOf, parseSuite } from "../suite.ts";
import { selectionOf } from "./selection.ts";

afterEach(() => vi.unstubAllEnvs());

const kv = defineSystem({
  name: "kv",
  options: z.object({
    server: z.string().optional(),
    engineVersion: z.enum(["old", "new"]).optional(),
    major: z.number().default(16),
    commitDelay: z.number().optional(),
    reads: z.enum(["lease", "quorum"]).optional(),
  }),
  program: () => ({ command: ["kv"] }),
});
const project = { ...builtins, systems: [...builtins.systems, kv] };

const image = (name, isDependency) => [{ kind: "image", name, isDependency }];

function selection({ set = {}, base = {}, env = {}, isCommitted = true, code = [], isBuilt = false }) {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const matrices = [{ name: "m", base: { system: "kv", faults: [], ...base, ...set } }];
  const suite = parseSuite({ name: "s", matrices }, "test");
  const night = {
    suite,
    origin: "suite.yaml",
    overrides: overrideFlags({ settings: set }),
    variables: Object.fromEntries(Object.keys(env).map((name) => [name, [valueDigest(name)]])),
  };
  return selectionOf(
    cellsOf(suite, () => {})[0],
    night,
    { project, commits: { tracks: () => isCommitted } },
    { code, isBuilt: () => isBuilt },
  );
}

it.each([
  [{ set: { "kv.server": "/opt/kv's" } }, /--set kv.server/],
  [{ set: { "kv.engineVersion": "new" } }, /--set kv.engineVersion/],
  [{ set: { "kv.major": 17 }, code: image("kv:17-slim", true) }, /--set kv.major/],
  [{ base: { place: "attached" } }, /attached/],
  [{ base: { "kv.server": "/opt/kv" }, isCommitted: false }, /kv.server/],
  [{ env: { KV_IMAGE: "kv:2" } }, /KV_IMAGE/],
  [{ env: { NIGHTLY: "2031-01-04" }, code: image("kv:2031-01-04", true) }, /NIGHTLY/],
  [{ code: image("kv:1.2") }, /image kv:1.2/],
])("knows that no commit has the code of %j", (given, words) => {
  expect(selection(given).outside).toMatch(words);
});

it.each([
  { set: { nodes: 7, "kv.commitDelay": 5, "kv.reads": "lease", "network.codec": true } },
  { set: { "etcd.binary": "/opt/etcd" } },
  { base: { "kv.server": "/opt/kv", "kv.major": 17 } },
  { code: image("kv:latest"), isBuilt: true },
  { code: image("postgres:16", true) },
  { base: { nodes: 7, "kv.reads": "lease" }, isCommitted: false },
  { env: { LOG_LEVEL: "debug", USER: "kv" }, code: image("kv/db:1", true) },
])("leaves the code of %j to the commit", (given) => {
  expect(selection(given).outside).toBeUndefined();
});

it("takes nights as alike if their flags differ only in the code", () => {
  const { isAlike } = selection({ set: { nodes: 7, "kv.server": "/opt/2" } });
  expect(isAlike(["--place docker", "--set server=/opt/1", "--set nodes=7"])).toBe(true);
  expect(isAlike(["--set kv.server=/opt/2", "--set nodes=5"])).toBe(false);
  expect(isAlike(["--system other", "--set nodes=7"])).toBe(false);
});

it("names the variables that a merge has set otherwise than each of its shards", () => {
  const inShard = (name, value) => vi.stubEnv(name, value) && valueDigest(name);
  const variables = {
    PACE: [inShard("PACE", "1"), inShard("PACE", "2")],
    PATH: [inShard("PATH", "/of/the/shard")],
  };
  vi.unstubAllEnvs();
  const inMerge = (pace) => vi.stubEnv("PACE", pace) && otherVariables({ variables }, project);
  expect(["1", "2", "3", undefined].map(inMerge)).toEqual([[], [], ["PACE"], ["PACE"]]);
});
