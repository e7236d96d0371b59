import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { linkLatest } from "./latest-link.ts";

const { symlinkSync, renameSync } = fs;
const refuse = () => {
  throw Object.assign(new Error("operation not permitted"), { code: "EPERM" });
};

let store: string;
beforeEach(() => {
  store = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "latest-")));
  for (const run of ["a", "b"]) fs.mkdirSync(join(store, run));
  linkLatest(store, join(store, "a"));
});
afterEach(() => {
  vi.restoreAllMocks();
  fs.rmSync(store, { recursive: true });
});

it("makes a junction where links can be neither symbolic nor replaced", () => {
  vi.spyOn(fs, "symlinkSync").mockImplementation((to, at, type) =>
    type === "junction" ? symlinkSync(to, at, type) : refuse(),
  );
  vi.spyOn(fs, "renameSync").mockImplementation((from, to) =>
    fs.existsSync(to) ? refuse() : renameSync(from, to),
  );
  linkLatest(store, join(store, "b"));
  expect(fs.realpathSync(join(store, "latest"))).toBe(join(store, "b"));
  expect(fs.readdirSync(store)).toEqual(["a", "b", "latest"]);
});

it("leaves no link to an older run if it can make none", () => {
  vi.spyOn(fs, "symlinkSync").mockImplementation(refuse);
  linkLatest(store, join(store, "b"));
  expect(fs.readdirSync(store)).toEqual(["a", "b"]);
});

it("moves aside the copy of a run that a downloaded store has in place of the link", () => {
  const link = join(store, "latest");
  fs.unlinkSync(link);
  fs.mkdirSync(link);
  fs.writeFileSync(join(link, "plan.json"), "{}");
  linkLatest(store, join(store, "b"));
  expect(fs.realpathSync(link)).toBe(join(store, "b"));
  expect(fs.readdirSync(join(store, ".before-b"))).toEqual(["plan.json"]);
});
