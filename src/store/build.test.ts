import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { hashOfSource } from "../../cluster/code-hash.ts";
import { otherBuildNote, thisBuild } from "./build.ts";

function hashOf(files: Record<string, string>) {
  const root = mkdtempSync(join(tmpdir(), "faultline-build-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ["core", "protocols", "checkers", "nemesis", "workloads", "cluster", "systems"])
    mkdirSync(join(root, folder));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return hashOfSource(root, "runs");
}

it("hashes the code that decides runs, and nothing else", () => {
  const code = { "core/runner/run.ts": "a" };
  expect(hashOf({ ...code, "reports/page.ts": "b", "core/testing/bed.ts": "c" })).toBe(hashOf(code));
  expect(hashOf({ "core/runner/run.ts": "b" })).not.toBe(hashOf(code));
});

it("hashes a checkout with the line endings of Windows like any other", () => {
  expect(hashOf({ "core/run.ts": "a\r\nb" })).toBe(hashOf({ "core/run.ts": "a\nb" }));
});

it("tells another build from this one", () => {
  expect(otherBuildNote({ ...thisBuild() })).toBeUndefined();
  expect(otherBuildNote({ ...thisBuild(), hash: "abc" })).toMatch(/another build, \S+ \(abc\)/);
  expect(otherBuildNote(undefined)).toContain("another build");
});
