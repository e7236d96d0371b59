/** The starter for guests, and the example with libraries from npm, as a newcomer runs them. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { faultline } from "../compatibility/testing/command-line.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

function folder() {
  const home = mkdtempSync(join(tmpdir(), "faultline-guests-"));
  afterAll(() => rmSync(home, { recursive: true, force: true }));
  return { home, cli: (line) => faultline(line.split(" "), home) };
}

describe("init guest", () => {
  const { cli } = folder();

  it("is valid, and loses writes without its fsync", async () => {
    expect((await cli("init guest")).status).toBe(0);
    expect(await cli("run --seed 1")).toMatchObject({ status: 0 });
    expect(await cli("run --seed 1 --set bug=true --shrink-budget 0")).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("linearizab"),
    });
  });
});

describe("the Raft libraries from npm", () => {
  const { home, cli } = folder();
  beforeAll(() => {
    cpSync(join(root, "examples/npm-raft"), home, { recursive: true });
    const env = { NODE_EXTRA_CA_CERTS: process.env.INSTALL_CA_CERTS, ...process.env };
    execFileSync("npm", ["install", "--ignore-scripts", "--no-audit", "--no-fund"], { cwd: home, env });
    symlinkSync(root, join(home, "node_modules/faultline"));
  }, 600_000);

  it.each([
    ["liferaft", "lost element", 1],
    ["skiff", "stale read", 2],
  ])("%s is valid without faults, and a hunt finds a %s", async (system, anomaly, seed) => {
    expect(await cli(`run --system ${system} --faults none --seed 1 -d 3s`)).toMatchObject({ status: 0 });
    expect(
      await cli(`hunt --system ${system} --seed ${seed} --jobs 1 --trials 10 --budget 1h --shrink-budget 0`),
    ).toMatchObject({
      status: 1,
      stdout: expect.stringContaining(anomaly),
    });
  });
});
