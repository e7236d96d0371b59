/** One project, started by its own scripts on every backend. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { lacksDocker } from "../../docker/abilities.ts";
import { lacksFuse } from "../../fuse/mounts.ts";
import { program } from "../../installation.ts";
import { lacksNamespaces } from "../../processes/namespaces.ts";
import { type TestHosts, testHosts } from "../../ssh/testing/hosts.ts";
import { folderWith } from "./testing/folder.ts";

const FUSE = 0x65735546;
const FILES = {
  ".env": "TOKEN=hunter2",
  "package.json": {
    workspaces: ["notes", "counter"],
    scripts: { prestart: "mkdir -p api/logs && node prepare", start: "cd api && A=b node main" },
  },
  "prepare.js": 'require("fs").appendFileSync("api/config/value", "+")',
  "api/config/value": "given",
  "api/main.js": `const fs = require("fs"), { match, equal } = require("assert"), { env } = process;
    fs.writeFileSync("logs/out", env.A);
    if (env.PLACE === "processes")
      for (const path of ["../node_modules/framework/package.json", Buffer.from(env.REAL, "hex") + "/new"])
        fs.appendFile(path, "+", () => {});
    const files = ["config/own", env.DATA + "/api/logs/out", "config/value"];
    match(files.map((file) => fs.readFileSync(file)).join(), /^own,b,given.*\\+$/s);
    equal(fs.existsSync("../.env"), env.PLACE !== "ssh");
    const next = require("counter");
    console.log("start " + next());
    require("http").createServer((_, response) => response.end(require("hoisted") + next())).listen(8080, env.HOST);`,
  // An id repeats if a restart loses the file.
  "counter/package.json": { name: "counter" },
  "counter/count": "",
  "counter/index.js": `const fs = require("fs"), file = fs.openSync(__dirname + "/count", "a");
    if (process.env.FAULTS === "power") require("assert").equal(fs.statfsSync(__dirname).type, ${FUSE});
    module.exports = () => (fs.writeSync(file, "+"), fs.fsyncSync(file), process.env.BUG || fs.fstatSync(file).size);`,
  "node_modules/framework/package.json": {},
  "node_modules/framework/cli.js": '#!/usr/bin/env node\nrequire(process.cwd() + "/" + process.argv[2])',
  "node_modules/.bin/other": "",
  "notes/package.json": { name: "notes", scripts: { start: "framework app" } },
  "notes/views/page.html": "",
  "notes/app.js": `const fs = require("fs"), { deepEqual, equal } = require("assert");
    deepEqual([fs.readdirSync(process.env.DATA), fs.readdirSync("views")], [[], ["page.html"]]);
    equal(require("counter")(), process.env.BUG || 1);
    require("net").createServer().listen(8081, process.env.HOST);`,
  "system.mjs": `import { defineSystem } from ${JSON.stringify(program("src/index"))};
    const program = (line, files) => ({ listen, directory, plan }) => ({
      command: line.split(" "),
      env: { REAL: Buffer.from(process.cwd()).toString("hex"), HOST: listen, DATA: directory, PLACE: plan.place, FAULTS: String(plan.faults), BUG: process.env.BUG ?? "" },
      files,
    });
    export default defineSystem({
      name: "ids",
      entry: "api",
      defaults: { faults: [], duration: 1, rate: 20 },
      services: {
        api: { ports: [8080], program: program("npm start", { "api/config/own": "own" }) },
        notes: { ports: [8081], program: program("npm -w notes start") },
      },
      clients: { "unique-ids": ({ http }) => ({ generate: () => http.post("/") }) },
    });`,
};
const around = folderWith({
  "node_modules/hoisted/package.json": {},
  "node_modules/hoisted/index.js": 'module.exports = "id"',
  ...Object.fromEntries(Object.entries(FILES).map(([path, content]) => [`my project/${path}`, content])),
});
const here = join(around, "my project");
fs.symlinkSync("../counter", join(here, "node_modules/counter"));
fs.symlinkSync("../framework/cli.js", join(here, "node_modules/.bin/framework"));

const filesIn = (folder: string): { readonly [path: string]: string } =>
  Object.fromEntries(
    fs
      .readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((path) => fs.statSync(join(folder, path)).isFile())
      .map((path) => [path, fs.readFileSync(join(folder, path), "utf8")]),
  );
const before = filesIn(here);

/** Returns the run's remarks. */
function run(flags: string, prefix: readonly string[] = [], expected = [0]): string {
  const line = `run --system ./system.mjs --seed 1 --store ../store ${flags}`;
  const words = [...prefix, process.execPath, program("src/cli/main"), ...line.split(" ")];
  const { status, stdout, stderr } = spawnSync("env", words, {
    cwd: here,
    encoding: "utf8",
    timeout: 300_000,
  });
  expect(expected, stdout + stderr).toContain(status);
  expect(filesIn(here)).toEqual(before);
  return String(JSON.parse(fs.readFileSync(join(around, "store/latest/result.json"), "utf8")).remarks ?? "");
}

/** A slow machine may serve too few requests for a verdict, so the log shows that the count has survived. */
function losePower(flags: string, prefix: readonly string[] = []): void {
  run(`${flags} --faults power --target api --fault-interval 1 -d 2`, prefix, [0, 2]);
  const starts = fs
    .readFileSync(join(around, "store/latest/members/api-1.log"), "utf8")
    .match(/^start \d+/gm);
  expect(starts?.length).toBeGreaterThan(1);
  expect(starts?.at(-1)).not.toBe("start 1");
}

it.each(["simulated", "processes"])(
  "each node reads the project and changes only its own view: %s",
  (place) => {
    run(`--place ${place}`);
  },
);

describe.skipIf((lacksNamespaces() ?? lacksFuse()) !== undefined)("as root", () => {
  it("a node's changes are on its disk, and survive power losses", () => {
    losePower("--place processes");
  });

  it("a project with a mount in it, which no overlay shows, is not changed", () => {
    const script = 'mount --bind node_modules node_modules && exec "$@"';
    expect(run("--place processes", ["unshare", "--mount", "sh", "-c", script, "sh"])).toContain("overlayfs");
  });

  it("nor is it where nothing can be mounted, and the run says what is read-only", () => {
    const weak = ["setpriv", "--inh-caps=-net_admin,-sys_admin", "--bounding-set=-net_admin,-sys_admin"];
    expect(run("--place processes", weak)).toContain("node_modules");
  });

  describe.skipIf(lacksDocker() !== undefined)("docker", () => {
    it("has the project on the node's disk", () => {
      losePower("--place docker");
    });

    it("stores only what the node of a failed run has written", () => {
      run("--place docker", ["BUG=same"], [1]);
      expect(Object.keys(filesIn(join(around, "store/latest/members/api-1"))).sort()).toEqual([
        "api/config/own",
        "api/config/value",
        "api/logs/out",
        "counter/count",
      ]);
    });
  });

  describe("ssh", () => {
    let hosts: TestHosts;
    beforeAll(async () => {
      hosts = await testHosts({ ownPids: true });
    });
    afterAll(() => hosts.close());

    const path = (): string[] => [`PATH=${hosts.bin}${delimiter}${process.env.PATH}`];

    it("has the project without its .env, and says so", () => {
      expect(run("--hosts h1", path())).toContain("ssh.copy=.env");
    });

    it("has the project on the node's disk", () => {
      losePower("--hosts h1", path());
    });
  });
});
