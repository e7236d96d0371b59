import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { split } from "shlex";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { systemTest } from "../../core/testing/thorough.ts";
import { raisedNode } from "./node-version.ts";
import { starterFiles } from "./starter.ts";
import { WORKFLOW, workflow } from "./workflow.ts";

/** The folder `app` of a repository with these files, or else its top. */
function projectWith(files) {
  const top = realpathSync(mkdtempSync(join(tmpdir(), "faultline-workflow-")));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const repository = { ".git/HEAD": "ref: refs/heads/main", ".git/objects/none": "", ".git/refs/none": "" };
  for (const [path, text] of Object.entries({ ...repository, ...files })) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), typeof text === "string" ? text : JSON.stringify(text));
  }
  return join(top, "app/package.json" in files ? "app" : "");
}
const stepsFor = (files, parts = {}) => parse(workflow(parts, projectWith(files))).jobs.nightly.steps;
const commandsFor = (files, parts = {}) =>
  stepsFor(files, parts)
    .flatMap(({ run, name }) => (name ? [] : (run ?? [])))
    .join("\n");
const manifest = (fields) => ({ "package.json": fields });
const engines = (node) => manifest({ engines: { node } });

it.each([
  [{}, 26],
  [{ ".nvmrc": "26\n" }, ".nvmrc"],
  [{ ".nvmrc": "v26.15.0\r\n", ...engines(">=18") }, ".nvmrc"],
  [{ ".nvmrc": "lts/*" }, ".nvmrc"],
  [{ ".nvmrc": "# ours\n26.20 # not yet 28\n" }, "26.20"],
  [{ ".nvmrc": "8.17.0" }, 26],
  [{ ".nvmrc": "25" }, 26],
  [{ ".nvmrc": "26.3.0" }, 26],
  [{ ".nvmrc": "lts/krypton" }, 26],
  [{ ".nvmrc": "system", ".node-version": "26" }, ".node-version"],
  [{ ".nvmrc": "28 }\n- run: other" }, 26],
  [{ ".tool-versions": "golang 1.25\nnodejs 26.16.0 22.1.0\n" }, "26.16.0"],
  [{ "mise.toml": '[tools]\nnode = "lts"\n' }, "lts/*"],
  [manifest({ volta: { node: "26.17.0" }, engines: { node: ">=20" } }), "26.17.0"],
  [manifest({ volta: { node: "24.2.0" } }), 26],
  [manifest({ devEngines: { runtime: [{ name: "node", version: "^28" }] } }), 28],
  [engines(">=28"), 28],
  [engines(">=16.14.0"), 26],
  [engines(">=20 <23"), 26],
  [engines(">=27 <30"), 27],
  [engines("^24 || ^28.1"), 28],
  [engines("22.11.x"), 26],
  [engines("26.18.x"), "26.18"],
  [engines("*"), 26],
  [{ ".nvmrc": "26", "app/package.json": { engines: { node: ">=20" } } }, "../.nvmrc"],
])("takes the version of Node from %j", (files, version) => {
  const input = /^\./.test(`${version}`) ? "node-version-file" : "node-version";
  expect(stepsFor(files)[1].with).toEqual({ [input]: version, "package-manager-cache": false });
});

it.each([
  [{}, undefined],
  [{ ".nvmrc": "26" }, undefined],
  [{ ".nvmrc": "22.11.0" }, "22.11.0"],
  [{ ".nvmrc": "lts/krypton" }, "lts/krypton"],
  [manifest({ volta: { node: "24.2.0" } }), "24.2.0"],
  [engines(">=16.14.0"), undefined],
  [engines("^20 || >=22"), undefined],
  [engines(">=20 <=26"), undefined],
  [engines(">=20 <26"), ">=20 <26"],
  [engines("^22 || ^24"), "^22 || ^24"],
])("says if the workflow cannot use the Node of %j", (files, asked) => {
  expect(raisedNode(projectWith(files))?.match(/asks for Node (.*), but/)[1]).toBe(asked);
});

const NPM = /^npm install\nnpm exec --call "faultline suite .*"$/;
const through = (name, installed = name) =>
  new RegExp(
    `^npm install --global ${installed}\n(\\S+=false )?${name} install.*\n${name} (exec|run) .*faultline suite `,
  );
const byCorepack = (name) => through(name, `corepack\ncorepack enable ${name}`);

