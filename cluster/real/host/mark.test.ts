import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { directoryOf, environmentOf, MARK, marksOfDirectories } from "./mark.ts";

afterEach(() => vi.unstubAllEnvs());

it("the directory of a run has the path that the kernel knows mounts by", () => {
  const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "faultline-mark-")));
  onTestFinished(() => fs.rmSync(home, { recursive: true }));
  fs.mkdirSync(join(home, "true"));
  fs.symlinkSync("true", join(home, "link"));
  vi.stubEnv("TMPDIR", join(home, "link"));
  fs.mkdirSync(directoryOf("0123"));
  expect(directoryOf("0123")).toBe(join(home, "true", "faultline-run-0123"));
  expect(marksOfDirectories()).toEqual(["0123"]);
});

it("programs of a run bear its mark, and get no variable that is not listed", () => {
  for (const name of ["ETCD_NAME", "FAULTLINE_RUN", "UNDECLARED"]) vi.stubEnv(name, "foreign");
  vi.stubEnv("JAVA_HOME", "/opt/java");
  const env = environmentOf("0123");
  expect(env).toMatchObject({ PATH: process.env.PATH, JAVA_HOME: "/opt/java", [MARK]: "0123" });
  expect(Object.values(env)).not.toContain("foreign");
});
