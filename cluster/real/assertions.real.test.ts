/** Assertions of real programs, through the command line. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { connect } from "../docker/daemon/engine.ts";
import { localImage } from "../docker/images/local.ts";
import { find } from "../docker/images/obtain.ts";
import { program } from "../installation.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-assertions-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

/** Empties the file as an SDK does, and fails only in its first life: that has to be read before the restart. */
const SERVER = `
const fs = require("node:fs");
const { always, sometimes } = require("./assert.cjs");
fs.writeFileSync(process.env.ANTITHESIS_OUTPUT_DIR + "/sdk.jsonl", "");
always(fs.existsSync("marker"), "it has a marker", { pid: 1n });
sometimes(fs.existsSync("marker"), "it restarts");
fs.writeFileSync("marker", "");
require("node:http").createServer((_, response) => response.end(crypto.randomUUID())).listen(8471, process.argv[2]);
`;

/** Fails an assertion, and empties the file later, as the SDK of a second process does. */
const ERASING = `
const fs = require("node:fs");
require("./assert.cjs").always(false, "it is kept");
setTimeout(() => fs.writeFileSync(process.env.ANTITHESIS_SDK_LOCAL_OUTPUT, ""), 3000);
require("node:http").createServer((_, response) => response.end(crypto.randomUUID())).listen(8471, process.argv[2]);
`;

async function played(place: string, server: string, flags: string, init: string[][] = []) {
  const image = localImage();
  if (place === "docker" && (await find(await connect(), image.name)) === undefined)
    await image.make(await connect());
  const files = {
    "server.cjs": server,
    "assert.cjs": fs.readFileSync(fileURLToPath(new URL("../../dist/assert.cjs", import.meta.url)), "utf8"),
  };
  fs.writeFileSync(
    join(home, `${place}.mjs`),
    `export default {
      name: "asserting", ports: [8471], image: ${JSON.stringify(image.name)},
      program: ({ listen, backend }) => ({
        files: ${JSON.stringify(files)},
        init: ${JSON.stringify(init)}.map((words) => [backend === "docker" ? "node" : process.execPath, ...words]),
        command: [backend === "docker" ? "node" : process.execPath, "server.cjs", listen],
      }),
      clients: { "unique-ids": ({ address }) => ({ generate: async () => (await fetch("http://" + address + ":8471")).text() }) },
    };`,
  );
  const plan = `--place ${place} --nodes 1 -w unique-ids ${flags} -v --store ${place}`;
  const words = [program("src/cli/main"), "run", "--system", `./${place}.mjs`, ...plan.split(" ")];
  return spawnSync(process.execPath, words, { cwd: home, encoding: "utf8" });
}

async function run(place: string, server: string, flags: string, expected = 1, init: string[][] = []) {
  const { status, stdout, stderr } = await played(place, server, flags, init);
  expect(status, stdout + stderr).toBe(expected);
  return stdout;
}

it.each(["processes", "docker"])("outlast a process that empties their file: %s", async (place) => {
  const stdout = await run(place, ERASING, "-f none -d 6s --shrink-budget 0");
  expect(stdout).toContain('always("it is kept") was false on n1');
  expect(stdout).toContain("process of n1 emptied the file");
});

it.each(["processes", "docker"])("are read from a step of init: %s", async (place) => {
  const init = [["-e", "require('./assert.cjs').always(false, 'init is sound')"]];
  const server = SERVER.replace(/^always.*/m, "");
  const stdout = await run(place, server, "-f none -d 1s --shrink-budget 0", 1, init);
  expect(stdout).toContain('always("init is sound") was false on n1');
  expect(stdout).not.toContain("emptied the file");
});

it.each(["processes", "docker"])("are named as unread if they are erased at once: %s", async (place) => {
  const server = ERASING.replace(/setTimeout\(\(\) => (.*), 3000\)/, "$1");
  const { stdout } = await played(place, server, "-f none -d 1s --shrink-budget 0");
  // The file may happen to be read between the two writes.
  expect(stdout).toMatch(/n1\s+from\s+before\s+its\s+file\s+was\s+emptied|"it is kept"\) was false/);
});

it("keep a run from passing if one process empties the file of another", async () => {
  const stdout = await run("processes", ERASING.replace("false", "true"), "-f none -d 5s", 2);
  expect(stdout).toContain("process of n1 emptied the file");
});

it("are complete if nothing empties their file", async () => {
  const server = ERASING.replace("false", "true").replace(/^setTimeout.*/m, "");
  expect(await run("processes", server, "-f kill -d 3s --fault-interval 1s", 0)).not.toContain("emptied");
});

it.each(["processes", "docker"])("are read from every life of a node: %s", async (place) => {
  const stdout = await run(place, SERVER, "-f kill -d 3s --fault-interval 1s");
  expect(stdout).not.toContain("emptied the file");
  expect(stdout).toContain('always("it has a marker") was false on n1: {"pid":"1"}');
  const { reached } = JSON.parse(fs.readFileSync(join(home, place, "latest/result.json"), "utf8"));
  expect(reached["sometimes: it restarts"]).toBeGreaterThan(0);
});
