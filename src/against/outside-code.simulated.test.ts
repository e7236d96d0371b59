/** The limits of a night through the built command line, for a store whose program lies outside the repository. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { History } from "../checkout/testing/history.ts";
import { CommandLine } from "../cli/testing/command-line.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-outside-code-test-"));
const PATIENT = { timeout: 240_000 };
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(home, { recursive: true });
});

const server = (ms) => `import { createServer } from "node:http";
let next = 0;
createServer((_, reply) => setTimeout(() => reply.end(String(next++)), ${ms})).listen(Number(process.argv[2]), process.argv[3]);
`;
/** `program` is an expression, and `helper` is a further argument. */
const configOf = (program, helper = "") => `import { defineSystem } from "faultline";
const own = new URL("server.mjs", import.meta.url).pathname;
const env = { CANDIDATE: process.env.CANDIDATE ?? "", PACE: process.env.PACE ?? "10" };
export default { systems: [defineSystem({
  name: "cell",
  ports: [8080],
  defaults: { place: "simulated", nodes: 1, workload: "unique-ids", duration: 1, rate: 10, faults: [] },
  program: ({ listen }) => ({ command: ["node", ${program}, "8080", listen, "${helper}"], env }),
  clients: { "unique-ids": ({ address }) => ({ generate: async () => (await fetch("http://" + address + ":8080")).text() }) },
})] };
`;
const SAVE = "--save-reference reference.json";
const suiteOf = (reference = "reference.json") => ({
  "suite.yaml": JSON.stringify({
    name: "s",
    reference,
    maxSlowdown: { latency: 20 },
    matrices: [{ name: "m", seeds: 2 }],
  }),
});
const NOT_CHECKED = { code: 2, limits: [{ step: expect.stringContaining("--save-reference") }] };

function project(config, files = {}) {
  const folder = mkdtempSync(join(home, "project-"));
  const install = (name, ms) => {
    writeFileSync(join(folder, name), server(ms));
    return join(folder, name);
  };
  const history = new History(join(folder, "repository"));
  const first = history.commit("Begin", {
    ".gitignore": "store*\n",
    "faultline.config.mjs": config(install("kv.mjs", 10)),
    ...suiteOf(),
    ...files,
  });
  let seed = 0;
  const call = async (line, env) => {
    const { code, out, err } = await commandLine.run(`${line} --json`.split(" "), { cwd: history.top, env });
    const result = out ? JSON.parse(out) : {};
    return { code, err, ...result, limits: result.declarations?.filter(({ kind }) => kind === "limit") };
  };
  const night = (env, flags = "") => {
    seed += 1000;
    return call(`suite --jobs 1 --shrink-budget 0 --seed ${seed} ${flags}`.trim(), env);
  };
  const shards = async (...environments) => {
    for (const [i, env] of environments.entries()) {
      rmSync(join(history.top, `store-${i}`), { recursive: true, force: true });
      await call(`suite --jobs 1 --seed 500 --shard ${i + 1}/2 --store store-${i}`, env);
    }
  };
  const merge = (env) => call("merge store-0 store-1", env);
  return { history, first, install, night, shards, merge };
}

it("notices that a program outside the repository was replaced", PATIENT, async () => {
  const { history, first, install, night } = project((kv) => configOf(`"${kv}"`));
  const setting = await night({}, SAVE);
  expect(setting, setting.err).toMatchObject({ code: 0, trend: { references: [{ isSetTonight: true }] } });
  expect(await night()).toMatchObject({ code: 0, limits: [{ result: "held" }] });
  install("kv.mjs", 40);
  expect(await night()).toMatchObject({ code: 1 });
  history.commit("Name a commit", suiteOf(first));
  expect(await night()).toMatchObject(NOT_CHECKED);
  expect(await night({}, "--build :")).toMatchObject(NOT_CHECKED);
});

it("notices that a variable of any name selects another program", PATIENT, async () => {
  const { install, night } = project(() => configOf("process.env.CANDIDATE"));
  expect(await night({ CANDIDATE: install("a.mjs", 10) }, SAVE)).toMatchObject({ code: 0 });
  expect(await night({ CANDIDATE: install("b.mjs", 40) })).toMatchObject({ code: 1 });
});

it("notices that a variable selects a module which the project's own program loads", PATIENT, async () => {
  const files = { "server.mjs": "import(process.env.CANDIDATE);" };
  const { history, first, install, night } = project(() => configOf("own"), files);
  history.commit("Name a commit", suiteOf(first));
  expect(await night({ CANDIDATE: install("b.mjs", 40) })).toMatchObject(NOT_CHECKED);
});

it("does not let a merge measure other code than its shards have run", PATIENT, async () => {
  const { install, night, shards, merge } = project((kv) => configOf(`process.env.CANDIDATE ?? "${kv}"`));
  await night({}, SAVE);
  const env = { CANDIDATE: install("b.mjs", 40) };
  await shards(env, env);
  expect(await merge()).toMatchObject({ code: 2, limits: [{ step: expect.stringContaining("CANDIDATE") }] });
  expect(await merge(env)).toMatchObject({ code: 1 });
  await shards(env, {});
  expect(await merge(env)).toMatchObject({ code: 2, limits: [{ why: expect.stringContaining("b.mjs") }] });
});

it("lets a merge measure only with the variables of its shards", PATIENT, async () => {
  const files = { "server.mjs": server("Number(process.env.PACE)") };
  const { history, first, shards, merge } = project(() => configOf("own"), files);
  history.commit("Name a commit", suiteOf(first));
  await shards({ PACE: "40" }, { PACE: "40" });
  expect(await merge()).toMatchObject({ code: 2, limits: [{ step: expect.stringContaining("PACE") }] });
  expect(await merge({ PACE: "40" })).toMatchObject({ code: 0, limits: [{ result: "held" }] });
});

it(
  "measures the commit beside an outside program, and says that it misses a change of that program",
  PATIENT,
  async () => {
    const files = { "server.mjs": server(10) };
    const { history, first, night } = project((kv) => configOf("own", kv), files);
    history.commit("Name a commit", suiteOf(first));
    expect(await night()).toMatchObject({
      code: 0,
      trend: {
        references: [{ kind: "commit", outside: [expect.stringContaining("kv.mjs"), "installed software"] }],
      },
    });
  },
);

it("measures the commit if its build installs the program outside the repository", PATIENT, async () => {
  const { history, install, night } = project((kv) => configOf(`"${kv}"`));
  const scripts = { build: `cp server.mjs ${install("kv.mjs", 10)}` };
  const files = { "server.mjs": server(10), "package.json": JSON.stringify({ scripts }) };
  history.commit("Name a commit", suiteOf(history.commit("Install the server", files)));
  expect(await night()).toMatchObject({ code: 0, trend: { references: [{ kind: "commit" }] } });
  history.commit("Be slower", { "server.mjs": server(40) });
  install("kv.mjs", 40);
  expect(await night()).toMatchObject({ code: 1 });
});
