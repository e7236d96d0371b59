/** A system of one's own, described as in an earlier release, keeps working. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, it, vi } from "vitest";
import { runNotebook } from "./testdata/0.1.0/programs/notebook.ts";
import { copyOf, faultline } from "./testing/command-line.ts";

// Its server empties a file before it fills it. On a disk that takes so long that a kill may well come in between.
beforeAll(() => {
  const memory = mkdtempSync(join(tmpdir(), "faultline-memory-"));
  spawnSync("mount", ["-t", "tmpfs", "tmpfs", memory]);
  vi.stubEnv("TMPDIR", memory);
  return () => {
    vi.unstubAllEnvs();
    spawnSync("umount", ["--lazy", memory]);
    rmSync(memory, { recursive: true });
  };
});

it("a System runs in processPlace", async () => {
  const { result } = await runNotebook({ faults: ["kill"], faultInterval: 1, duration: 2, rate: 50 }, 0);
  expect(result).toMatchObject({ validity: "valid", vacuous: false, faults: [{ fault: "kill" }] });
});

it("the project of init process passes a run", async () => {
  const home = copyOf("0.1.0-e5c02b10/projects/process");
  expect(await faultline(["run", "-d", "3s", "-f", "kill", "-s", "1"], home)).toMatchObject({ status: 0 });
});
