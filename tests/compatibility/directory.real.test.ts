/** In 0.2.0, a service's `directory` is also its working directory, and holds only its own files. */
import { expect, it } from "vitest";
import { lacksDocker } from "../../cluster/docker/abilities.ts";
import { lacksFuse } from "../../cluster/fuse/mounts.ts";
import { program } from "../../cluster/installation.ts";
import { folderWith } from "../../cluster/services/start/testing/folder.ts";
import { faultline } from "./testing/command-line.ts";

const POWER = "--faults power --fault-interval 1";
const OWN = `fs.existsSync("a");
  fs.writeFileSync(DIR + "/a", "1");
  fs.writeFileSync("new", fs.readFileSync("a"));
  fs.renameSync("new", DIR + "/b");
  assert.deepEqual(fs.readdirSync(DIR).sort(), ["a", "b", "conf"]);`;

function runnerOf(code: string, fields = "") {
  const home = folderWith({
    "views/page.html": "",
    "api.cjs": `const fs = require("fs"), assert = require("assert"), { DIR, HOST } = process.env;
      ${code}
      require("http").createServer((_, response) => response.end(crypto.randomUUID())).listen(8080, HOST);`,
    "system.mjs": `import { defineSystem } from ${JSON.stringify(program("src/index"))};
      const program = ({ listen, directory }) => ({
        command: ["node", "./api.cjs"], env: { HOST: listen, DIR: directory }, ${fields}
      });
      export default defineSystem({
        name: "ids",
        defaults: { faults: [], duration: 2, rate: 20 },
        services: { api: { ports: [8080], program } },
        clients: { "unique-ids": ({ http }) => ({ generate: () => http.post("/") }) },
      });`,
  });
  return (flags: string) => faultline(`run --system ./system.mjs --seed 1 --place ${flags}`.split(" "), home);
}

const programs = {
  "reaches its files by both paths": runnerOf(`fs.writeFileSync("conf", ""); ${OWN}`),
  "has files": runnerOf(OWN, 'files: { conf: "" }'),
  "lists its working directory": runnerOf(
    'assert.deepEqual(fs.readdirSync("."), []);',
    "env: { HOST: listen }",
  ),
};
const reading = runnerOf('fs.readFileSync("views/page.html");');
const HIDDEN = 'assert(fs.existsSync("VIEWS".toLowerCase()));';
const [unknown, asking] = [runnerOf(HIDDEN), runnerOf(HIDDEN, 'worksIn: "project"')];

/** A slow machine may serve too few requests for a verdict. */
async function expectToServe(ended: ReturnType<typeof faultline>) {
  const { status, stdout, stderr } = await ended;
  expect([0, 2], stdout + stderr).toContain(status);
}

for (const [flags, lack] of [
  ["simulated", undefined],
  ["processes", undefined],
  [`processes ${POWER}`, lacksFuse()],
  ["docker", lacksDocker()],
] as const)
  it.skipIf(lack !== undefined).each(Object.entries(programs))(
    `${flags}: a program that %s`,
    async (_, run) => {
      await expectToServe(run(flags));
    },
  );

it("a program gets the project if it names one of its files, or asks for it", async () => {
  for (const run of [reading, asking]) await expectToServe(run("processes"));
  expect(await unknown("processes")).toMatchObject({
    status: 254,
    stderr: expect.stringContaining('worksIn: "project"'),
  });
});
