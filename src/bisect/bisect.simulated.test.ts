/** `faultline bisect` through the built command line. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { checkOut } from "../checkout/clone.ts";
import { lend, variableFiles } from "../checkout/lent-files.ts";
import { Repository } from "../checkout/repository.ts";
import { Scratch } from "../checkout/scratch.ts";
import { History } from "../checkout/testing/history.ts";
import { background } from "../cli/testing/background-command.ts";
import { CommandLine } from "../cli/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-bisect-test-"));
const TMPDIR = join(home, "tmp");
mkdirSync(TMPDIR);
const PATIENT = { timeout: 120_000 };
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(home, { recursive: true });
});

async function call(line: string, cwd: string, env = {}) {
  const words = [...line.split(" "), "--json"];
  const { code, out, err } = await commandLine.run(words, { cwd, env: { TMPDIR, ...env } });
  return { code, err, ...(out && JSON.parse(out)) };
}
const night = (cwd: string) => call("suite suite.json --jobs 1 --shrink-budget 0", cwd);
const pageOf = (cwd: string, { page }: { page: string }): string => readFileSync(join(cwd, page), "utf8");
const leftovers = (): string[] =>
  readdirSync(TMPDIR).filter((name) => name.startsWith("faultline-checkout-"));

it("names the second of three commits between two nights, which adds a planted bug to the suite", async () => {
  const history = new History(join(home, "cluster"));
  const { top } = history;
  const suite = (more = {}) => {
    const base = {
      workload: "register",
      nodes: 3,
      duration: 4,
      rate: 20,
      faults: ["partition"],
      faultInterval: 1,
    };
    return {
      "suite.json": JSON.stringify({
        name: "s",
        matrices: [{ name: "m", seeds: 4, base: { ...base, ...more } }],
      }),
    };
  };
  history.commit("Add a suite", suite());
  expect(await night(top)).toMatchObject({ code: 0 });
  history.commit("Add a README", { README: "" });
  const subject = "Read from <b>followers</b> $&";
  const hash = history.commit(subject, suite({ bug: "follower-reads-locally" }));
  history.commit("Extend the README", { README: "more" });
  const red = await night(top);
  const [{ id }] = red.tracked;
  expect(pageOf(top, red)).toContain(`npx faultline bisect ${id}`);

  const found = await call(`bisect ${id}`, top);
  const commit = { hash, subject, files: ["suite.json"] };
  expect(found).toMatchObject({ code: 0, state: "commit", commit, page: red.page });
  expect(found.steps.at(-1)).toMatchObject({ isFinal: true, state: "gone" });
  expect(found.steps.at(-1).counted).toBeGreaterThan(30);
  for (const each of [red, await night(top)]) {
    expect(pageOf(top, each)).toContain(
      `${hash.slice(0, 7)}, &quot;Read from &lt;b&gt;followers&lt;/b&gt; $&amp;`,
    );
    expect(pageOf(top, each)).not.toMatch(/seen at commit/i);
    const summary = JSON.parse(readFileSync(join(top, each.directory, "summary.json"), "utf8"));
    expect(summary.tracked[0].bisection.commit).toEqual(commit);
  }
});

const CONFIG = `import { defineConfig, defineSystem, request, serve, z } from "faultline";
import { stored } from "./built.mjs";
export default defineConfig({ systems: [defineSystem({
  name: "cell",
  options: z.object({ isLossy: z.boolean().default(false) }),
  defaults: { nodes: 1, workload: "register", duration: 1, rate: 20, faults: [] },
  node(runtime, { options }) {
    const values = new Map();
    serve(runtime, {
      read: (key) => values.get(key) ?? null,
      write: (key, value) => void values.set(key, options.isLossy ? -1 : stored(value)),
    });
  },
  clients: { register: (node) => ({
    read: (key) => request(node, "read", key),
    write: (key, value) => request(node, "write", key, value),
  }) },
})] });
`;
const suiteOf = (name: string, base = {}): string =>
  JSON.stringify({ name: "s", matrices: [{ name, base }] });
const codec = (result: string): string => `export const stored = (value) => ${result};\n`;
const manifest = (folder: string): string =>
  JSON.stringify({
    scripts: { build: "node --check source.mjs && cp source.mjs built.mjs" },
    dependencies: { codec: `file:../${folder}` },
  });

describe("a project in a subfolder, with a build script and a package of its repository", () => {
  const history = new History(join(home, "project"));
  const cwd = join(history.top, "app");
  const SOURCE = 'export { stored } from "codec";\n';
  const hashes: { [name: string]: string } = {};
  let id: string;

  /** The user's files, with those of Git and the installed packages. */
  const state = (): string[] =>
    readdirSync(history.top, { recursive: true, encoding: "utf8" })
      .filter((path) => !path.startsWith("app/store"))
      .map((path) => `${path} ${statSync(join(history.top, path)).ctimeMs}`);

  beforeAll(async () => {
    const codecIn = (folder: string, result: string) => ({
      [`${folder}/package.json`]: '{ "name": "codec", "version": "1.0.0", "main": "index.mjs" }',
      [`${folder}/index.mjs`]: codec(result),
    });
    hashes.first = history.commit("Begin", { ".gitignore": "node_modules\nstore\nbuilt.mjs\n" });
    hashes.right = history.commit("Add the app", {
      ...codecIn("old", "value"),
      ...codecIn("new", "value"),
      "app/faultline.config.mjs": CONFIG,
      "app/package.json": manifest("old"),
      "app/source.mjs": SOURCE,
      "app/suite.json": suiteOf("m"),
    });
    hashes.unused = history.commit("Break a package that is not used yet", codecIn("new", "-1"));
    hashes.culprit = history.commit("Use that package", { "app/package.json": manifest("new") });
    hashes.unbuilt = history.commit("Break the build", { "app/source.mjs": "export {" });
    hashes.other = history.commit("Crash", { "app/source.mjs": codec("{ throw new TypeError(value) }") });
    hashes.tip = history.commit("Repair both", { "app/source.mjs": SOURCE });
    history.write({ "app/built.mjs": SOURCE });
    mkdirSync(join(cwd, "node_modules"));
    symlinkSync("../../new", join(cwd, "node_modules/codec"));
    [{ id }] = (await night(cwd)).tracked;
    // No commit may get this fix, which is not committed.
    history.write({ "new/index.mjs": codec("value") });
  });

  it("gives each commit its own packages and build, and skips those that fail otherwise", async () => {
    const before = state();
    const found = await call(`bisect ${id}`, cwd, { npm_config_offline: "true" });
    expect(found).toMatchObject({ code: 0, commit: { hash: hashes.culprit, files: ["app/package.json"] } });
    const stepAt = (hash: string) => found.steps.find(({ commit }) => commit === hash);
    expect(stepAt(hashes.unbuilt)).toMatchObject({
      state: "unknown",
      why: expect.stringContaining("does not build"),
    });
    expect(stepAt(hashes.other)).toMatchObject({ state: "unknown" });
    expect([state(), leftovers()]).toEqual([before, []]);
  });

  it.each(["SIGINT", "SIGKILL"] as const)("leaves files, refs and no process after %s", async (signal) => {
    const [before, file] = [state(), join(home, signal)];
    const build = `echo $$ >${file}.new; mv ${file}.new ${file}; exec sleep 600`;
    const command = background(["bisect", id, "--build", build], cwd, { TMPDIR });
    await expect.poll(() => existsSync(file), PATIENT).toBe(true);
    expect(leftovers()).toHaveLength(1);
    command.kill(signal);
    expect(await command.ended).toMatchObject({ status: signal === "SIGINT" ? 130 : null });
    const stat = `/proc/${readFileSync(file, "utf8").trim()}/stat`;
    await expect.poll(() => !existsSync(stat) || / Z /.test(readFileSync(stat, "utf8")), PATIENT).toBe(true);
    await expect.poll(leftovers, PATIENT).toEqual([]);
    expect(state()).toEqual(before);
  });

  it("blames no commit of a shallow clone for what is older", async () => {
    history.git("clone", "--quiet", "--depth=1", `file://${history.top}`, "../shallow");
    const shallow = new History(join(home, "shallow"));
    shallow.write({ "app/built.mjs": codec("-1") });
    const found = await call(`bisect ${id} --store ${cwd}/store`, join(shallow.top, "app"), {
      npm_config_offline: "true",
    });
    expect(found).toMatchObject({ code: 2, state: "range", isOpen: true, commit: { hash: hashes.tip } });
    expect(found.err).toContain("git fetch --unshallow");
  });

  it.each([
    ["--good nowhere", "--good: nowhere is no commit", {}],
    ["--good HEAD", "--good: HEAD is not before HEAD", {}],
    ["--seed 1", "needs the command git", { PATH: TMPDIR }],
    ["--seed 2", "run bisect in a Git checkout", { GIT_CEILING_DIRECTORIES: history.top }],
  ])("refuses %s: %s", async (flags, message, env) => {
    expect(await call(`bisect ${id} ${flags}`, cwd, env)).toEqual({
      code: 254,
      err: expect.stringContaining(message),
    });
  });
});

