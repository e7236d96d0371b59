import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { INPUTS, inputsOf, recordInputs, staleness } from "./stale-build.ts";

const TRACKER = "systems/raftkv/raft/tracker.ts";
const COMPILED = "dist/tsconfig.build.tsbuildinfo";
const SOURCES = [TRACKER, "cluster/simulator/linux/supervisor/keeper.c", "src/cli/main.ts", "bundle.ts"];
const OTHERS = ["systems/raftkv/raft/tracker.test.ts", "src/testing/a.ts", "src/testdata/a.ts", "README.md"];

let root: string;
function write(path: string, text: string): void {
  fs.mkdirSync(dirname(join(root, path)), { recursive: true });
  fs.writeFileSync(join(root, path), text);
}
/** Waits for the next tick of the file system's clock, as any real edit does. */
function edit(path: string, text: string): void {
  const changed = (): number => fs.statSync(join(root, path)).ctimeMs;
  for (const before = changed(); changed() === before;) write(path, text);
}

beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), "faultline-clone-"));
  for (const path of [...SOURCES, ...OTHERS, COMPILED]) write(path, "old");
  recordInputs(root, inputsOf(root));
});
afterEach(() => fs.rmSync(root, { recursive: true }));

it.each(SOURCES)("an edit of %s makes the build stale, until it is undone", (path) => {
  expect(staleness(root)).toBeUndefined();
  edit(path, "new");
  fs.utimesSync(join(root, path), 0, 0);
  expect(staleness(root)).toContain(path);
  expect(staleness(root)).toContain(path);
  edit(path, "old");
  expect(staleness(root)).toBeUndefined();
});

it("a source file that is gone makes it stale", () => {
  fs.rmSync(join(root, TRACKER));
  expect(staleness(root)).toContain(TRACKER);
});

it("tests and docs do not", () => {
  for (const path of OTHERS) edit(path, "new");
  expect(staleness(root)).toBeUndefined();
});

it("new times do not, and are recorded so that the files are read only once", () => {
  for (const path of SOURCES) edit(path, "old");
  expect(staleness(root)).toBeUndefined();
  expect(JSON.parse(fs.readFileSync(join(root, INPUTS), "utf8"))).toEqual(inputsOf(root));
});

it("a build that ended after the compiler is stale", () => {
  edit(COMPILED, "new");
  expect(staleness(root)).toMatch(/did not finish/);
  fs.rmSync(join(root, INPUTS));
  expect(staleness(root)).toMatch(/did not finish/);
});

it("an installed package never is", () => {
  for (const path of SOURCES) fs.rmSync(join(root, path));
  expect(staleness(root)).toBeUndefined();
});
