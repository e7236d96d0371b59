/** The limits of a night through the built command line, for a store whose speed is in a committed file and in an option. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { History } from "../checkout/testing/history.ts";
import { CommandLine } from "../cli/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-reference-test-"));
const PATIENT = { timeout: 240_000 };
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(home, { recursive: true });
});

const CONFIG = `import { readFileSync } from "node:fs";
import { defineSystem, request, serve, wait, z } from "faultline";
export default { systems: [defineSystem({
  name: "cell",
  options: z.object({ extraMs: z.number().default(0), version: z.number().default(0), password: z.string().optional() }),
  defaults: { nodes: 1, workload: "register", duration: 1, rate: 10, faults: [] },
  node(runtime, { options }) {
    const [values, ms] = [new Map(), Number(readFileSync(new URL("ms.txt", import.meta.url), "utf8"))];
    const slowly = (effect) => async (...all) => (await wait(runtime, 1e6 * (ms + options.extraMs + options.version)), effect(...all));
    serve(runtime, {
      read: slowly((key) => values.get(key) ?? null),
      write: slowly((key, value) => void values.set(key, value)),
    });
  },
  clients: { register: (node) => ({
    read: (key) => request(node, "read", key),
    write: (key, value) => request(node, "write", key, value),
  }) },
})] };
`;
const suiteOf = (fields = {}, matrices = [{ name: "m", seeds: 2 }]) => ({
  "suite.yaml": JSON.stringify({ name: "s", maxSlowdown: { latency: 20 }, matrices, ...fields }),
});

function project() {
  const history = new History(mkdtempSync(join(home, "repository-")));
  const files = { ".gitignore": "store*\n", "faultline.config.mjs": CONFIG, "ms.txt": "10", ...suiteOf() };
  const first = history.commit("Begin", files);
  let seed = 0;
  const call = async (line, cwd = history.top) => {
    const { code, out, err } = await commandLine.run(`${line} --json`.split(" "), { cwd });
    const result = out ? JSON.parse(out) : {};
    return { code, err, ...result, limits: result.declarations?.filter(({ kind }) => kind === "limit") };
  };
  const night = (flags = "", cwd) => {
    seed += 1000;
    return call(`suite --jobs 1 --shrink-budget 0 --seed ${seed} ${flags}`.trim(), cwd);
  };
  const loseStore = () => rmSync(join(history.top, "store"), { recursive: true });
  return { history, first, call, night, loseStore };
}

it(
  "says that Git cannot read the checkout, and does not offer tonight as the reference",
  PATIENT,
  async () => {
    const { history, first, night } = project();
    history.commit("Pin", suiteOf({ reference: first }));
    history.write({ ".git/config": "[broken" });
    const { code, limits, scope } = await night();
    expect({ code, limits }).toMatchObject({ code: 2, limits: [{ step: expect.stringMatching(/^Repair/) }] });
    expect(JSON.stringify(scope.notTried)).toMatch(/any saved bug whose file.*Git cannot read this checkout/);
  },
);

it(
  "needs a reference, and refers to that commit until the printed line accepts a slowdown",
  PATIENT,
  async () => {
    const { history, first, night, loseStore } = project();
    const line = `reference: "${first.slice(0, 12)}"`;
    expect(await night()).toMatchObject({ code: 254, err: expect.stringContaining(line) });
    history.commit("Name the reference", suiteOf({ reference: first }));
    history.commit("Be a little slower", { "ms.txt": "11.5" });
    expect(await night()).toMatchObject({ code: 0 });
    history.commit("And again", { "ms.txt": "13.5" });
    const slow = await night();
    expect(slow).toMatchObject({ code: 1, limits: [{ name: "latency", test: "m", result: "broken" }] });
    const [, reference] = /reference: "(\w+)"/.exec(slow.trend.references[0].renewal);
    history.commit("Accept that", suiteOf({ reference }));
    loseStore();
    expect(await night()).toMatchObject({ code: 0, limits: [{ result: "held" }] });
  },
);

it("follows edited tests, and gives both sides the flags", PATIENT, async () => {
  const { history, first: reference, night, call } = project();
  const tests = (base) => [
    { name: "renamed", base: { duration: 3, ...base }, seeds: 2 },
    { name: "new", base: { "cell.extraMs": 30, faults: ["pause"], faultInterval: 0.5, duration: 3 } },
  ];
  history.commit("Rename a test", suiteOf({ reference }, tests({}).slice(0, 1)));
  history.commit("Add a test", suiteOf({ reference }, tests({})));
  const green = await night("--set cell.extraMs=5");
  expect(green, green.err).toMatchObject({ code: 0, limits: [{ test: "renamed" }, { test: "new" }] });
  history.commit("Edit a setting", suiteOf({ reference }, tests({ "cell.extraMs": 20 })));
  for (const shard of [1, 2]) await call(`suite --jobs 1 --shard ${shard}/2 --store store-${shard}`);
  expect(await call("merge store-1 store-2")).toMatchObject({
    code: 1,
    limits: [{ result: "broken" }, { result: "held" }],
  });
});

it(
  "does not pass without the figures of a named commit, and refuses a branch or a number",
  PATIENT,
  async () => {
    const { history, night } = project();
    const reference = history.commit("Break the config", { "faultline.config.mjs": "}" });
    history.commit("Fix the config", { "faultline.config.mjs": CONFIG, ...suiteOf({ reference }) });
    expect(await night()).toMatchObject({
      code: 2,
      limits: [{ step: expect.stringContaining("reference: ") }],
    });
    history.git("clone", "--quiet", "--depth=1", `file://${history.top}`, "../shallow");
    expect(await night("", join(home, "shallow"))).toMatchObject({
      code: 2,
      limits: [{ step: expect.stringContaining("--unshallow") }],
    });
    for (const [reference, message] of [
      ["main", /another commit tomorrow/],
      [1234567, /in quotes/],
      ["lost.json", /--save-reference lost.json/],
    ]) {
      history.write(suiteOf({ reference }));
      expect(await night()).toMatchObject({ code: 254, err: expect.stringMatching(message) });
    }
  },
);

it("checks code that a flag selects against a file", PATIENT, async () => {
  const { history, night, call, loseStore } = project();
  history.commit("Name a file", suiteOf({ reference: "figures.json" }));
  expect(
    await night("--set cell.version=1 --set cell.password=4f9a1c77e2d05b38 --save-reference figures.json"),
  ).toMatchObject({
    code: 0,
    resume: expect.stringMatching(/--resume .* --save-reference figures.json/),
  });
  expect(readFileSync(join(history.top, "figures.json"), "utf8")).not.toContain("4f9a1c77e2d05b38");
  loseStore();
  expect(await night("--set cell.version=20")).toMatchObject({
    code: 1,
    trend: { references: [{ kind: "file" }] },
  });
  expect(await night("--set cell.version=1.5")).toMatchObject({ code: 0 });
  const experiment = await night("--set cell.version=1 --set rate=20");
  expect(experiment).toMatchObject({ code: 2, limits: [{ why: expect.stringContaining("other flags") }] });
  history.write({ "package.json": "{}" });
  expect(await night("--save-reference package.json")).toMatchObject({ code: 254 });
  const resumed = await call(`suite --resume ${experiment.directory} --save-reference package.json`);
  expect(resumed).toMatchObject({ code: 254 });
  expect(readFileSync(join(history.top, "package.json"), "utf8")).toBe("{}");
});

it(
  "lets a pull request add a test that the commit cannot run, but not drop one that is slower",
  PATIENT,
  async () => {
    const { history, night } = project();
    const config = CONFIG.replace("extraMs: z", "isNew: z.boolean().optional(), extraMs: z").replace(
      "z.object",
      "z.strictObject",
    );
    history.commit("Be strict", { "faultline.config.mjs": CONFIG.replace("z.object", "z.strictObject") });
    const added = { name: "added", base: { "cell.isNew": true, workload: "register" } };
    history.write({ "faultline.config.mjs": config, ...suiteOf({}, [{ name: "m" }, added]) });
    const harmless = await night("--against HEAD");
    expect(harmless, harmless.err).toMatchObject({
      code: 0,
      limits: expect.arrayContaining([expect.objectContaining({ test: "m", result: "held" })]),
    });
    history.write({ "ms.txt": "30", ...suiteOf({}, [added]) });
    expect(await night("--against HEAD --trials 12")).toMatchObject({
      code: 1,
      limits: expect.arrayContaining([
        expect.objectContaining({ name: "latency", test: "m", result: "broken" }),
      ]),
    });
  },
);

it("notices an edit of a test that is younger than the reference", PATIENT, async () => {
  const { history, first: reference, night } = project();
  const added = (base) => suiteOf({ reference }, [{ name: "m" }, { name: "new", base }]);
  history.commit("Add a test, with a typo", added({ nodez: 1 }));
  history.commit("Correct it", added({ "cell.extraMs": 5 }));
  history.commit("Edit it", added({ "cell.extraMs": 30 }));
  expect(await night()).toMatchObject({ code: 1, limits: [{ result: "held" }, { result: "broken" }] });
});

it("keeps a limit after a rename of the suite's file, or of its test", PATIENT, async () => {
  const { history, first: reference, night } = project();
  const suite = (name, base) => suiteOf({ reference }, [{ name, base, seeds: 2 }])["suite.yaml"];
  const slow = { "cell.extraMs": 20 };
  history.git("mv", "suite.yaml", "nightly.yaml");
  history.write({ "nightly.yaml": suite("m", slow) });
  expect(await night("nightly.yaml --against HEAD --trials 12")).toMatchObject({ code: 1 });
  history.commit("Rename the file", { "nightly.yaml": suite("m", slow) });
  history.commit("Rename and edit the test", { "nightly.yaml": suite("n", { ...slow, rate: 11 }) });
  expect(await night("nightly.yaml")).toMatchObject({ code: 2, limits: [{ result: "not checked" }] });
  history.git("reset", "--quiet", "--hard", "HEAD~1");
  history.commit("Only rename the test", { "nightly.yaml": suite("n", slow) });
  expect(await night("nightly.yaml")).toMatchObject({ code: 1, limits: [{ result: "broken" }] });
});

it("compares no test that was renamed and given other options at once", PATIENT, async () => {
  const { history, first: reference, night } = project();
  history.write(suiteOf({ reference }, [{ name: "n", base: { "cell.extraMs": 20 }, seeds: 2 }]));
  const why = expect.stringContaining('may be the former test "m"');
  expect(await night("--against HEAD --trials 12")).toMatchObject({ code: 2, doubt: why });
  expect(await night()).toMatchObject({ code: 2, limits: [{ why }] });
});

it("measures the reference in tonight's environment", PATIENT, async () => {
  const { history } = project();
  const config = CONFIG.replace("(ms +", "(ms + Number(process.env.DELAY) +");
  const reference = history.commit("Read a variable", { "faultline.config.mjs": config });
  history.commit("Name the reference", suiteOf({ reference }));
  for (const DELAY of ["0", "30"]) {
    const { code, out } = await commandLine.run(["suite", "--jobs", "1"], {
      cwd: history.top,
      env: { DELAY },
    });
    expect(code, out).toBe(0);
  }
});

it("checks the limit of a test whose runs all fail for a known bug", PATIENT, async () => {
  const { history, night } = project();
  const config = CONFIG.replace("values.get(key) ?? null", "-1");
  history.commit("Break it", { "faultline.config.mjs": config, ...suiteOf({ maxSlowdown: undefined }) });
  const { findings } = await night();
  const matrices = [{ name: "m", seeds: 2, known: findings.map(({ signature }) => signature) }];
  const reference = history.commit("List the bug", suiteOf({}, matrices));
  history.commit("Name the reference", suiteOf({ reference }, matrices));
  expect(await night()).toMatchObject({ code: 0, limits: [{ result: "held" }] });
  history.commit("Be slower", { "ms.txt": "30" });
  expect(await night()).toMatchObject({ code: 1, limits: [{ result: "broken" }] });
});