it.each([
  [{}, NPM],
  [manifest({ packageManager: "npm@11.1.0" }), byCorepack("npm")],
  [{ "pnpm-lock.yaml": "lockfileVersion: '9.0'" }, through("pnpm")],
  [{ "pnpm-lock.yaml": "lockfileVersion: '6.0'" }, through("pnpm", "pnpm@8")],
  [
    { "pnpm-lock.yaml": "", "node_modules/.modules.yaml": "packageManager: pnpm@9.1.0" },
    through("pnpm", "pnpm@9"),
  ],
  [
    manifest({ devEngines: { packageManager: { name: "pnpm", version: "^10.2" } } }),
    through("pnpm", "pnpm@10"),
  ],
  [{ ...manifest({ packageManager: "pnpm@10.1.0" }), "yarn.lock": "" }, byCorepack("pnpm")],
  [{ "yarn.lock": "# yarn lockfile v1" }, through("yarn")],
  [{ "yarn.lock": "__metadata:\n  version: 8\n" }, through("yarn", "@yarnpkg/cli-dist@4")],
  [manifest({ volta: { yarn: "1.22.22" } }), through("yarn", "yarn@1.22.22")],
  [{ ...manifest({ packageManager: "yarn@4.19.0" }), "yarn.lock": "", ".pnp.cjs": "" }, byCorepack("yarn")],
  [{ "pnpm-workspace.yaml": "packages: [app]", "app/package.json": {} }, through("pnpm")],
  [{ "yarn.lock": "", "app/package.json": {} }, NPM],
])("installs and starts Faultline with the package manager of %j, and never with npx", (files, commands) => {
  expect(commandsFor(files)).toMatch(commands);
  expect(commandsFor(files)).not.toContain("npx");
});

it("starts the global copy if the package.json of another manager than npm cannot name Faultline", () => {
  expect(commandsFor({ "yarn.lock": "" }, { installation: "install copy", build: "build: it" })).toMatch(
    /yarn install\ninstall copy\nbuild: it\nfaultline suite /,
  );
});

it("uses no action that runs on Node 20", () => {
  const oldest = { checkout: 5, "setup-node": 5, "setup-go": 6, cache: 5, "upload-artifact": 6 };
  const actions = [...(starterFiles("go").get(WORKFLOW) ?? "").matchAll(/actions\/([\w-]+).*@v(\d+)$/gm)];
  expect(actions).toHaveLength(10);
  for (const [, name, major] of actions) expect(Number(major)).toBeGreaterThanOrEqual(oldest[name]);
});

/** What a step of these jobs gives as its outputs. */
function outputsOf(job, id, env) {
  const { run } = parse(workflow({})).jobs[job].steps.find((step) => step.id === id);
  const { stdout } = spawnSync("bash", ["-ec", `(${run}) | cat`], {
    env: { ...env, GITHUB_OUTPUT: "/dev/stdout" },
  });
  return Object.fromEntries(
    [...`${stdout}`.matchAll(/(\w+)=(\d+)/g)].map(([, name, value]) => [name, Number(value)]),
  );
}