it("checks out each commit's submodules, and keeps no file of an earlier commit", async () => {
  const [outer, inner] = ["outer", "outer/library"].map((name) => new History(join(home, name)));
  const commits = ["1", "2"].map((version) => {
    inner.commit(version, { version });
    outer.git("add", "library");
    return outer.commit(version, { ".gitmodules": "", ".gitignore": "built" });
  });
  const scratch = new Scratch(outer.top, new AbortController().signal, 600);
  onTestFinished(() => scratch.close());
  const tree = join(scratch.path, "tree");
  await checkOut(new Repository(outer.top), commits[1], tree, scratch);
  await scratch.run("it does not build", "cp library/version built", tree);
  await checkOut(new Repository(outer.top), commits[0], tree, scratch);
  expect([readFileSync(join(tree, "library/version"), "utf8"), existsSync(join(tree, "built"))]).toEqual([
    "1",
    false,
  ]);
});

it("gives up a command that hangs", async () => {
  const scratch = new Scratch(home, new AbortController().signal, 0.01);
  onTestFinished(() => scratch.close());
  await expect(scratch.run("it does not build", "sleep 600", home)).rejects.toThrow("--timeout");
});

it("tests only commits, and blames a new cell for its setting although its night's commit was rewritten", async () => {
  const history = new History(join(home, "settings"));
  const { top } = history;
  history.commit("Begin", {
    "faultline.config.mjs": CONFIG,
    "built.mjs": codec("value"),
    "suite.json": suiteOf("m"),
  });
  history.write({ "suite.json": suiteOf("lossy", { cell: { isLossy: true } }) });
  const [{ id }] = (await night(top)).tracked;
  const absent = await call(`bisect ${id}`, top);
  expect(absent).toMatchObject({
    code: 2,
    state: "unknown",
    err: expect.stringContaining("uncommitted changes"),
  });

  expect(absent.err).toContain(`the night that first showed ${id} had uncommitted changes`);

  history.git("stash", "--quiet");
  history.git("commit", "--quiet", "--amend", "--message", "Begin again");
  history.git("stash", "pop", "--quiet");
  history.git("commit", "--quiet", "--all", "--message", "Test the lossy mode");
  expect(await call(`bisect ${id}`, top)).toMatchObject({
    code: 0,
    commit: { subject: "Test the lossy mode" },
    err: expect.stringContaining("of a night is not in the history of HEAD"),
  });
});

