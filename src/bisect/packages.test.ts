import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Packages } from "./packages.ts";

type Files = { readonly [path: string]: string };
const LOCKED = { "package.json": '{ "dependencies": { "a": "1" } }', "package-lock.json": "1" };

/** The user has these files. Returns a function that checks others out, and gives the installations that follow. */
function checkoutsOf(files: Files, project = "") {
  const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "faultline-packages-")));
  onTestFinished(() => fs.rmSync(home, { recursive: true }));
  const [top, target] = [join(home, "user"), join(home, "tree")];
  const write = (folder: string, all: Files): void => {
    for (const [name, text] of Object.entries(all)) {
      fs.mkdirSync(dirname(join(folder, name)), { recursive: true });
      fs.writeFileSync(join(folder, name), text);
    }
  };
  write(top, files);
  const packages = new Packages({ top, filesNamed: () => [] }, project, target);
  async function checkOut(changed: Files): Promise<string[]> {
    const lines: string[] = [];
    write(target, changed);
    await packages.provide({
      signal: new AbortController().signal,
      run: async (_, line, cwd) =>
        void lines.push(join(relative(target, cwd), `${line}`.replace(/ --.*/, ""))),
    });
    return lines;
  }
  return { top, checkOut, isCopied: () => fs.existsSync(join(target, "node_modules/a/index.js")) };
}

it("copies the user's packages, and installs others only when the lock file changes", async () => {
  const { checkOut, isCopied } = checkoutsOf({ ...LOCKED, "node_modules/a/index.js": "" });
  expect([await checkOut(LOCKED), isCopied()]).toEqual([[], true]);
  expect([await checkOut({ "package-lock.json": "2" }), isCopied()]).toEqual([["npm ci"], false]);
  expect(await checkOut({ "package.json": '{ "version": "2", "dependencies": { "a": "1" } }' })).toEqual([]);
  expect([await checkOut(LOCKED), isCopied()]).toEqual([[], true]);
});

it("does not copy packages that are older than the user's lock file", async () => {
  const { top, checkOut } = checkoutsOf({ ...LOCKED, "node_modules/.package-lock.json": "" });
  fs.utimesSync(join(top, "node_modules/.package-lock.json"), 1, 1);
  expect(await checkOut(LOCKED)).toEqual(["npm ci"]);
});

it("installs a workspace once, with its own package manager", async () => {
  const files = {
    "pnpm-workspace.yaml": "",
    "pnpm-lock.yaml": "",
    "app/package.json": LOCKED["package.json"],
  };
  expect(await checkoutsOf(files, "app").checkOut(files)).toEqual(["pnpm install"]);
});

it.each([
  [{ postinstall: "patch-package" }, ["npm ci"]],
  [{ prepare: "husky", build: "tsc" }, []],
])("with the scripts %j, each commit gets %j", async (scripts, lines) => {
  const files = { ...LOCKED, "package.json": JSON.stringify({ dependencies: { a: "1" }, scripts }) };
  const { checkOut } = checkoutsOf({ ...files, "node_modules/a/index.js": "" });
  // The last commit has no such script, and must not get what one has changed.
  for (const each of [files, files, LOCKED]) expect(await checkOut(each)).toEqual(lines);
});
