/** Settings and names, from the files in which users write them to the output of the commands. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import { builtinSuites } from "../campaign/suite/builtin.ts";
import { idleInSuite } from "../campaign/suite/idle.ts";
import { suiteOf } from "../campaign/suite/named.ts";
import { builtinStudies } from "../campaign/tune/builtin.ts";
import { tuneSettings } from "../campaign/tune/campaign.ts";
import { idleInStudy } from "../campaign/tune/idle.ts";
import { candidatesOf } from "../campaign/tune/study.ts";
import { builtins } from "../registry.ts";
import { withDefaults } from "../run/resolve.ts";
import { runInMemory } from "../run/stored-run.ts";
import { type ServeOptions, serveApp } from "../serve/app.ts";
import { inProcess } from "./testing/in-process.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-settings-"));
afterAll(() => rmSync(folder, { recursive: true }));

const NAME = "Été 夜间 it's 100%25 #1 & co";
const QUIET = { nodes: 1, duration: 1, rate: 30, faults: [] };

function command(words: string, content: object): ReturnType<typeof inProcess> {
  writeFileSync(join(folder, "file.yaml"), JSON.stringify(content));
  return inProcess(words.split(" "), folder);
}

const idleIn = (err: string): string[] => err.match(/(?<=^warning: ).*(?= has no effect)/gm) ?? [];

/** Follows the links of a page of `serve` that have the name in them, and returns how many pages it has opened. */
async function follow(start: string): Promise<number> {
  const app = serveApp({ store: join(folder, "store"), names: [] } as unknown as ServeOptions);
  const links = new Set([start]);
  for (const link of links) {
    const response = await app.request(link, { headers: { host: "localhost" } });
    expect(response.status, link).toBe(200);
    for (const [, href = ""] of (await response.text()).matchAll(/href="(\/[^"]*%C3%89t[^"]*)"/g))
      links.add(href.replaceAll("&#39;", "'"));
  }
  return links.size;
}

it("runs, resumes, compares, packs and serves a suite with any name, and warns once of each idle setting", async () => {
  const matrices = [{ name: "读/写 <a>", base: { target: "n1" }, vary: { timeout: [1, 2] } }];
  const suite = { name: NAME, base: { ...QUIET, faultInterval: 1 }, matrices };
  const night = () => command("suite file.yaml --jobs 1 --set retry.backoff=2", suite);
  const { code, out, err } = await night();
  expect(code, out + err).toBe(0);
  expect(idleIn(err)).toEqual([`suite ${NAME}: faultInterval`, "读/写 <a>: target", "--set retry.backoff"]);
  await night();
  const home = join(folder, "store", "suites", NAME);
  const [first = "", second = ""] = readdirSync(home)
    .filter((name) => /^\d/.test(name))
    .map((name) => join(home, name));
  expect(readFileSync(join(first, "junit.xml"), "utf8")).toContain('<testsuite name="读/写 &lt;a&gt;"');
  const pack = ["report", dirname(/Report +(.*)/.exec(out)?.[1] ?? "no page")];
  for (const words of [pack, ["compare", second, second], ["suite", "--resume", second, "--jobs", "1"]])
    expect(await inProcess(words, folder), words.join(" ")).toMatchObject({ code: 0 });
  expect(await follow("/suites/")).toBeGreaterThanOrEqual(4);
});

it("runs and serves a study with any name, and warns of its idle settings", async () => {
  const base = { ...QUIET, target: "n1", network: { latencyMs: 1 } };
  const study = { name: NAME, question: "?", networks: ["10ms"], base, vary: { "disk.syncMs": [1, 9] } };
  const { code, err } = await command("tune file.yaml --jobs 1 --set retry.backoff=2", {
    ...study,
    metrics: ["latency"],
    seeds: 2,
  });
  expect(code, err).toBe(0);
  expect(idleIn(err)).toEqual([
    `study ${NAME}: target`,
    "--set retry.backoff",
    `study ${NAME}: network.latencyMs of the network 10ms`,
  ]);
  expect(await follow("/tunings/")).toBe(2);
});

it.each(["run --plan file.yaml --seed 1", "repro file.yaml --trials 1"])(
  "%s warns of an idle setting",
  async (words) => {
    expect(idleIn((await command(words, { ...QUIET, target: "n1" })).err)).toEqual(["file.yaml: target"]);
  },
);

it("does not warn of a shared setting that one test uses", () => {
  const matrices = [{ name: "quiet" }, { name: "kills", base: { faults: ["kill"] } }];
  const suite = suiteOf({ name: "s", base: { ...QUIET, target: "n1" }, matrices }, {}, builtins);
  expect(idleInSuite(suite, builtins)).toEqual([]);
});

const shipped = (builtin: readonly { readonly name: string }[], ...files: string[]): string[] => [
  ...builtin.map(({ name }) => name),
  ...files.map((file) => `examples/cluster/${file}.yaml`),
];

it.each(shipped(builtinSuites, "nightly", "etcd"))("does not warn of the suite %s", (name) => {
  expect(idleInSuite(suiteOf(name, {}, builtins), builtins)).toEqual([]);
});

it.each(shipped(builtinStudies, "timeouts", "throughput", "etcd-throughput"))(
  "does not warn of the study %s",
  (name) => {
    const { study } = tuneSettings(name, {}, builtins);
    const candidates = candidatesOf(
      study,
      () => {},
      (plan) => withDefaults(plan, builtins),
    );
    expect(idleInStudy(study, candidates, builtins)).toEqual([]);
  },
);

it.each([
  ["one", [8]],
  ["minority", [12]],
  ["followers", [8, 12]],
])("cuts %s of five nodes off", async (target, links) => {
  const plan = { duration: 10, rate: 3, faults: ["partition"], faultInterval: 1, target };
  const { history, trace } = await runInMemory(plan, builtins);
  const cuts = faultSpans(history).filter(({ fault }) => fault === "partition");
  expect(new Set(cuts.map(({ cut }) => cut.length))).toEqual(new Set(links));
  if (target === "followers") expect(trace.filter(({ kind }) => kind === "become-leader")).toHaveLength(1);
});

it("a study and a suite that name their system's file take that system's options", async () => {
  writeFileSync(
    join(folder, "tally.mjs"),
    `import { defineSystem, request, serve, z } from "faultline";
export default defineSystem({
  name: "tally",
  options: z.object({ factor: z.number().default(1) }),
  node(runtime, { options }) {
    let sum = 0;
    serve(runtime, { add: (amount) => void (sum += options.factor * amount), read: () => sum });
  },
  clients: { counter: (node) => ({ add: (n) => request(node, "add", n), read: () => request(node, "read") }) },
});`,
  );
  const [base, vary] = [{ ...QUIET, system: "./tally.mjs" }, { "tally.factor": [1, 2] }];
  const study = { name: "own", question: "Which?", base, vary, metrics: ["latency"] };
  const suite = { name: "own", base, matrices: [{ name: "factors", vary }] };
  for (const [words, content, wanted] of [
    ["tune", study, 0],
    ["suite", suite, 1],
  ] as const) {
    const { code, out, err } = await command(`${words} file.yaml --jobs 1 --trials 2`, content);
    expect([code, out], err).toEqual([wanted, expect.stringContaining("Excess increment")]);
  }
});

it("a built-in scenario that is saved as a file still shows its bug", async () => {
  expect(await inProcess("repro watch-loss --save loss.yaml".split(" "), folder)).toMatchObject({ code: 0 });
  expect(await inProcess("repro loss.yaml --only broken".split(" "), folder)).toMatchObject({
    code: 0,
    out: expect.stringContaining("Lost watch event"),
  });
});
