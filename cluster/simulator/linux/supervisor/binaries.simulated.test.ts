/** A package that was made on a Mac. Needs etcd and a C compiler. */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect, it } from "vitest";
import { install } from "../../../../tests/testing/installation.ts";
import { sourceDigest } from "./binaries.ts";

const cwd = fs.mkdtempSync(join(tmpdir(), "unbuilt-"));
afterAll(() => fs.rmSync(cwd, { recursive: true }));

it("says what to install, or compiles the supervisor once into the cache", async () => {
  const main = install(cwd, []);
  const packaged = join(cwd, "node_modules/faultline/dist/supervisor");
  fs.rmSync(packaged, { recursive: true });
  const words = "run --system etcd --place simulated --nodes 1 --faults none --duration 1s -s 1".split(" ");
  const run = (CC: string) =>
    promisify(execFile)(process.execPath, [main, ...words], {
      cwd,
      env: { ...process.env, CC, XDG_CACHE_HOME: cwd },
    });

  await expect(run("no-compiler")).rejects.toMatchObject({
    code: 254,
    stderr: expect.stringContaining("apt-get install gcc"),
  });
  const together = await Promise.all([run("cc"), run("cc")]);
  for (const { stdout } of [...together, await run("no-compiler")]) expect(stdout).toMatch(/\bVALID/);
  const cached = fs.readdirSync(join(cwd, "faultline/supervisor", sourceDigest()));
  expect(cached).toEqual(["addon.node", "clock.so", "keeper"]);
  expect(fs.existsSync(packaged)).toBe(false);
});
