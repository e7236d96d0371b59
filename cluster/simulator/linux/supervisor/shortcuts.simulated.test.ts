/** The calls that Go's runtime makes without a stop, or by way of shared memory. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { onLinux, simulated } from "../testing/run.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-shortcuts-"));
const program = join(folder, "shortcuts");
const source = fileURLToPath(new URL("testdata/shortcuts.c", import.meta.url));
execFileSync("cc", ["-w", "-pthread", "-o", program, source]);
afterAll(() => rmSync(folder, { recursive: true }));

it("gives them the results that Linux gives", () => {
  const expected = onLinux([program]);
  expect(expected.at(-1)).toBe("done");
  for (const seed of [1, 2, 3]) expect(simulated([program], seed)).toEqual(expected);
});

it("gives them the times that they have when each stops, since a fault waits for a call", () => {
  for (const seed of [1, 2, 3]) {
    const expected = simulated([program, "times"], seed, undefined, { called() {} });
    expect(expected.at(-1)).toBe("done");
    expect(simulated([program, "times"], seed)).toEqual(expected);
  }
});
