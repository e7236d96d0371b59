/** The shipped JSON Schemas accept what the parsers accept, and reject typos. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Ajv } from "ajv";
import { afterAll, expect, it } from "vitest";
import { builtinSuites } from "../../src/campaign/suite/builtin.ts";
import { parseSuite } from "../../src/campaign/suite/suite.ts";
import { builtinStudies } from "../../src/campaign/tune/builtin.ts";
import { starterFiles, starters } from "../../src/init/starter.ts";
import { readSystemFile } from "../../src/project/yaml-system.ts";
import { assemble } from "../../src/run/assemble.ts";
import { scenarios } from "../../src/scenarios/builtin/index.ts";
import { planOf } from "../../src/settings/spellings.ts";
import { parseSettings } from "../../src/settings/text.ts";
import { readSettings } from "../../src/store/settings-file.ts";
import { parsePlan } from "../../systems/plan.ts";
import { blocks, pages, read, root } from "./testing/pages.ts";

const ajv = new Ajv({
  strictTypes: false,
  allowMatchingProperties: true,
  inlineRefs: false,
  code: { optimize: false },
});
for (const file of readdirSync(join(root, "schemas")))
  ajv.addSchema(JSON.parse(read(`schemas/${file}`)), file);

function errorsOf(kind: string, value: unknown): string[] {
  ajv.validate(`${kind}.json`, typeof value === "string" ? parseSettings(value, kind) : value);
  return (ajv.errors ?? []).map(
    ({ instancePath, message, params }) => `${instancePath} ${message} ${JSON.stringify(params)}`,
  );
}

/** Undefined for the files of other programs, such as Compose. */
function kindOf(text: string): string | undefined {
  const marks = {
    suite: "matrices",
    study: "question",
    system: "clients",
    attached: "endpoints|kubernetes",
    scenario: "summary|anomaly|broken",
    plan: "workload|regions|faults",
  };
  return Object.entries(marks).find(([, field]) => new RegExp(`^(${field}):`, "m").test(text))?.[0];
}

const files = ["examples", "src"].flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => /\.ya?ml$/.test(name) && !name.includes("node_modules"))
    .map((name) => [`${folder}/${name}`, read(`${folder}/${name}`)] as const),
);
const written = starters.map(
  (starter) => [`init ${starter}`, starterFiles(starter).get("suite.yaml") ?? ""] as const,
);
const shown = pages.flatMap((page) =>
  blocks(read(page), /^ya?ml\b(?! examples)/).map(({ body }) => [page, body] as const),
);
const ours = [...files, ...written, ...shown].filter(([, text]) => kindOf(text) !== undefined);

it.each(ours)("accepts %s", (_, text) => {
  expect(errorsOf(kindOf(text) as string, text)).toEqual([]);
});

it("the examples and what init writes name their schema", () => {
  for (const [name, text] of ours.filter(([name]) => /^(examples|init)/.test(name))) {
    const path = /^# yaml-language-server: \$schema=(.+)/.exec(text)?.[1] ?? "";
    const [from, to] = name.startsWith("init") ? [".", "node_modules/faultline"] : [dirname(name), "."];
    expect(join(from, path)).toBe(join(to, `schemas/${kindOf(text)}.json`));
  }
});

it("accepts the built-in scenarios, suites and studies", () => {
  expect(
    scenarios.flatMap(({ name: _, alias: __, related: ___, ...file }) => errorsOf("scenario", file)),
  ).toEqual([]);
  expect(builtinSuites.flatMap((suite) => errorsOf("suite", suite))).toEqual([]);
  expect(builtinStudies.flatMap((study) => errorsOf("study", study))).toEqual([]);
});

const planIn = (text: string) => parsePlan(planOf([Object(parseSettings(text, "plan"))], "plan"));

it("the plans of the reference can be run, and their stored form is accepted too", () => {
  const plans = blocks(read("docs/reference/plans.md"), /^yaml plan$/).map(
    ({ body }) => assemble(planIn(body)).plan,
  );
  expect(plans.map((plan) => errorsOf("plan", plan))).toEqual([[], [], []]);
});

it.each([
  ["{ duration: 1m30s, fault-interval: 250ms, fail-fast: true, nodes: '3' }", true],
  ["{ faults: 'kill,pause', concurrency: 2n, network.loss: 0.1, retry.after: 2s }", true],
  ["{ regions.nodes: 'us,eu', regions.roundTripMs: 80ms, nodeVersions.n2: /opt/etcd }", true],
  ["{ script: [{ at: 2s, f: heal-all }], workloadOptions.keys: 1 }", true],
  [
    "{ system: shop, shop: { cache: true }, shop.size: 3, workload: bank, workloadOptions: { own: 1 } }",
    true,
  ],
  ["duraton: 5", false],
  ["duration: 5 minutes", false],
  ["duration: -1", false],
  ["netwrok: { loss: 0.1 }", false],
  ["network: { los: 0.1 }", false],
  ["network.los: 0.1", false],
  ["raftkv.readMode: leased", false],
  ["script: [{ at: 1 }]", false],
])("agrees with the parser on %s", (text, isValid) => {
  expect(errorsOf("plan", text).length === 0).toBe(isValid);
  if (isValid) planIn(text);
  else expect(() => planIn(text)).toThrow(/^plan: /);
});

it.each([
  ["plan", "redis: { persistance: none }", "persistance"],
  ["plan", "{ system: etcd, workload: kv, workloadOptions: { kyes: 1 } }", "kyes"],
  ["suite", "{ name: a, matrices: [{ name: b, seed: 1 }] }", "seed"],
  ["suite", "{ name: a, matrices: [{ name: b, vary: { raftkv.prevote: [true] } }] }", "prevote"],
  ["suite", "{ name: a, matrices: [{ name: b, vary: { nodes: [three] } }] }", "vary/nodes/0"],
  ["scenario", "{ nodes: 3, sumary: a }", "sumary"],
  ["scenario", "{ nodes: 3, failed: often }", "failed"],
  ["scenario", "{ nodes: 3, broken: { bug: a } }", "bug"],
  ["scenario", "{ nodes: 3, broken: { settings: { raftkv.prevote: true } } }", "prevote"],
  ["study", "{ name: a, question: b, metrics: [latencies] }", "metrics/0"],
  ["system", "{ name: a, clients: { registr: [c] } }", "registr"],
  ["system", "{ name: a, clients: {}, program: { comand: [b] } }", "comand"],
  ["system", "{ name: a, clients: {}, services: { db: { use: postgres, shema: b } } }", "shema"],
  ["attached", "endpoint: [a]", "endpoint"],
])("rejects the %s %s", (kind, text, named) => {
  expect(errorsOf(kind, text).join("\n")).toContain(named);
});

const folder = mkdtempSync(join(tmpdir(), "faultline-schemas-"));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  ["plan", { nodes: 3 }, (path: string) => parsePlan(readSettings(path, ""))],
  [
    "suite",
    { name: "a", matrices: [{ name: "b" }] },
    (path: string) => parseSuite(readSettings(path, ""), path),
  ],
  ["system", { name: "a", program: { command: ["b"] }, clients: { register: ["c"] } }, readSystemFile],
])("a %s in JSON may name its schema", (kind, fields, parse) => {
  const [path, value] = [join(folder, `${kind}.json`), { $schema: `schemas/${kind}.json`, ...fields }];
  writeFileSync(path, JSON.stringify(value));
  expect(parse(path)).not.toHaveProperty("$schema");
  expect(errorsOf(kind, value)).toEqual([]);
});
