/** The example that is written in YAML and Python, on real processes. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { commandLines } from "../../tests/docs/testing/pages.ts";
import { faultline } from "../../tests/testing/command-line.ts";

it.each([
  ["--faults kill --duration 3s --fault-interval 1s", 0, /VALID/],
  ["--set kv.cache=true --set workloadOptions.keys=1 --faults none --duration 10s", 1, /INVALID/],
])("examples/python-client with %s", async (flags, status, verdict) => {
  const home = mkdtempSync(join(tmpdir(), "faultline-python-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  cpSync(fileURLToPath(new URL("../../examples/python-client", import.meta.url)), home, { recursive: true });
  const [line] = commandLines("docs/guides/systems.md", /^sh python$/);
  // Shrinking would move to the simulator, where each start of a node takes seconds if `python3` is a shim of pyenv.
  const ended = await faultline(`${line} --seed 1 --shrink-budget 0 ${flags}`.split(" "), home);
  expect(ended).toMatchObject({ status, stdout: expect.stringMatching(verdict) });
});
