import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { systemTest } from "../../core/testing/thorough.ts";
import { History } from "../checkout/testing/history.ts";
import { commitOf, commonCommit, ignoredSources } from "./commit.ts";

systemTest("knows the commit of a project, and whether its code has changed since", () => {
  const home = mkdtempSync(join(tmpdir(), "faultline-commit-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const git = (line: string): string =>
    execFileSync("git", `-c user.name=a -c user.email=a@example.invalid ${line}`.split(" "), {
      cwd: home,
      encoding: "utf8",
    }).trim();
  const now = () =>
    commitOf({ configFile: join(home, "config.ts") }, { files: { "config.ts": "", "system.ts": "" } });
  writeFileSync(join(home, "config.ts"), "");
  expect(now()).toBeUndefined();
  git("init -q");
  expect(now()).toBeUndefined();
  git("add config.ts");
  git("commit -q -m one");
  const hash = git("rev-parse HEAD");
  writeFileSync(join(home, "night.json"), "");
  expect(now()).toEqual({ hash, isDirty: false, subject: "one" });
  for (const file of ["system.ts", "config.ts"]) {
    writeFileSync(join(home, file), "changed");
    expect(now()).toEqual({ hash, isDirty: true, subject: "one" });
    git("clean -qf");
  }
  writeFileSync(join(home, ".gitignore"), "built.js\nunused.js\n");
  for (const file of ["built.js", "unused.js", "new.ts"]) writeFileSync(join(home, file), "");
  const files = ["config.ts", "built.js", "new.ts"];
  expect(ignoredSources({ configFile: join(home, "config.ts") }, files)).toEqual(["built.js"]);
});

/** Each takes the repository that has the file, and the repositories above it. */
const HIDING: { readonly [name: string]: (own: History, above: readonly History[]) => unknown } = {
  nothing() {},
  "assume-unchanged": (own) => own.git("update-index", "--assume-unchanged", "code.ts", "link"),
  "skip-worktree": (own) => own.git("update-index", "--skip-worktree", "code.ts", "link"),
  "a marked submodule": (_, above) =>
    above.map((each) => each.git("update-index", "--assume-unchanged", "lib")),
  ...Object.fromEntries(
    [
      ["submodule.lib.ignore", "dirty"],
      ["submodule.lib.ignore", "all"],
      ["diff.ignoreSubmodules", "all"],
      ["status.showUntrackedFiles", "no"],
    ].map((setting) => [
      setting.join("="),
      (own: History, above: readonly History[]) =>
        [own, ...above].map((each) => each.git("config", ...setting)),
    ]),
  ),
};

for (const [name, hide] of Object.entries(HIDING))
  systemTest(`sees each change of the code, also in submodules, if ${name} hides it from git status`, () => {
    const home = mkdtempSync(join(tmpdir(), "faultline-commit-"));
    onTestFinished(() => rmSync(home, { recursive: true }));
    const folders = ["", "lib/", "lib/lib/"];
    const all = folders.map((folder) => new History(join(home, folder)));
    for (const each of [...all].reverse()) {
      symlinkSync("code.ts", join(each.top, "link"));
      each.write({
        "code.ts": "old",
        ".gitignore": "built.js",
        ".gitmodules": '[submodule "lib"]\npath = lib',
      });
      each.git("add", ".");
      each.commit("Begin");
    }
    const project = { configFile: join(home, "code.ts") };
    const files = Object.fromEntries(folders.map((folder) => [`${folder}new.ts`, ""]));
    const isDirty = () => commitOf(project, { files })?.isDirty;
    for (const [depth, each] of all.entries()) {
      hide(each, all.slice(0, depth));
      each.write({ "notes.txt": "", "built.js": "" });
      const seen = [isDirty()];
      for (const change of [{ "code.ts": "new" }, { "code.ts": "old", "new.ts": "" }, { "new.ts": null }]) {
        each.write(change);
        seen.push(isDirty());
      }
      expect(seen, folders[depth]).toEqual([false, true, true, false]);
    }
    const built = folders.map((folder) => `${folder}built.js`);
    expect(ignoredSources(project, [...built, "../outside.js"])).toEqual(built);
    // A sparse checkout lacks files without having changed them.
    all[0]?.write({ "code.ts": null });
    expect(isDirty()).toBe(name !== "skip-worktree");
    all[0]?.write({ "code.ts": "old" });
    all[2]?.commit("Move on");
    expect(isDirty()).toBe(true);
  });

it("gives the parts of a suite a commit only if all have it", () => {
  const clean = { hash: "a", isDirty: false };
  expect(commonCommit([clean, clean])).toEqual(clean);
  expect(commonCommit([clean, { ...clean, isDirty: true }])).toEqual({ hash: "a", isDirty: true });
  expect(commonCommit([clean, undefined])).toBeUndefined();
  expect(commonCommit([clean, { ...clean, hash: "b" }])).toBeUndefined();
});
