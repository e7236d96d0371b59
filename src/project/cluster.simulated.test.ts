/** Working on a cluster, with an installed package and in a clone. tests/docs runs the README's commands. */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { root } from "../../tests/docs/testing/pages.ts";
import { faultline } from "../../tests/testing/command-line.ts";
import { INPUTS, inputsOf, recordInputs } from "../store/stale-build.ts";
import { folder, init } from "./testing/folder.ts";

describe("init cluster", () => {
  const { home, cli } = folder();

  it("writes a suite and studies that test etcd if it is chosen, and that run without being named", async () => {
    fs.writeFileSync(
      join(home, "package.json"),
      '{ "devDependencies": { "faultline": "npm:@example/faultline" } }',
    );
    expect(await cli("init go --system etcd")).toMatchObject({ status: 254 });
    expect(await cli("init cluster --system etcd")).toMatchObject({ status: 0 });
    const read = (path: string): string => fs.readFileSync(join(home, path), "utf8");
    expect(read(".github/workflows/faultline.yml")).toMatch(/known bugs of etcd \d.*\n.*etcd-server/);
    for (const [command, file] of [
      ["suite", "suite.yaml"],
      ["tune", "tuning.yaml"],
      ["tune throughput.yaml", "throughput.yaml"],
    ]) {
      expect(read(file)).not.toContain("raftkv");
      // Every plan is checked before the first one runs, and this is the only thing wrong with them.
      const { status, stderr } = await cli(`${command} --set etcd.binary=/no/etcd --jobs 1`);
      expect([status, stderr]).toEqual([254, expect.stringContaining("/no/etcd")]);
      expect(stderr.includes(`Using ${file}`)).toBe(!command.includes(file));
    }
    expect((await cli("list studies")).stdout).toMatch(/^elections /);
    expect((await cli("list suites")).stdout).toMatch(/^(\w+ +\w.*\n){3}$/);
  });
});

describe("in a project of another starter", () => {
  const { home, cli } = folder();
  beforeAll(() => init(home, "simulated"));

  it.each([
    ["suite examples/cluster/nightly.yaml", "examples/cluster/nightly.yaml"],
    ["run --system examples/wallet/system.ts", "examples/wallet/system.ts"],
    ["tune tuning.yaml", "examples/cluster/timeouts.yaml"],
  ])("%s says where the example is", async (line, path) => {
    expect(await cli(line)).toMatchObject({ status: 254, stderr: expect.stringContaining(join(root, path)) });
  });

  it("the example of a tuning runs on its own system", async () => {
    const text = fs.readFileSync(join(root, "examples/cluster/timeouts.yaml"), "utf8");
    fs.writeFileSync(join(home, "short.yaml"), `${text}seeds: 2\n`);
    expect((await cli("tune short.yaml --jobs 1")).stdout).toMatch(/electionTicks +Result.*\n {2}40 /s);
  });
});

describe("a clone", () => {
  const TRACKER = "systems/raftkv/raft/tracker.ts";
  const { home } = folder();

  it("warns beside the verdict once the store's source is newer than its build", async () => {
    expect(fs.readFileSync(join(root, INPUTS), "utf8")).toContain(TRACKER);
    execFileSync("cp", ["-r", join(root, "dist"), join(root, "package.json"), join(root, "bundle.ts"), home]);
    fs.symlinkSync(join(root, "node_modules"), join(home, "node_modules"));
    fs.mkdirSync(dirname(join(home, TRACKER)), { recursive: true });
    fs.copyFileSync(join(root, TRACKER), join(home, TRACKER));
    recordInputs(home, inputsOf(home));
    const run = () =>
      faultline("run -f none -d 1s -s 1".split(" "), home, join(home, "dist/src/cli/main.js"));
    expect((await run()).stderr).not.toContain("stale");
    fs.appendFileSync(join(home, TRACKER), "// An edit.\n");
    expect(await run()).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(/stale build: \S+tracker\.ts .*npm run build.*\n$/),
    });
    // A night must not credit the commit, whose code it does not run.
    const plan = "{ nodes: 1, duration: 1, faults: [] }";
    fs.writeFileSync(join(home, "s.yaml"), `{ name: s, matrices: [{ name: m, base: ${plan} }] }`);
    execFileSync(
      "sh",
      ["-c", "git init -q && git -c user.name=a -c user.email=a@b commit -qm a --allow-empty"],
      { cwd: home },
    );
    const night = await faultline(
      "suite s.yaml --jobs 1 --json".split(" "),
      home,
      join(home, "dist/src/cli/main.js"),
    );
    const { commit, stale, markdown } = JSON.parse(night.stdout);
    expect([night.status, commit, stale]).toEqual([2, undefined, expect.stringContaining("tracker.ts")]);
    expect(fs.readFileSync(join(home, markdown), "utf8")).toContain("tracker.ts");
  });
});
