import { spawnSync } from "node:child_process";
import { delimiter } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { lacksDocker } from "../../docker/abilities.ts";
import { program } from "../../installation.ts";
import { lacksNamespaces } from "../../processes/namespaces.ts";
import { testHosts } from "../../ssh/testing/hosts.ts";
import { folderWith } from "./testing/folder.ts";

const cwd = folderWith({
  "api.cjs": `const server = () => require("http").createServer((_, response) => response.end(crypto.randomUUID()));
    server().listen(8081, "127.0.0.1", () => server().listen({ port: "8080", host: "localhost" }));`,
  "system.mjs": `import { defineSystem } from ${JSON.stringify(program("src/index"))};
    const program = () => ({ command: ["node", "api.cjs"], exposesLocalhost: !process.env.HIDDEN });
    export default defineSystem({
      name: "ids",
      defaults: { faults: [], duration: 1, rate: 20 },
      services: { api: { ports: [8080, 8081], replicas: 2, program } },
      clients: { "unique-ids": ({ http, address }) => ({ generate: () => http.post("http://" + address + ":8081/") }) },
    });`,
});
const isRoot = lacksNamespaces() === undefined;

function run(flags: string, ...prefix: string[]) {
  const words = `run --system ./system.mjs --seed 1 ${flags}`.split(" ");
  const { status, stdout, stderr } = spawnSync(
    "env",
    [...prefix, process.execPath, program("src/cli/main"), ...words],
    {
      cwd,
      encoding: "utf8",
      timeout: 100_000,
    },
  );
  return `${status} ${stdout}${stderr}`;
}

it.each(["simulated", "processes"])("clients reach an exposed server: %s", (place) => {
  expect(run(`--place ${place}`)).toMatch(/^0 /);
});

it.skipIf(lacksDocker() !== undefined)("also in Docker", () => {
  expect(run("--place docker")).toMatch(/^0 /);
});

it.runIf(isRoot)("also on a host, and where nodes share the machine's network", async () => {
  const hosts = await testHosts({ ownPids: true });
  onTestFinished(() => hosts.close());
  expect(run("--hosts h1", `PATH=${hosts.bin}${delimiter}${process.env.PATH}`)).toMatch(/^0 /);
  const weak = ["setpriv", "--inh-caps=-net_admin,-sys_admin", "--bounding-set=-net_admin,-sys_admin"];
  expect(run("--place processes", ...weak)).toMatch(/^0 /);
});

it.runIf(isRoot).each(["simulated", "processes"])("otherwise the boot fails with the remedy: %s", (place) => {
  expect(run(`--place ${place}`, "HIDDEN=1")).toMatch(/^254 .*exposesLocalhost: true/s);
});