async function checkedOut(top: string, commit: string) {
  const scratch = new Scratch(top, new AbortController().signal, 60);
  onTestFinished(() => scratch.close());
  const [source, target] = [new Repository(top), join(scratch.path, "tree")];
  await checkOut(source, commit, target, scratch);
  return { source, target, read: (file: string) => readFileSync(join(target, file), "utf8") };
}

it("gives a checkout the untracked files of variables, and none that a later commit added", async () => {
  const history = new History(join(home, "variables"));
  const compose = "services: { a: { env_file: [.env, { path: local/vars }, later.env] } }";
  const commit = history.commit("Begin", { "deploy/compose.yaml": compose });
  history.commit("Add variables", { "deploy/later.env": "" });
  history.write({ "deploy/.env": "A=1", "deploy/local/vars": "B=2" });
  const { source, target, read } = await checkedOut(history.top, commit);
  expect(lend(source, target, variableFiles(source, commit, target, ""))).toHaveLength(2);
  expect(["deploy/.env", "deploy/local/vars"].map(read)).toEqual(["A=1", "B=2"]);
});

it.each(["blob:none", "tree:0"])("checks out old commits of a clone with the filter %s", async (filter) => {
  const history = new History(join(home, filter.slice(0, 4)));
  const commits = ["1", "2", "3"].map((version) => history.commit(version, { "a/version": version }));
  const clone = `${history.top}-clone`;
  history.git("config", "uploadpack.allowFilter", "true");
  history.git("clone", "--quiet", `--filter=${filter}`, `file://${history.top}`, clone);
  expect((await checkedOut(clone, commits[1])).read("a/version")).toBe("2");
  rmSync(history.top, { recursive: true });
  await expect(checkedOut(clone, commits[0])).rejects.toThrow("cannot be fetched into this partial clone");
});

