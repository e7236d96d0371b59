/** npm, pnpm and Yarn install the package as the manual says. `.ci/install managers` has the last two. */
import { exec, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { createServer } from "node:http";
import { createServer as createTcpServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { root } from "../docs/testing/pages.ts";
import { tarball } from "../testing/installation.ts";

const MANUAL = fs.readFileSync(new URL("../../docs/reference/compatibility.md", import.meta.url), "utf8");

const FILES = {
  "package.json": '{ "private": true, "type": "module" }',
  "server.ts": `import { createServer } from "node:http";
    enum Port { Http = 8080 }
    let last: number = 0;
    createServer((_, response) => response.end(String(++last))).listen(Port.Http);`,
  "system.ts": `import { resolve } from "node:path";
    import { defineSystem } from "faultline";
    export default defineSystem({
      name: "ids",
      defaults: { place: "simulated", nodes: 1, faults: [], duration: 1, rate: 10 },
      ports: [8080],
      program: () => ({ command: ["node", "--import", "tsx", resolve("server.ts")] }),
      clients: { "unique-ids": ({ http }) => ({ generate: () => http.get("/") }) },
    });`,
};

/**
 * The tests share the repository and the managers' caches. These lie outside each project, as a user's do, since the
 * checkout of `--against` hides the project's folder, and Yarn would download and build everything again.
 */
const home = fs.mkdtempSync(join(tmpdir(), "faultline-managers-home-"));
afterAll(() => fs.rmSync(home, { recursive: true }), 60_000);

/** Returns the path of a repository whose one commit has the working tree. */
function repository(): string {
  const path = join(home, "faultline.git");
  if (fs.existsSync(path)) return path;
  const options = [
    "--git-dir",
    path,
    "--work-tree",
    root,
    "-c",
    "user.name=A",
    "-c",
    "user.email=a@example.invalid",
  ];
  execFileSync("git", ["init", "--quiet", "--bare", path]);
  execFileSync("git", [...options, "add", "."], { cwd: root });
  execFileSync("git", [...options, "commit", "--quiet", "-m", "Begin"], { cwd: root });
  return path;
}

/** Yarn fails on a URL without a host, so it gets the repository from a server on this machine. */
async function gitUrlFor(manager: string, repository: string): Promise<string> {
  if (manager !== "Yarn") return `git+file://${repository}`;
  const daemon = ["daemon", "--inetd", "--export-all", "--log-destination=none", repository];
  const server = createTcpServer({ pauseOnConnect: true }, (socket) =>
    spawn("git", daemon, { stdio: [socket, socket, "ignore"] }).on("exit", () => socket.destroy()),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `git://127.0.0.1:${server.address().port}${repository}`;
}

const MANAGERS = [
  ["npm", "npm install --save-dev ", "npx --no", "package-lock.json"],
  ["pnpm", `pnpm add --store-dir ${home}/pnpm --save-dev `, "pnpm exec", "pnpm-lock.yaml"],
  ["Yarn", "yarn add --dev faultline@", "yarn", ".pnp.cjs"],
];

it.each(MANAGERS.flatMap(([name, ...rest]) => ["tarball", "Git URL"].map((from) => [name, from, ...rest])))(
  "%s installs from a %s a package that runs a TypeScript guest and calls Docker",
  async (manager, from, add, run, lock) => {
    const cwd = fs.mkdtempSync(join(tmpdir(), "faultline-managers-"));
    onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
    for (const [name, text] of Object.entries(FILES)) fs.writeFileSync(join(cwd, name), text);
    const source = from === "tarball" ? tarball(home) : await gitUrlFor(manager, repository());
    let builds = /`(allowBuilds: .*?)`/.exec(MANUAL)![1]!;
    if (from !== "tarball") {
      builds = builds.replace("{", `{ "faultline@${source}": true,`);
      fs.writeFileSync(join(cwd, ".yarnrc.yml"), `approvedGitRepositories: ["${source}"]`);
    }
    fs.writeFileSync(join(cwd, "pnpm-workspace.yaml"), builds);
    const env: NodeJS.ProcessEnv = {
      NODE_EXTRA_CA_CERTS: process.env.INSTALL_CA_CERTS,
      ...process.env,
      PATH: `${process.env.PACKAGE_MANAGERS}:${process.env.PATH}`,
      DOCKER_HOST: `unix://${cwd}/docker.sock`,
      XDG_CACHE_HOME: home,
      // As variables, these two also reach the npm with which each manager builds a package from Git.
      npm_config_audit: "false",
      npm_config_prefer_offline: "true",
      // With a folder for Node's headers, the optional addons of ssh2 do not download them.
      npm_config_nodedir: cwd,
      YARN_GLOBAL_FOLDER: join(home, "yarn"),
      YARN_ENABLE_TELEMETRY: "false",
      // Yarn holds back a release in its first days, so the test would fail just after each update of a dependency.
      YARN_NPM_MINIMAL_AGE_GATE: "0",
    };
    const sh = (line: string) =>
      promisify(exec)(line, { cwd, env }).then(
        ({ stdout, stderr }) => stdout + stderr,
        ({ code, stdout, stderr }) => `exit ${code}: ${stdout}${stderr}`,
      );
    // Yarn does not read npm's settings.
    env.YARN_NPM_REGISTRY_SERVER = (await sh("npm config get registry --silent")).trim();

    expect(await sh(add + source)).not.toMatch(/^exit /);
    expect(fs.readFileSync(join(cwd, lock), "utf8").includes("ssh2")).toBe(true);
    expect(await sh(`${run} faultline run --system ./system.ts --seed 1`)).toMatch(/^VALID.*report\.html/s);

    if (lock === ".pnp.cjs") {
      fs.writeFileSync(join(cwd, ".gitignore"), ".yarn\n.pnp.*\nstore\n");
      fs.writeFileSync(join(cwd, "suite.yaml"), "{ name: s, matrices: [{ name: m }] }");
      await sh("git init && git add . && git -c user.name=A -c user.email=a@example.invalid commit -m Begin");
      const compared = await sh(
        `${run} faultline suite --system ./system.ts --against HEAD --trials 1 --jobs 1`,
      );
      expect(compared).toMatch(/NOT WORSE|CANNOT TELL/);
    }

    const daemon = createServer((_request, response) => response.writeHead(500).end("closed for today"));
    await once(daemon.listen(join(cwd, "docker.sock")), "listening");
    onTestFinished(() => void daemon.close());
    expect(await sh(`${run} faultline run --place docker --faults none`)).toMatch(
      /^exit 254: .*closed for today/s,
    );
  },
  600_000,
);
