import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Packages } from "./packages.ts";

type Files = { readonly [path: string]: string };
const LOCKED = { "package.json": '{ "dependencies": { "a": "1" } }', "package-lock.json": "1" };

/** The user has these files. Returns a function that checks others out, and gives the installations that follow. */
function checkoutsOf(files: Files, project = "", installed: Files = {}) {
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
  const filesNamed = (names: readonly string[]) =>
    Object.keys(files).filter((file) => names.includes(basename(file)));
  const packages = new Packages({ top, filesNamed }, project, target);
  async function checkOut(changed: Files, sibling?: Packages): Promise<string[]> {
    const lines: string[] = [];
    write(target, changed);
    await packages.provide(
      {
        signal: new AbortController().signal,
        async run(_, line, cwd) {
          lines.push(join(relative(target, cwd), `${line}`.replace(/ --.*/, "")));
          write(cwd, installed);
        },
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
    has: (path: string) => fs.existsSync(join(target, path)),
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
    const files = { ...(name === "package.json" && LOCKED), [name]: text.replace("#", version) };
    const { checkOut } = checkoutsOf({
      ...files,
      "node_modules/@s/a/package.json": '{ "version": "1.0.0" }',
    });
    expect(await checkOut(files)).toHaveLength(installations);
  }
});

it.each(["dependencies", "peerDependencies"])(
  "installs %s without a lock file, once for each list",
  async (field) => {
    const files = (version: string) => ({ "package.json": JSON.stringify({ [field]: { a: version } }) });
    const { checkOut } = checkoutsOf({ ...files("1"), "node_modules/a/index.js": "" });
    expect(await checkOut(files("1"))).toEqual(["npm install"]);
    expect(await checkOut(files("1"))).toEqual([]);
    expect(await checkOut(files("2"))).toEqual(["npm install"]);
  },
);

it.each([
  { "package.json": '{ "dependencies": { "a": "1" }, "dependenciesMeta": {} }' },
  { ".npmrc": "omit=peer" },
])("installs again after the change %j", async (change) => {
  const { checkOut } = checkoutsOf({ ...LOCKED, "node_modules/a/index.js": "" });
  expect(await checkOut({ ...LOCKED, ...change })).toEqual(["npm ci"]);
});

it.each([
  ["client", ["npm ci"]],
  ["esbuild", []],
])("if the dependency %s has an install script, each commit gets %j", async (name, lines) => {
  const installed = {
    "node_modules/a/package.json": JSON.stringify({ name, scripts: { postinstall: "x" } }),
  };
  const { checkOut } = checkoutsOf({ ...LOCKED, ...installed }, "", installed);
  for (const each of [LOCKED, LOCKED]) expect(await checkOut(each)).toEqual(lines);
});

it.each([
  ["packages/*", ["npm ci", "server/npm install"]],
  ["{server,packages/*}", ["npm ci"]],
])("with the workspaces %s, runs %j", async (pattern, lines) => {
  const files = {
    "package.json": JSON.stringify({ workspaces: [pattern] }),
    "server/package.json": LOCKED["package.json"],
  };
  const { checkOut } = checkoutsOf({ ...files, "server/node_modules/a/index.js": "" });
  expect(await checkOut({ ...files, "package-lock.json": "1" })).toEqual(lines);
});

it("gives no commit what a build has left in a node_modules", async () => {
  const left = ["node_modules/.cache/a", "node_modules/.tmp/a", "node_modules/a.tsbuildinfo"];
  const filesAt = (paths: string[]) => Object.fromEntries(paths.map((path) => [path, ""]));
  const kept = ["node_modules/.bin/a", "node_modules/a/index.js"];
  const { checkOut, install, has } = checkoutsOf({ ...LOCKED, ...filesAt([...left, ...kept]) });
  const all = [...left, "lib/node_modules/b/index.js", ...kept];
  for (const each of [LOCKED, LOCKED]) {
    expect([await checkOut(each), all.filter(has)]).toEqual([[], kept]);
    install(filesAt(all));
  }
});

it("installs the same packages only once for two checkouts", async () => {
  const [a, b] = [checkoutsOf(LOCKED, "", { "node_modules/a/index.js": "" }), checkoutsOf(LOCKED)];
  expect(await a.checkOut(LOCKED)).toEqual(["npm ci"]);
  expect([await b.checkOut(LOCKED, a.packages), b.isCopied()]).toEqual([[], true]);
  expect(await b.checkOut({ "package-lock.json": "2" }, a.packages)).toEqual(["npm ci"]);
});

it("installs a workspace once, with its own package manager", async () => {
  const files = {
    "pnpm-workspace.yaml": "packages: [app]",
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