describe("a project whose installation changes a package", () => {
  const history = new History(join(home, "patched"));
  const { top } = history;
  const OFFLINE = { npm_config_offline: "true" };
  const hooked = (postinstall: string) => ({ "package.json": JSON.stringify({ scripts: { postinstall } }) });
  let id: string;
  let culprit: string;

  beforeAll(async () => {
    history.commit("Begin", {
      ...hooked("mkdir -p node_modules/codec && cp patch.mjs node_modules/codec/"),
      "faultline.config.mjs": CONFIG,
      "built.mjs": 'export * from "codec/patch.mjs";',
      "patch.mjs": codec("value"),
      "suite.json": suiteOf("m", { script: [{ f: "write" }, { f: "read" }] }),
    });
    for (const README of ["1", "2"]) history.commit("Innocent", { README });
    culprit = history.commit("Culprit", { "patch.mjs": codec("-1") });
    history.write({ "node_modules/codec/patch.mjs": codec("-1") });
    [{ id }] = (await call("suite suite.json --jobs 1", top)).tracked;
  });

  it("gives each commit its own change, and needs few runs of a sure script", async () => {
    const found = await call(`bisect ${id} --good HEAD~3`, top, OFFLINE);
    expect(found).toMatchObject({ code: 0, commit: { hash: culprit } });
    expect([found.steps[1].runs, found.steps.at(-1).counted]).toEqual([3, 38]);
  });

  it("says how to go on after Ctrl-C", async () => {
    const build = "test ! -e README || grep -q -- -1 patch.mjs || sleep 600";
    const command = background(["bisect", id, "--good", "HEAD~3", "--build", build], top, {
      TMPDIR,
      ...OFFLINE,
    });
    await expect.poll(command.output, PATIENT).toContain("passes");
    command.kill("SIGINT");
    const [good, bad] = ["HEAD~3", "HEAD"].map((name) => history.git("rev-parse", name).slice(0, 7));
    expect((await command.ended).output).toContain(
      `npx faultline bisect ${id} --build '${build}' --good ${good} --bad ${bad}\n`,
    );
  });

  it("says that nothing was tested if the commit cannot be installed", async () => {
    history.commit("Break the installation", hooked("false"));
    const { code, err } = await call(`bisect ${id} --bad HEAD`, top, OFFLINE);
    expect([code, err]).toEqual([2, expect.stringContaining("no commit could be tested")]);
    expect(err).not.toMatch(/does not show|--build/);
  });
});
