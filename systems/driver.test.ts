import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { UsageError } from "../core/usage-error.ts";
import { optionalDriver } from "./driver.ts";

it("loads a package that is installed beside Faultline", async () => {
  const driver = optionalDriver<typeof import("shlex")>("shlex");
  driver.check();
  expect((await driver.load()).split("a 'b c'")).toEqual(["a", "b c"]);
});

it("says how to install a missing one, and finds it in the working directory once it is there", async () => {
  const home = mkdtempSync(join(tmpdir(), "faultline-driver-"));
  const cwd = vi.spyOn(process, "cwd").mockReturnValue(home);
  onTestFinished(() => {
    cwd.mockRestore();
    rmSync(home, { recursive: true });
  });
  const driver = optionalDriver<{ answer: number }>("some-driver", "2");
  const missing = new UsageError("the driver some-driver is not installed; run npm install some-driver@2");
  expect(() => driver.check()).toThrow(missing);
  await expect(driver.load()).rejects.toThrow(missing);
  mkdirSync(join(home, "node_modules/some-driver"), { recursive: true });
  writeFileSync(join(home, "node_modules/some-driver/index.js"), "exports.answer = 42;");
  expect((await driver.load()).answer).toBe(42);
});

it.each([
  ["7.18.2", false],
  ["8.9.0", false],
  ["8.11.0", true],
  ["10.0.0-beta.1", true],
])("checks version %s against the oldest that works", (version, works) => {
  const home = mkdtempSync(join(tmpdir(), "faultline-driver-"));
  vi.spyOn(process, "cwd").mockReturnValue(home);
  onTestFinished(() => rmSync(home, { recursive: true }));
  const folder = join(home, "node_modules/some-driver");
  mkdirSync(join(folder, "lib"), { recursive: true });
  writeFileSync(
    join(folder, "package.json"),
    JSON.stringify({ name: "some-driver", version, exports: "./lib/a.js" }),
  );
  writeFileSync(join(folder, "lib/package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "lib/a.js"), "");
  const { check } = optionalDriver("some-driver", "8", "8.11");
  if (works) expect(check).not.toThrow();
  else
    expect(check).toThrow(
      `${version} is installed, but Faultline needs 8.11 or newer; run npm install some-driver@8`,
    );
  expect(optionalDriver("some-driver", "8").check).not.toThrow();
});
