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
  async function checkOut(changed: Files, sibling?: Packages): Promise<string[]> {
    const lines: string[] = [];
    write(target, changed);
    await packages.provide(
      {
        signal: new AbortController().signal,
        run: async (_, line, cwd) =>
          void lines.push(join(relative(target, cwd), `${line}`.replace(/ --.*/, ""))),
      },
      sibling,
    );
    return lines;
  }
  return {
    top,
    packages,
    install: (all: Files) => write(target, all),
    checkOut,
    isCopied: () => fs.existsSync(join(target, "node_modules/a/index.js")),
  };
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

it.each([
  [{ a: { version: "1" } }, []],
  [{ a: { version: "1" }, other: { version: "1", optional: true } }, []],
  [{ a: { version: "2" } }, ["npm ci"]],
  [{ a: { version: "1", integrity: "other" } }, ["npm ci"]],
  [{ a: { version: "1" }, b: { version: "1" } }, ["npm ci"]],
  [{}, ["npm ci"]],
])("after a newer lock file with %j, runs %j", async (locked, lines) => {
  const lockOf = (all: object): string =>
    JSON.stringify({
      packages: Object.fromEntries(Object.entries(all).map(([name, each]) => [`node_modules/${name}`, each])),
    });
  const files = { ...LOCKED, "package-lock.json": lockOf(locked) };
  const { top, checkOut } = checkoutsOf({
    ...files,
    "node_modules/.package-lock.json": lockOf({ a: { version: "1" } }),
  });
  fs.utimesSync(join(top, "node_modules/.package-lock.json"), 1, 1);
  expect(await checkOut(files)).toEqual(lines);
});

it.each([
  ["package.json", '{ "dependencies": { "@s/a": "~#" } }'],
  ["package-lock.json", '{ "packages": { "node_modules/@s/a": { "version": "#" } } }'],
  ["yarn.lock", '"@s/a@^1":\n  version "#"'],
  ["yarn.lock", '"@s/a@npm:^1":\n  version: #'],
  ["pnpm-lock.yaml", "packages:\n  '@s/a@#':"],
  ["bun.lock", '"@s/a": ["@s/a@#", ""]'],
])("copies a recent installation only if it has the version of %s", async (name, text) => {
  for (const [version, installations] of [
    ["1.0.0", 0],
    ["1.1.0", 1],
  ] as const) {
    const files = { [name]: text.replace("#", version) };
    const { checkOut } = checkoutsOf({
      ...files,
      "node_modules/@s/a/package.json": '{ "version": "1.0.0" }',
    });
    expect(await checkOut(files)).toHaveLength(installations);
  }
});

it("copies the user's packages if Git does not have the lock file", async () => {
  const { checkOut, isCopied } = checkoutsOf({ ...LOCKED, "node_modules/a/index.js": "" });
  expect([await checkOut({ "package.json": LOCKED["package.json"] }), isCopied()]).toEqual([[], true]);
});

it("installs the same packages only once for two checkouts", async () => {
  const [a, b] = [checkoutsOf(LOCKED), checkoutsOf(LOCKED)];
  expect(await a.checkOut(LOCKED)).toEqual(["npm ci"]);
  a.install({ "node_modules/a/index.js": "" });
  expect([await b.checkOut(LOCKED, a.packages), b.isCopied()]).toEqual([[], true]);
  expect(await b.checkOut({ "package-lock.json": "2" }, a.packages)).toEqual(["npm ci"]);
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
