/** Go programs that go on only if a spinning goroutine is preempted. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { simulated } from "../testing/run.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-preemption-"));
const program = join(folder, "spins");
const source = fileURLToPath(new URL("testdata/spins.go", import.meta.url));
execFileSync("go", ["build", "-ldflags=-s", "-o", program, source]);
afterAll(() => rmSync(folder, { recursive: true }));

it.each(["select", "receive", "send", "atomic", "mutex", "context"])(
  "a loop on %s ends, at the same round and time in each run",
  (loop) => {
    for (const seed of [1, 2]) {
      const lines = simulated([program, loop], seed);
      expect(lines).toEqual([expect.stringMatching(/^\d+ [\d.]+ms$/)]);
      expect(simulated([program, loop], seed)).toEqual(lines);
    }
  },
);

it("names the function of a loop that cannot be stopped at the same round", () => {
  expect(() => simulated([program, "counter"])).toThrow(/busy loop, in main\.count/);
});
