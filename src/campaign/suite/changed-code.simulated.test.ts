/** A night must not mix the runs of two versions of a system, nor pass old code off as its commit. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { suite } from "../../campaigns.ts";
import { History } from "../../checkout/testing/history.ts";
import { CommandLine, NODE } from "../../cli/testing/command-line.ts";
import { tiny } from "../hunt/testing/tiny.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-changed-code-"));
const commandLine = new CommandLine();
afterAll(async () => {
  await commandLine.close();
  rmSync(home, { recursive: true });
});

const CONFIG = `
import { defineConfig, defineSystem, request, serve } from "faultline";
import { stored } from "./built.mjs";
export default defineConfig({ systems: [defineSystem({
  name: "cell",
  build: ["cp", "server.txt", "built.mjs"],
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
const SOURCE = "export const stored = (value) => value;\n";

it("stops if its build changes what the config has imported, and is not resumed with other code", async () => {
  const history = new History(join(home, "project"));
  history.commit("Begin", {
    ".gitignore": "built.mjs\nstore\nnode_modules\n",
    "faultline.config.mjs": CONFIG,
    "package-lock.json": "{}",
    "server.txt": SOURCE,
    "suite.json": JSON.stringify({ name: "s", matrices: [{ name: "m" }] }),
  });
  history.write({ "built.mjs": `${SOURCE}// Old\n` });
  const call = (line: string) => commandLine.run(line.split(" "), { cwd: history.top, node: NODE });
  const night = () => call("suite suite.json --jobs 1 --json");
  expect(await night()).toMatchObject({ code: 254, err: expect.stringContaining("has changed built.mjs") });
  const { directory } = JSON.parse((await night()).out);
  const resume = () => call(`suite --jobs 1 --resume ${directory}`);
  expect(await resume()).toMatchObject({ code: 0 });

  history.write({ "package-lock.json": '{ "packages": {} }' });
  expect(await resume()).toMatchObject({ code: 254, err: expect.stringContaining("other packages") });

  history.write({ "package-lock.json": "{}", "server.txt": `${SOURCE}// Changed\n` });
  expect(await resume()).toMatchObject({ code: 254, err: expect.stringContaining("built.mjs differs") });
});

const NAMED = `services: { api: { ports: [8080], program: () => ({ command: ["npm", "start"] }) } }`;
const COMPOSED = `compose: { file: "compose.yaml" }`;

it.each([
  ["a start script", NAMED, ""],
  ["a Dockerfile that copies the build", COMPOSED, ""],
  ["a Dockerfile whose build is skipped", COMPOSED, "RUN npm run build"],
])("builds before a night, or stops: %s", async (name, nodes, step) => {
  const server = (reply: string) =>
    `require("http").createServer((_, response) => { ${reply} }).listen(8080);`;
  const manifest = (scripts: object) =>
    JSON.stringify({ scripts: { start: "node dist/server", ...scripts } });
  const history = new History(join(home, name.replaceAll(" ", "-")));
  history.commit("Add a bug", {
    ".gitignore": "dist\nstore\nnode_modules\n",
    "faultline.config.mjs": `import { defineConfig, defineSystem, defineWorkload } from "faultline";
      const ping = defineWorkload({ name: "ping", operations: ({ read }) => ({ get: read({ run: ({ http }) => http.get("/") }) }) });
      export default defineConfig({ systems: [defineSystem({
        name: "app", workloads: [ping], defaults: { place: "simulated", duration: 1, rate: 20, faults: [] }, ${nodes},
      })] });`,
    "compose.yaml": "services: { api: { build: ., ports: [8080] } }",
    Dockerfile: `FROM node:26\nWORKDIR /app\nCOPY . .\n${step}\nCMD ["npm", "start"]\n`,
    "package.json": manifest({}),
    "server.txt": server('throw new Error("bug")'),
    "suite.json": JSON.stringify({ name: "s", matrices: [{ name: "m" }] }),
  });
  history.write({ "dist/server.js": server('response.end("null")') });
  const night = (...flags: string[]) =>
    commandLine.run(["suite", "suite.json", "--jobs=1", "--shrink-budget=0", ...flags], {
      cwd: history.top,
      node: NODE,
    });
  expect(await night()).toMatchObject({ code: 254, err: expect.stringContaining("old build") });
  expect(await night("--build=true")).toMatchObject({ code: 0 });
  history.write({ "package.json": manifest({ build: "cp server.txt dist/server.js" }) });
  expect(await night()).toMatchObject({ code: 1 });
});

it("warns if a program outside the project or a variable has changed since the start", async () => {
  const program = join(home, "outside.mjs");
  const server = `import { createServer } from "node:http";
    createServer((request, response) => response.end("null")).listen(8080);`;
  writeFileSync(program, server);
  const history = new History(join(home, "outside"));
  history.commit("Begin", {
    ".gitignore": "store\nnode_modules\n",
    "faultline.config.mjs": `import { defineConfig, defineSystem, defineWorkload } from "faultline";
      const ping = defineWorkload({ name: "ping", operations: ({ read }) => ({ get: read({ run: ({ http }) => http.get("/") }) }) });
      export default defineConfig({ systems: [defineSystem({
        name: "outside", ports: [8080], workloads: [ping],
        defaults: { nodes: 1, duration: 1, rate: 20, faults: [] },
        program: () => ({ command: ["node", "${program}"], env: { FLAVOUR: process.env.FLAVOUR } }),
      })] });`,
    "suite.json": JSON.stringify({ name: "s", matrices: [{ name: "m" }] }),
  });
  const call = (line: string, FLAVOUR = "plain") =>
    commandLine.run(line.split(" "), { cwd: history.top, node: NODE, env: { FLAVOUR } });
  const resume = `suite --jobs 1 --resume ${JSON.parse((await call("suite suite.json --jobs 1 --json")).out).directory}`;
  expect((await call(resume)).err).not.toContain("two versions");
  expect((await call(resume, "other")).err).toContain("the variable FLAVOUR has another value");
  writeFileSync(program, `${server}// Changed\n`);
  expect((await call(resume)).err).toContain("outside.mjs was replaced");
});

it("says that it cannot compare a system that is in no file, and what its limits leave out", async () => {
  const warnings: string[] = [];
  const onEvent = (event) => event.kind === "warning" && warnings.push(event.message);
  const options = { store: join(home, "store"), config: { systems: [tiny] }, onEvent };
  const given = {
    name: "s",
    base: { system: "tiny", workload: "counter", faults: [], duration: 2 },
    maxSlowdown: { latency: 50 },
    reference: join(home, "reference.json"),
    matrices: [{ name: "m" }, { name: "search", hunt: true }],
  };
  const { directory, scope } = await suite(given, {
    ...options,
    saveReference: join(home, "reference.json"),
  });
  expect(scope.notCompared.map(({ what }) => what)).toEqual(
    expect.arrayContaining(['slowdowns in the test "search"', expect.stringContaining("more CPU work")]),
  );
  expect(warnings.join()).not.toContain("configFile");
  await suite(given, { ...options, resume: directory });
  expect(warnings.join()).toContain("configFile");
});
