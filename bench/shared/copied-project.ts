/** Edited copies of the projects in tests/verdicts/testdata. They are removed when the process ends, unless `KEEP` is set. */
import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Project } from "../../src/project/config.ts";
import { loadProject } from "../../src/project/load.ts";
import { buildGo } from "../../src/project/testing/languages.ts";
import { type Edit, plant } from "../../tests/verdicts/testing/styled.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));
process.once("exit", () =>
  process.env.KEEP ? console.log(`kept ${home}`) : rmSync(home, { recursive: true }),
);
// PostgreSQL runs as another user.
chmodSync(home, 0o755);
symlinkSync(resolve("node_modules"), join(home, "node_modules"));

export function scratchFolder(): string {
  const folder = mkdtempSync(join(home, "copy-"));
  chmodSync(folder, 0o755);
  return folder;
}

export function copiedProject(name: string, edits: readonly Edit[] = []): Promise<Project> {
  return loadProject({ configFile: join(copiedFolder(name, edits), "faultline.config.mjs") });
}

export function copiedFolder(name: string, edits: readonly Edit[]): string {
  const folder = scratchFolder();
  cpSync(resolve("tests/verdicts/testdata", name), folder, { recursive: true });
  plant(folder, edits);
  if (existsSync(join(folder, "go.mod"))) buildGo(folder, "server");
  return folder;
}
