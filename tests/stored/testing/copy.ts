import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";

/** A run in Docker's containers, with partitions and a kill. */
export const CONTAINERS = {
  store: "0.9.0-36ef486e/projects/containers/store",
  run: "register/2027-01-09-114445-seed1",
};

/** A scratch copy of what `release` wrote, which is removed after the test. */
export function copyOf(release: string): string {
  const home = mkdtempSync(join(tmpdir(), "faultline-stored-"));
  cpSync(fileURLToPath(new URL(`../testdata/${release}`, import.meta.url)), home, { recursive: true });
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return home;
}
