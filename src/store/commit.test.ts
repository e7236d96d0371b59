import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { systemTest } from "../../core/testing/thorough.ts";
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

it("gives the parts of a suite a commit only if all have it", () => {
  const clean = { hash: "a", isDirty: false };
  expect(commonCommit([clean, clean])).toEqual(clean);
  expect(commonCommit([clean, { ...clean, isDirty: true }])).toEqual({ hash: "a", isDirty: true });
  expect(commonCommit([clean, undefined])).toBeUndefined();
  expect(commonCommit([clean, { ...clean, hash: "b" }])).toBeUndefined();
});