systemTest("derives all timeouts from the budget, and ends the suite before its job", () => {
  const text = workflow({});
  expect(text).toMatch(/--budget \\?\$\{BUDGET_MINUTES\b/);
  expect(
    text.match(/timeout-minutes: .*/g).map((line) => /needs.limits.outputs.(\w+)/.exec(line)?.[1]),
  ).toEqual(["job", "step", "job", "step"]);
  for (const BUDGET_MINUTES of [5, parse(text).env.BUDGET_MINUTES, 270]) {
    const { step, job } = outputsOf("limits", "minutes", { BUDGET_MINUTES });
    expect([step > BUDGET_MINUTES, job > step, job <= 360]).toEqual([true, true, true]);
  }
});

it("gives each night a billion seeds of its own", () => {
  const firstOf = (night) =>
    Number(/--seed (\d+)/.exec(workflow({}).replace(/\$\{\{ github.run_number \}\}/, night))[1]);
  expect(firstOf("2") - firstOf("1")).toBe(1e9);
  expect(Number.isSafeInteger(firstOf("999999"))).toBe(true);
});

it("checks out all that an earlier commit needs, and keeps its results for longer than the cache does", () => {
  const steps = stepsFor({ ".gitmodules": "", ".gitattributes": "*.bin filter=lfs diff=lfs" });
  expect(steps[0].with).toEqual({ "fetch-depth": 0, submodules: "recursive", lfs: true });
  expect(steps.at(-1).with["retention-days"]).toBeGreaterThan(7);
});

// Git lists the files of attributes.
systemTest("checks out the submodules and the large files of the whole repository", () => {
  for (const folder of ["", "app/", "app/data/", "shared/"]) {
    const attributes = { [`${folder}.gitattributes`]: "*.bin filter=lfs" };
    const steps = stepsFor({ "app/package.json": {}, ".gitmodules": "", ...attributes });
    expect(steps[0].with, folder).toEqual({ "fetch-depth": 0, submodules: "recursive", lfs: true });
  }
});

it("compares a pull request with its target, builds both alike, and keeps away from the nights' cache", () => {
  const build = `make NAME="a: b" && echo 'done'`;
  const { on, jobs } = parse(workflow({ build }));
  const { steps } = jobs["pull-request"];
  expect(on).toHaveProperty("pull_request");
  expect(jobs.nightly.if).toContain("!= 'pull_request'");
  expect(steps[0].with).toEqual({ "fetch-depth": 0, "persist-credentials": false });
  expect(split(split(steps.at(-2).run)[3]).slice(3)).toEqual(["--against", "HEAD~1", "--build", build]);
  expect(JSON.stringify(steps)).not.toContain("actions/cache");
});

/** Stands in for GitHub. Each set of results has a finished and a killed night. */
const GITHUB = `
results() {
  mkdir -p "$2/findings" "$2/suites/a b/finished" "$2/suites/a b/killed"
  touch "$2/findings/$1.json" "$2/suites/a b"/{finished/summary.json,{finished,killed}/trials.jsonl}
}
gh() {
  if [ "$2" = list ]; then [ -n "$RUNS" ] && jq -r "\${!#}" <<<"$RUNS"
  else [[ " $ARTIFACTS " = *" $3 "* ]] && results "artifact-$3" "$7"; fi
}
[ -z "$CACHED" ] || results cache store
`;
const NIGHTS = ["store/suites/a b/finished/summary.json", "store/suites/a b/killed/trials.jsonl"];

/** The run 9 is tonight's, on the branch main. Each other run has its number, its event and its branch. */
const runs = (...others) =>
  JSON.stringify(
    ["9 schedule main", ...others].map((run) => {
      const [id, event, headBranch] = run.split(" ");
      return { databaseId: Number(id), event, headBranch };
    }),
  );
const restored = (...names) => [...names.map((name) => `store/findings/${name}.json`), ...NIGHTS];

systemTest.each([
  [{ CACHED: "suites-8-1", ARTIFACTS: "8" }, restored("cache")],
  [{ CACHED: "suites-7-1", ARTIFACTS: "8" }, restored("artifact-8", "cache")],
  [{ ARTIFACTS: "7" }, restored("artifact-7")],
  [{ ARTIFACTS: "8 7", RUNS: runs("8 schedule master", "7 schedule master") }, restored("artifact-8")],
  [
    { ARTIFACTS: "8 7", RUNS: runs("8 workflow_dispatch master", "7 schedule master") },
    restored("artifact-8"),
  ],
  [
    { ARTIFACTS: "8 7 6", RUNS: runs("8 pull_request main", "7 workflow_dispatch other", "6 schedule main") },
    restored("artifact-6"),
  ],
  [{}, ["warning.md"]],
  [{ RUNS: runs("8 pull_request main") }, []],
  [{ RUNS: "", CACHED: "suites-8-1" }, restored("cache")],
  // Without an answer of GitHub, the night would replace the earlier results by its own.
  [{ RUNS: "" }, [], 1],
])("restores the newest results, or says that they are lost: %#", (given, files, status = 0) => {
  const cwd = mkdtempSync(join(tmpdir(), "faultline-workflow-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const { run } = stepsFor({}).find(({ id }) => id === "memory");
  const env = {
    PATH: process.env.PATH,
    RUNS: runs("8 schedule main", "7 schedule main"),
    GITHUB_RUN_ID: "9",
    GITHUB_REF_NAME: "main",
    RUNNER_TEMP: "temp",
    GITHUB_STEP_SUMMARY: "warning.md",
  };
  expect(spawnSync("bash", ["-ec", GITHUB + run], { cwd, env: { ...env, ...given } }).status).toBe(status);
  const left = readdirSync(cwd, { recursive: true }).filter((path) => /^(?!temp).*\./.test(path));
  expect(left.sort()).toEqual(files);
});

it("uploads no copy of the latest run, which a download would write over the user's own latest run", () => {
  const steps = Object.values(parse(workflow({})).jobs).flatMap(({ steps }) => steps);
  const uploads = steps.filter(({ uses }) => uses?.includes("upload-artifact"));
  expect(uploads.map((step) => step.with.path)).toEqual(
    Array(2).fill("store\n!store/latest\n!store/*/*/members/*/*"),
  );
});
