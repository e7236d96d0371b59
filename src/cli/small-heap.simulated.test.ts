/** The built command line in a heap that is too small for all of a long run. */

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { folderWith, jsonLines } from "./testing/history-commands.ts";
import { withoutProgress } from "./testing/main.ts";

const main = fileURLToPath(new URL("../../dist/src/cli/main.js", import.meta.url));

function faultline(cwd: string, megabytes: number, ...words: readonly string[]) {
  const env = { ...process.env, NODE_OPTIONS: `--max-old-space-size=${megabytes}` };
  return spawnSync(process.execPath, [main, ...words], { cwd, env, encoding: "utf8" });
}

it("a run of five minutes keeps its verdict and its report", () => {
  const folder = folderWith({ "plan.yaml": "duration: 300\nseed: 1\n" });
  expect(faultline(folder, 256, "run", "-c", "plan.yaml").status).toBe(0);
  expect(readFileSync(join(folder, "store/latest/report.html"), "utf8")).toContain("No violation");
});

it("a run of ten minutes is checked and reported without what does not fit", () => {
  const folder = folderWith({ "plan.yaml": "duration: 600\nseed: 1\n" });
  expect(faultline(folder, 2_048, "run", "-c", "plan.yaml").status).toBe(0);
  const { status, stderr } = faultline(folder, 192, "check", "store/latest", "--page", "page.html");
  expect(stderr).toContain("The report is without the messages");
  expect(status).toBe(0);
  expect(readFileSync(join(folder, "page.html"), "utf8")).toMatch(/No violation[\s\S]*without the messages/);
});

it("a run that outgrows the heap has a verdict on what ran, and repeats in a larger one", () => {
  const folder = folderWith({ "plan.yaml": "{ nodes: 1, faults: [], rate: 1000, duration: 600, seed: 1 }" });
  const { status, stdout } = faultline(folder, 64, "run", "-c", "plan.yaml");
  expect([status, stdout]).toEqual([2, expect.stringMatching(/No violation found.* heap of 64 MB/)]);
  expect(readFileSync(join(folder, "store/latest/report.html"), "utf8")).toContain("the load ended after");
  expect(faultline(folder, 512, "replay", "store/latest").stdout).toContain("IDENTICAL");
});

/** Its columns are small, and its operations as objects are not. */
function manyOperations(
  ...calls: readonly (readonly [f: string, input: unknown, output: unknown])[]
): string {
  const writes = Array.from({ length: 300_000 }, (_, i) => [calls[0]?.[0], i + 10, null] as const);
  return jsonLines(
    [...writes, ...calls].flatMap(([f, input, output]) => [
      { process: 0, type: "invoke", f, value: input },
      { process: 0, type: "ok", f, value: output },
    ]),
  );
}

it("check refuses in one line if the heap is full before the verdict", () => {
  const folder = folderWith({ history: manyOperations(["add", 1, null], ["read", null, [1]]) });
  const { status, stderr } = faultline(folder, 64, "check", "history");
  expect(withoutProgress(stderr)).toMatch(
    /^faultline: history: does not fit in a heap of 64 MB; set NODE_OPTIONS=\S+\n$/,
  );
  expect(status).toBe(254);
});

it("check keeps its exit code if the heap is full after the verdict", () => {
  const folder = folderWith({ history: manyOperations(["write", 1, null], ["read", null, 10]) });
  const { status, stdout, stderr } = faultline(folder, 64, "check", "history", "--page", "page.html");
  expect(stdout).toContain("stale read");
  expect(stderr).toContain("Could not explain the verdict");
  expect(status).toBe(1);
});
