/** The example of Redis with Sentinel, through the command line. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { program } from "../installation.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-redis-"));
afterAll(() => fs.rmSync(home, { recursive: true }));
const system = fileURLToPath(new URL("../../examples/redis-sentinel/redis.ts", import.meta.url));

function faultline(...words: string[]) {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [program("src/cli/main"), ...words, "--system", system],
    { cwd: home, encoding: "utf8", env: { ...process.env, NO_COLOR: "1", GITHUB_STEP_SUMMARY: undefined } },
  );
  return { status, output: stdout + stderr };
}

it("loses acknowledged writes when its primary is cut off, and the report says so", () => {
  // This seed cuts the primary off early, and until the load ends.
  const { status, output } = faultline("run", "--seed", "17", "-d", "12s", "--fault-interval", "60s");
  expect(status, output).toBe(1);
  expect(output).toMatch(/lost/);
  const [, report = ""] = /report: (\S+)/.exec(output) ?? [];
  expect(fs.readFileSync(resolve(home, report), "utf8")).toMatch(/lost/);
});

it("is valid without faults", () => {
  const { status, output } = faultline("run", "-f", "none", "-d", "2s");
  expect(status, output).toBe(0);
});

it("runs in a suite", () => {
  const suite = { name: "calm", matrices: [{ name: "redis", base: { faults: [], duration: 2 } }] };
  fs.writeFileSync(join(home, "calm.yaml"), JSON.stringify(suite));
  const { status, output } = faultline("suite", "calm.yaml", "--jobs", "1");
  expect(status, output).toBe(0);
  expect(output).toMatch(/1 trial/);
});
