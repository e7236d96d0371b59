/** A user's project, through the command line. */
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { faultline } from "../../tests/testing/command-line.ts";
import { tarball } from "../../tests/testing/installation.ts";
import { init } from "./testing/folder.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

function folder() {
  const home = mkdtempSync(join(tmpdir(), "faultline-project-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return { home, cli: (line) => faultline(line.split(" "), home) };
}

async function project() {
  const made = folder();
  await init(made.home, "simulated");
  return made;
}

const repeatOf = (stdout) => /Repeat +npx faultline (.*)/.exec(stdout)[1];

describe("a project", () => {
  it("works from the packed tarball, without test scaffolding", () => {
    const { home } = folder();
    const files = execFileSync("tar", ["xvf", tarball(home)], { cwd: home, encoding: "utf8" }).split("\n");
    expect(files).toContain("package/dist/src/cli/main.js");
    expect(files.filter((path) => /\/(testing|testdata)\/|\.(test|system)\./.test(path))).toEqual([]);
    symlinkSync(join(root, "node_modules"), join(home, "package/node_modules"));
    const cwd = join(home, "empty");
    mkdirSync(cwd);
    const cli = (...words) =>
      execFileSync(process.execPath, ["../package/dist/src/cli/main.js", ...words], {
        cwd,
        encoding: "utf8",
      });
    cli("init");
    expect(cli("run", "-d", "5s", "-s", "1")).toContain("VALID");
  });

  it("has its planted bug found, shrunk, replayed and repeated", async () => {
    const { cli } = await project();
    const found = await cli("run --set bug=true -d 10s -s 1 -n 5 --shrink-budget 30");
    expect(found).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/Shrunk +to \d nodes, 0 faults, [23] operations/),
    });
    expect((await cli("replay")).stdout).toContain("IDENTICAL");
    const again = await cli(`${repeatOf(found.stdout)} --shrink-budget 0`);
    expect(/^INVALID(.*)/m.exec(again.stdout)[1]).toBe(/^INVALID(.*)/m.exec(found.stdout)[1]);
  });

  it("is swept, tuned and put into suites by worker threads", async () => {
    const { home, cli } = await project();
    expect((await cli("sweep --trials 2 -d 5s --jobs 2 --set bug=true --shrink-budget 0")).status).toBe(1);
    writeFileSync(
      join(home, "s.yaml"),
      "name: s\nmatrices: [{name: m, base: {duration: 10s}, vary: {quorum.bug: [false, true]}}]",
    );
    expect(await cli("suite s.yaml --jobs 1 --shrink-budget 0")).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/new in m: quorum.bug=true {2}Stale read/),
    });
    writeFileSync(
      join(home, "t.yaml"),
      "name: t\nquestion: size?\nbase: {duration: 5s}\nvary: {nodes: [3, 5]}\nmetrics: [latency]\nseeds: 2",
    );
    expect(await cli("tune t.yaml --jobs 1")).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/nodes +Result.*\n {2}5 /s),
    });
    expect((await cli("list systems")).stdout).toMatch(/^quorum /);
    expect((await cli("doctor")).stdout).toMatch(/yes {2}quorum with \d+ faults/);
  });

  it("registers workloads, faults and checkers", async () => {
    const { home, cli } = folder();
    cpSync(join(root, "examples"), home, { recursive: true });
    expect((await cli("run -d 10s -s 1 -f suspend --verbose")).stdout).toMatch(
      /valid +mostly-up[\s\S]*Faults +suspend x/,
    );
    const { status, stdout } = await cli("run --system raftkv -w tally -d 5s -s 1 -f none --verbose");
    expect({ status, checked: stdout.includes("mostly-up") }).toEqual({ status: 0, checked: false });
  });

  it("leaves runs that are read without its code, and run none", async () => {
    const { home, cli } = await project();
    rmSync(join(home, "faultline.config.ts"));
    const { stdout } = await cli("run --system ./system.ts --set bug=true -d 10s -s 1 --shrink-budget 0");
    expect(repeatOf(stdout)).toContain("--system ./system.ts");
    expect((await cli("replay --system ./system.ts")).stdout).toContain("IDENTICAL");
    renameSync(join(home, "system.ts"), join(home, "gone.txt"));
    const run = realpathSync(join(home, "store/latest"));
    writeFileSync(
      join(run, "faultline.config.mjs"),
      'import fs from "node:fs"; fs.writeFileSync("ran", ""); export default {};',
    );
    expect((await faultline(["check", "."], run)).status).toBe(1);
    expect((await faultline(["report", "."], run)).status).toBe(0);
    expect(existsSync(join(run, "ran"))).toBe(false);
    expect(await cli("replay")).toMatchObject({
      status: 254,
      stderr: expect.stringContaining("--system ./FILE"),
    });
  });

  it("is told the most common error when most operations fail", async () => {
    const { home, cli } = await project();
    const source = readFileSync(join(home, "system.ts"), "utf8");
    const refusing = source.replace(
      'request(node, "write", value)',
      'Promise.reject(new Error("read-only"))',
    );
    writeFileSync(join(home, "system.ts"), refusing);
    expect(await cli("run -d 5s -s 1 -f none")).toMatchObject({
      status: 2,
      stdout: expect.stringMatching(/most common, \d+ times: .*read-only/),
    });
  });

  it("is told on one screen what it lacks, and all else on request", async () => {
    const { home, cli } = folder();
    await init(home, "service");
    const { stdout } = await cli("doctor");
    expect(stdout).toMatch(/no +packages: .*pg.*npm install/);
    expect(stdout.match(/.{1,80}/g).length).toBeLessThanOrEqual(24);
    expect((await cli("doctor --all")).stdout).toContain("raftkv");
  });

  it("is not overwritten by init", async () => {
    const { home, cli } = folder();
    writeFileSync(join(home, "system.ts"), "mine");
    expect((await cli("init")).status).toBe(254);
    expect([readFileSync(join(home, "system.ts"), "utf8"), existsSync(join(home, "suite.yaml"))]).toEqual([
      "mine",
      false,
    ]);
  });

  it.each([
    ["export default {", /cannot be loaded: .*:1/],
    ['import "no-such-driver"; export default {}', /run npm install no-such-driver/],
    ["export const systems = []", /no usable default export/],
    ["export default { sytems: [] }", /did you mean systems\?/],
  ])("says in one line what is wrong with the config %s", async (text, message) => {
    const { home, cli } = folder();
    writeFileSync(join(home, "faultline.config.ts"), text);
    const { status, stderr } = await cli("run");
    expect({ status, lines: stderr.trimEnd().split("\n") }).toEqual({
      status: 254,
      lines: [expect.stringMatching(message)],
    });
  });
});
