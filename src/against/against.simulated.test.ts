/** `faultline suite --against` through the built command line, for a store that is built in a subfolder. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { History } from "../checkout/testing/history.ts";
import { background } from "../cli/testing/background-command.ts";
import { CommandLine } from "../cli/testing/command-line.ts";
import { CampaignFiles } from "../store/campaign-files.ts";
import { COMPARISONS } from "./outcome.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-against-test-"));
const TMPDIR = join(home, "tmp");
mkdirSync(TMPDIR);
const PATIENT = { timeout: 240_000 };
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(home, { recursive: true });
});

const CONFIG = `import { defineConfig, defineSystem, request, serve } from "faultline";
import { stored } from "./built.mjs";
export default defineConfig({ systems: [defineSystem({
  name: "cell",
  defaults: { nodes: 1, workload: "register", duration: 1, rate: 20, faults: [] },
  node(runtime) {
    const values = new Map();
    serve(runtime, {
      read: (key) => values.get(key) ?? null,
      write: (key, value) => void values.set(key, stored(value)),
    });
  },
  clients: { register: (node) => ({
    read: (key) => request(node, "read", key),
    write: (key, value) => request(node, "write", key, value),
  }) },
})] });
`;
const codec = (result: string): string => `export const stored = (value) => ${result};\n`;
const suiteOf = (...matrices: object[]): string => JSON.stringify({ name: "s", matrices });
const leftovers = (): string[] =>
  readdirSync(TMPDIR).filter((name) => name.startsWith("faultline-checkout-"));

function project(suite = suiteOf({ name: "m", seeds: 12 })) {
  const history = new History(mkdtempSync(join(home, "repository-")));
  history.commit("Begin", {
    ".gitignore": "built.mjs\nstore\n",
    "app/package.json": JSON.stringify({
      scripts: { build: "node --check source.mjs && cp source.mjs built.mjs" },
    }),
    "app/faultline.config.mjs": CONFIG,
    "app/source.mjs": codec("value"),
    "app/suite.yaml": suite,
  });
  history.write({ "app/built.mjs": codec("value") });
  return { history, cwd: join(history.top, "app") };
}

async function against(line: string, cwd: string, env = {}) {
  const words = `suite --jobs 1 --against ${line} --json`.split(" ");
  const { code, out, err } = await commandLine.run(words, { cwd, env: { TMPDIR, ...env } });
  return { code, err, ...(out && JSON.parse(out)) };
}

it(
  "finds a new bug in files that are neither committed nor built, leaves them alone, and adds the bug to the set",
  PATIENT,
  async () => {
    const { history, cwd } = project(suiteOf({ name: "m", seeds: 2 }));
    history.write({ "app/source.mjs": 'export * from "./new/codec.mjs";', "app/new/codec.mjs": codec("-1") });
    const state = () => [history.git("status", "--porcelain"), readFileSync(join(cwd, "built.mjs"), "utf8")];
    const [before, GITHUB_STEP_SUMMARY] = [state(), join(home, "job.md")];
    const found = await against("main --shrink-budget 1", cwd, { GITHUB_STEP_SUMMARY });
    expect(found, found.err).toMatchObject({ code: 1, state: "invalid", commits: { b: { isDirty: true } } });
    expect(state()).toEqual(before);
    expect(leftovers()).toEqual([]);
    expect(readdirSync(join(cwd, "store"))).toEqual(["comparisons", "findings"]);
    expect(readFileSync(GITHUB_STEP_SUMMARY, "utf8").match(/^## \w+/gm)).toEqual(["## WORSE"]);
    expect(CampaignFiles.below(cwd, "store", "comparisons", "s")[0]?.read(COMPARISONS).tracked).toEqual(
      found.tracked,
    );
    history.write({ "app/built.mjs": codec("-1") });
    const { out } = await commandLine.run([...found.tracked[0].repro.split(" ").slice(2), "-v"], { cwd });
    expect(out).toMatch(/THERE.*those of suite.yaml/s);
  },
);

it("says so if the working tree lacks commits of the other side", PATIENT, async () => {
  const { history, cwd } = project(suiteOf({ name: "m", seeds: 1 }));
  const fork = history.git("rev-parse", "--short=7", "HEAD").trim();
  history.commit("Move on", { "notes.txt": "later" });
  history.git("checkout", "--quiet", "-b", "feature", fork);
  const { remarks, err } = await against("main --trials 1", cwd);
  expect(remarks[0], err).toMatch(new RegExp(`lacks some commits of main.* --against ${fork}`));
});

it(
  "runs both versions of an edited test and the tests of one side on both sides, and follows a renamed test",
  PATIENT,
  async () => {
    const test = (name: string, base: object) => ({ name, base, seeds: 12 });
    const { history, cwd } = project(
      suiteOf(test("far", {}), test("old name", { rate: 21 }), test("removed", { rate: 22 })),
    );
    const far = test("far", { network: { latencyMs: 20 } });
    history.commit("Change", {
      "app/suite.yaml": suiteOf(far, test("new name", { rate: 21 }), test("added", { rate: 23 })),
    });
    const { code, err, remarks, trials, declarations } = await against("HEAD~1 --trials 12", cwd);
    expect(code, err).toBe(0);
    expect(remarks).toEqual([
      expect.stringContaining('changed network.latencyMs in the test "far"'),
      expect.stringContaining('no longer has the test "removed"'),
    ]);
    const tests = declarations.flatMap(({ kind, name }) => (kind === "test" ? name : []));
    expect(tests).toEqual(["far", "new name", "added", "far (before the edit)", "removed"]);
    expect(trials).toEqual({ a: 120, b: 120 });
  },
);

it(
  "names both sides and the clean commit of a bug, and passes once that bug is accepted",
  PATIENT,
  async () => {
    const { history, cwd } = project(suiteOf({ name: "m", seeds: 6 }));
    history.commit("Break it", { "app/source.mjs": codec("-1") });
    const run = (line: string) => commandLine.run(line.split(" "), { cwd, env: { TMPDIR } });
    const { out } = await run("suite --jobs 1 --against HEAD~1 --shrink-budget 1");
    expect(out).toMatch(/^WORSE.* is new.*\n {2}Compared +Commit.*\n {2}Compared +The working tree/m);
    expect(out).not.toContain("dirty");
    expect(await run(`accept ${/repro (F-\w+ --store \S+)/.exec(out)?.[1]} --reason later`)).toMatchObject({
      code: 0,
    });
    const found = await against("HEAD~1 --trials 6 --shrink-budget 1", cwd);
    expect(found, JSON.stringify(found.sections)).toMatchObject({ code: 0, tracked: [] });
  },
);

it("runs the script of a saved bug that the suite's own runs cannot show", PATIENT, async () => {
  const { history, cwd } = project(suiteOf({ name: "m", seeds: 2 }));
  const run = (line: string) => commandLine.run(line.split(" "), { cwd, env: { TMPDIR } });
  // Only the script writes this value.
  const wrong = codec("value === 9_999 ? -1 : value");
  const plan = { system: "cell", script: [{ f: "write", value: 9_999 }, { f: "read" }] };
  const bug = {
    id: "F-000001",
    system: "cell",
    backend: "simulated",
    scripts: [{ failed: 8, runs: 8, plan }],
  };
  history.write({ "app/built.mjs": wrong, "app/plan.json": JSON.stringify(plan) });
  const [{ checker, anomalies }] = JSON.parse(
    (await run("run --plan plan.json --shrink-budget 0 --json")).out,
  ).verdicts.filter(({ validity }) => validity === "invalid");
  const patterns = [{ signature: `${checker}: ${anomalies[0].name}` }];
  history.commit("Save a bug", { "app/faultline.bugs/F-000001.yaml": JSON.stringify({ ...bug, patterns }) });
  history.commit("Retire the bug, and bring it back", {
    "app/faultline.bugs/F-000001.yaml": JSON.stringify({ ...bug, patterns, retired: true }),
    "app/source.mjs": wrong,
  });
  const back = await against("HEAD~1 --trials 12", cwd);
  expect(back, back.err).toMatchObject({ code: 1, tracked: [{ id: bug.id }] });
  history.git("checkout", "HEAD~1", "--", "app/faultline.bugs");
  const both = await against("HEAD --trials 12", cwd);
  expect(both, both.err).toMatchObject({ code: 0, tracked: [] });
  expect(both.sections.at(-1).differences).toMatchObject([{ name: bug.id, a: "fails", b: "fails" }]);
});

it("gives each side its own file where --set names one of the working tree", PATIENT, async () => {
  const { history, cwd } = project(suiteOf({ name: "m", seeds: 2 }));
  const config = CONFIG.replace("serve }", "serve, z }")
    .replace("defaults:", 'options: z.object({ file: z.string().default("") }), defaults:')
    .replace("node(runtime)", "node(runtime, { options })")
    .replace("stored(value)", "Number(readFileSync(options.file, 'utf8')) || value");
  history.commit("Read a file", {
    "app/faultline.config.mjs": `import { readFileSync } from "node:fs";\n${config}`,
    "app/wrong": "0",
  });
  history.write({ "app/wrong": "-1" });
  const found = await against(`HEAD --set cell.file=${cwd}/wrong --trials 2 --shrink-budget 0`, cwd);
  expect(found, found.err).toMatchObject({ code: 1 });
});

it("passes a harmless change, with a suite that the commit lacks", PATIENT, async () => {
  const { history, cwd } = project();
  history.write({ "app/other.yaml": suiteOf({ name: "m", seeds: 12, vary: { rate: [20, 30] } }) });
  const found = await against("HEAD other.yaml", cwd);
  expect(found, found.err).toMatchObject({
    code: 0,
    trials: { a: found.trials.b },
    remarks: [expect.stringContaining("app/other.yaml")],
  });
  // Each of the two tests has its own twelve runs, and at least ten measuring runs.
  expect(found.trials.b).toBeGreaterThanOrEqual(44);
});

it(
  "refuses an unknown commit, one that does not build, and one that a shallow clone lacks",
  PATIENT,
  async () => {
    const { history, cwd } = project();
    history.commit("Break the build", { "app/source.mjs": "}" });
    history.commit("Fix the build", { "app/source.mjs": codec("value") });
    history.git("clone", "--quiet", "--depth=1", `file://${history.top}`, "../shallow");
    new History(join(home, "shallow")).write({ "app/built.mjs": codec("value") });
    for (const [line, folder, message] of [
      ["nowhere", cwd, /nowhere is no commit/],
      ["HEAD~1", cwd, /commit \w{7} cannot be tested, because it does not build: SyntaxError/],
      ["HEAD~1", join(home, "shallow/app"), /git fetch --unshallow/],
      ["HEAD --shard 1/2", cwd, /--shard: --against/],
    ] as const)
      expect(await against(line, folder)).toEqual({ code: 254, err: expect.stringMatching(message) });
  },
);

it.each(["SIGINT", "SIGKILL"] as const)(
  "leaves no checkout after %s, and reports no pass",
  PATIENT,
  async (signal) => {
    const { cwd } = project(suiteOf({ name: "m", seeds: 1_000_000 }));
    const command = background(["suite", "--against", "HEAD", "--jobs", "1"], cwd, { TMPDIR });
    const directory = () =>
      existsSync(join(cwd, "store")) ? CampaignFiles.below(cwd, "store", "comparisons", "s")[0] : undefined;
    await expect.poll(() => directory()?.has("a1"), PATIENT).toBe(true);
    command.kill(signal);
    expect(await command.ended).toMatchObject({ status: signal === "SIGINT" ? 130 : null });
    await expect.poll(leftovers, PATIENT).toEqual([]);
    expect(directory()?.outcome(COMPARISONS)?.state).toBe(signal === "SIGINT" ? "unknown" : undefined);
  },
);
