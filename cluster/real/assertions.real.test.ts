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

async function run(place: string, server: string, flags: string) {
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
        command: [backend === "docker" ? "node" : process.execPath, "server.cjs", listen],
      }),
      clients: { "unique-ids": ({ address }) => ({ generate: async () => (await fetch("http://" + address + ":8471")).text() }) },
    };`,
  );
  const plan = `--place ${place} --nodes 1 -w unique-ids ${flags} -v --store ${place}`;
  const words = [program("src/cli/main"), "run", "--system", `./${place}.mjs`, ...plan.split(" ")];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd: home, encoding: "utf8" });
  expect(status, stdout + stderr).toBe(1);
  return stdout;
}

it.each(["processes", "docker"])("outlast a process that empties their file: %s", async (place) => {
  const stdout = await run(place, ERASING, "-f none -d 6s --shrink-budget 0");
  expect(stdout).toContain('always("it is kept") was false on n1');
  expect(stdout).toContain("process of n1 emptied the file");
});

it.each(["processes", "docker"])("are read from every life of a node: %s", async (place) => {
  const stdout = await run(place, SERVER, "-f kill -d 3s --fault-interval 1s");
  expect(stdout).not.toContain("emptied the file");
  expect(stdout).toContain('always("it has a marker") was false on n1: {"pid":"1"}');
  const { reached } = JSON.parse(fs.readFileSync(join(home, place, "latest/result.json"), "utf8"));
  expect(reached["sometimes: it restarts"]).toBeGreaterThan(0);
});
