/** A node of a Compose file sees in the simulator what it sees in Docker: files, arguments, folder and variables. */
import fs from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { lacksDocker } from "../../cluster/docker/abilities.ts";
import { connect } from "../../cluster/docker/daemon/engine.ts";
import { importImage, withLibraries } from "../../cluster/docker/images/local.ts";
import { onPath } from "../../cluster/installation.ts";
import { CommandLine } from "../cli/testing/command-line.ts";
import { folder } from "./testing/folder.ts";

const BASE = "faultline-test-images:1";
const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/** What a shell, or Faultline on one of the backends, adds. */
const ADDED = /^(PWD|OLDPWD|SHLVL|_|FAULTLINE_.*|ANTITHESIS_.*|TZ|LANG|TMPDIR|OPENSSL_ia32cap)$/;
/** One cluster cannot have a node for each case. */
const NODES = 5;
const SETUP_MS = 280_000;

const [project, output] = [folder("src/project/testdata/images"), folder()];
const cases = Object.entries(parse(fs.readFileSync(join(project.home, "dockerfiles.yaml"), "utf8")));
const services = cases.map(([, { look = "", build, service }], i) => [
  `s${i}`,
  {
    ...service,
    build: { dockerfile: `${i}.Dockerfile`, ...build },
    environment: { LOOK: look, ...service?.environment },
  },
]);
const files = {
  "conf/a.json": '"a"',
  "conf/b.json": '"b"',
  "conf/.hidden.json": "",
  "conf/with space.txt": "text",
  "conf/deep/c.json": '"c"',
  "branching.sh":
    '#!/bin/sh\nif [ -d /app/sub ]; then echo "$WHO" > sub/written; fi\ncd sub && exec node ../probe.cjs "$@"',
  "start.sh": '#!/bin/sh\nset -e\nexport STARTED=$0\nexec "$@"\n',
  "node_modules/dep/index.js": 'module.exports = require("./inner");',
  "node_modules/dep/inner.js": "module.exports = __filename;",
  "lib/folder/index.js":
    'module.exports = [require("../settings"), require.resolve("dep", { paths: [__dirname] })];',
  "lib/child.cjs":
    'process.send?.(__filename); require("node:worker_threads").parentPort?.postMessage(__dirname);',
  "lib/main.mjs": `import { fork } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { Worker } from "node:worker_threads";
import dep from "dep";
const told = [fork("src/child.cjs"), new Worker("./src/child.cjs")].map(async (each) => (await once(each, "message"))[0]);
const absent = await import("../conf/a.json").catch(({ code }) => code);
globalThis.loaded = [import.meta.url, dep, createRequire(import.meta.url)("./folder"), absent, await Promise.all(told)];
await import("../probe.cjs");`,
};
const firsts = [...cases.keys()].filter((i) => i % NODES === 0);
for (const first of firsts) {
  files[`${first}.yaml`] = JSON.stringify({
    services: Object.fromEntries(services.slice(first, first + NODES)),
    configs: { inline: { content: "given" } },
    secrets: { token: { file: "conf/b.json" } },
  });
  files[`${first}.mjs`] = `import fs from "node:fs";
import { defineSystem } from "faultline";
export default defineSystem({
  name: "images",
  compose: "${first}.yaml",
  ports: [7000],
  ready: async ({ http, node }) => fs.writeFileSync(${JSON.stringify(`${output.home}/${first}`)} + node, JSON.stringify(await http.get("/"))),
  clients: { register: () => ({ read: () => null, write() {} }) },
});`;
}
for (const [i, [, { dockerfile, ignore = "" }]] of cases.entries()) {
  const head = `ARG BASE=${BASE} GLOBAL=global HIDDEN=hidden\nFROM $BASE AS base\nWORKDIR /app\n`;
  files[`${i}.Dockerfile`] = (head + dockerfile).replace(/^FROM \$BASE.*/gm, `$&\nENV PATH=${PATH}`);
  files[`${i}.Dockerfile.dockerignore`] = ignore;
}
for (const [path, text] of Object.entries(files)) {
  fs.mkdirSync(dirname(join(project.home, path)), { recursive: true });
  fs.writeFileSync(join(project.home, path), text);
}
fs.symlinkSync("deep/c.json", join(project.home, "conf/linked"));

const commands = new CommandLine();
afterAll(() => commands.close());

async function seenWith(flags: string) {
  for (const first of firsts) {
    const line = `run --system ./${first}.mjs --faults none --duration 0.1s --shrink-budget 0 --set availability.minority=false ${flags}`;
    const { code, out, err } = await commands.run(line.split(" "), { cwd: project.home });
    // The client stores nothing, so the verdict is of no interest.
    expect(code, out + err).toBeLessThan(3);
  }
  return cases.map((_, i) => {
    const file = join(output.home, `${i - (i % NODES)}n${(i % NODES) + 1}`);
    const { env, ...rest } = JSON.parse(fs.readFileSync(file, "utf8"));
    fs.rmSync(file);
    // A Linux program also gets the folder of this machine's Node.
    env.PATH = env.PATH.split(":").filter(
      (each) => each.startsWith("/app") || PATH.split(":").includes(each),
    );
    return { ...rest, env: Object.fromEntries(Object.entries(env).filter(([name]) => !ADDED.test(name))) };
  });
}

describe.skipIf(lacksDocker() !== undefined)("a node sees what its container sees", () => {
  let real: object[];

  beforeAll(async () => {
    const tools = "sh mkdir rm cp mv ln chmod touch".split(" ").map((name) => [`/bin/${name}`, onPath(name)]);
    const programs = new Map([["/usr/local/bin/node", process.execPath], ...tools]);
    const users = { path: "/etc/passwd", mode: 0o644, content: Buffer.from("root:x:0:0::/root:/bin/sh\n") };
    await importImage(await connect(), BASE, [users, ...withLibraries(programs)]);
    real = await seenWith("--place docker");
  }, SETUP_MS);

  describe.each([
    ["as a guest", "--place simulated"],
    ["as a Linux program", "--place simulated --set linuxPrograms=images"],
  ])("%s", (_, flags) => {
    let simulated: object[];

    beforeAll(async () => {
      simulated = await seenWith(flags);
    }, SETUP_MS);

    it.each(cases.map(([name], i) => [name, i]))("with %s", (_, i) => expect(simulated[i]).toEqual(real[i]));
  });
});
