/** What `init` writes is enough for another machine. */
import { execSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { folder } from "./testing/folder.ts";

const MAIN = join(import.meta.dirname, "../../dist/src/cli/main.js");
const env = { NODE_EXTRA_CA_CERTS: process.env.INSTALL_CA_CERTS, ...process.env, npm_config_audit: "false" };
// With a folder for Node's headers, the optional addons of ssh2 do not download them.
const sh = (line: string, cwd: string): string =>
  execSync(line, { cwd, env: { ...env, npm_config_nodedir: cwd }, encoding: "utf8", stdio: "pipe" });

describe("a project that had Faultline from outside its folder", () => {
  const [source, project, checkout] = [folder(), folder(), folder()];

  it("installs and runs in a fresh checkout, by its lock file and its workflow", async () => {
    writeFileSync(join(source.home, "package.json"), '{ "name": "faultline", "version": "0.2.0" }');
    writeFileSync(join(project.home, ".gitignore"), "*.tgz");
    sh(`git init && npm init -y && npm install --save-dev ${source.home}`, project.home);
    sh(`node ${MAIN} init service`, project.home);
    sh(`git add . && git checkout-index --all --prefix=${checkout.home}/`, project.home);
    for (const { home } of [source, project]) rmSync(home, { recursive: true });
    expect(existsSync(join(checkout.home, "node_modules"))).toBe(false);

    sh("npm ci --dry-run", checkout.home);
    const { jobs } = parse(readFileSync(join(checkout.home, ".github/workflows/faultline.yml"), "utf8"));
    const [install, suite] = jobs.nightly.steps.flatMap(({ run }) => (run?.startsWith("npm ") ? run : []));
    const run = suite.replace(/suite suite\.yaml.*\}\}/, "run -f none -d 2s --rate 10 -s 1");
    // The shell does not find the program, so npm has not looked for a package.
    expect(() => sh(run, checkout.home)).toThrow(/faultline: (command )?not found/);
    sh(install, checkout.home);
    expect(sh(run, checkout.home)).toMatch(/\bVALID/);
  });
});

describe.each([
  ["file:../faultline-0.2.0.tgz", false],
  ["git+ssh://git@example.com/faultline.git", false],
  ["file:vendor/faultline.tgz", true],
  ["^0.2.0", false],
  ["npm:faultline@0.2.0", false],
  ["npm:@example/faultline@^0.2.0", true],
])("the dependency %s", (faultline, isKept) => {
  const { home, cli } = folder();

  it(isKept ? "is kept" : "is replaced by a copy", async () => {
    mkdirSync(join(home, "vendor"));
    writeFileSync(join(home, "vendor/faultline.tgz"), "");
    writeFileSync(join(home, "package.json"), JSON.stringify({ dependencies: { faultline, pg: "8.11.0" } }));
    await cli("init service");
    expect(JSON.parse(readFileSync(join(home, "package.json"), "utf8"))).toEqual({
      dependencies: {
        faultline: isKept ? faultline : expect.stringMatching(/^file:\.faultline\//),
        pg: "8.11.0",
      },
      devDependencies: { ioredis: expect.stringMatching(/^\^\d/) },
    });
  });
});

describe("a broken package.json", () => {
  const { home, cli } = folder();

  it("is refused before anything is written", async () => {
    writeFileSync(join(home, "package.json"), "{");
    expect(await cli("init")).toMatchObject({ status: 254, stderr: expect.stringContaining("package.json") });
    expect(existsSync(join(home, "system.ts"))).toBe(false);
  });
});
