/** What CI reads from git: the base of a change, and the passes of a commit. These are no unit tests, since they need git. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { changeIn } from "./change.ts";
import { FOLDERS, STEPS, TABLE } from "./costs.ts";
import { Git } from "./git.ts";

const MAIN = fileURLToPath(new URL("main.ts", import.meta.url));

class Folder {
  readonly path = mkdtempSync(join(tmpdir(), "faultline-ci-"));

  constructor() {
    onTestFinished(() => rmSync(this.path, { recursive: true }));
  }

  git(line: string, hour = 0): this {
    const date = new Date(Date.UTC(2025, 0, 1, hour)).toISOString();
    const env = { ...process.env, GIT_CONFIG_GLOBAL: "/dev/null", GIT_COMMITTER_DATE: date };
    const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    execFileSync("git", [...author, ...line.split(" ")], { cwd: this.path, env, stdio: "pipe" });
    return this;
  }

  write(file: string, text = file): this {
    mkdirSync(dirname(join(this.path, file)), { recursive: true });
    writeFileSync(join(this.path, file), text);
    return this;
  }

  commit(file: string, hour = 50): this {
    return this.write(file).git("add --all").git(`commit --message ${file}`, hour);
  }

  clone(flags = "--quiet"): Folder {
    return new Folder().git(`clone ${flags} ${pathToFileURL(this.path)} .`);
  }

  changed(given?: string): readonly string[] | undefined {
    return changeIn(new Git(this.path), given)?.paths;
  }
}

/** Its last two commits are a day younger than the first two. */
const repository = (): Folder =>
  new Folder()
    .git("init --initial-branch main")
    .commit("a", 0)
    .commit("b", 1)
    .commit("c", 48)
    .commit("d", 49);

describe("the change", () => {
  it("of a branch is what main lacks, with uncommitted and new files", () => {
    const folder = repository().git("switch --create topic").commit("e").git("switch main").commit("f");
    folder.git("switch topic").commit("g").write("a", "edited").write("new file");
    expect(folder.changed()).toEqual(["a", "e", "g", "new file"]);
    expect(changeIn(new Git(folder.path))?.latest).toEqual(["a", "g", "new file"]);
  });

  it("of a branch begins at the newer of the local and the remote main", () => {
    const origin = repository();
    const folder = origin.clone().commit("e").git("switch --create local").commit("f");
    expect(folder.changed()).toEqual(["f"]);
    origin.commit("g").commit("h");
    folder.git("fetch").git("switch --create remote origin/main").commit("i");
    expect(folder.changed()).toEqual(["i"]);
  });

  it("of main is what has not been pushed, with or without an upstream", () => {
    const folder = repository().clone().commit("e").commit("f");
    expect(folder.changed()).toEqual(["e", "f"]);
    expect(folder.git("branch --unset-upstream").changed()).toEqual(["e", "f"]);
  });

  it("is the last day's commits in a fresh clone, and without a remote", () => {
    const origin = repository();
    expect(origin.changed()).toEqual(["c", "d"]);
    expect(origin.clone().changed()).toEqual(["c", "d"]);
    expect(origin.git("switch --detach").changed()).toEqual(["c", "d"]);
  });

  it("is only what is uncommitted if no commit is known to be new, and never the table of costs", () => {
    const folder = repository().write(TABLE);
    expect(folder.changed()).toEqual(["c", "d"]);
    expect(folder.write("a", "edited").changed()).toEqual(["a"]);
  });

  it("of a shallow clone is what its commits show", () => {
    const origin = repository();
    expect(origin.clone("--depth 2").changed()).toEqual(["d"]);
    expect(origin.clone("--depth 1").changed()).toBeUndefined();
  });

  it("is unknown in a copy without history, also inside another repository", () => {
    expect(new Folder().write("a").changed()).toBeUndefined();
    expect(changeIn(new Git(join(repository().write("copy/a").path, "copy")))).toBeUndefined();
  });

  it("begins at a given base, which must exist", () => {
    const folder = repository();
    expect(folder.changed("HEAD~3")).toEqual(["b", "c", "d"]);
    expect(folder.changed("")).toEqual(["c", "d"]);
    for (const wrong of ["nothing", "--all"])
      expect(() => folder.changed(wrong)).toThrow(`CI_BASE=${wrong} names no`);
  });
});

it("the full tier passes on a commit in several sittings, and counts each check's latest result", () => {
  const [real, simulated] = ["src/a.real.test.ts", "src/b.simulated.test.ts"];
  const [folder, results] = [repository().write(real).write(simulated), new Folder().write("times", "")];
  for (const each of FOLDERS) folder.write(`${each}/index.ts`);
  folder.write(
    TABLE,
    ["header", ...[...STEPS, real, simulated].map((name) => `${name} full 9 9 -`)].join("\n"),
  );
  folder.commit("e");
  const main = (...words: string[]) =>
    spawnSync(process.execPath, [MAIN, ...words], { cwd: folder.path, encoding: "utf8" });
  const sit = (words: string[], failing?: string): number | null => {
    main("select", results.path, ...words);
    const selected = readFileSync(join(results.path, "selected"), "utf8").replace(/^\w+\t/gm, "");
    results.write("passed", selected.replace(`${failing}\n`, ""));
    return main("review", results.path, ...words).status;
  };
  const states = () => {
    const { status, stdout } = main("--status", "2");
    return [status, ...(stdout.match(/(?<=^\d\/2 +)\w+/gm) ?? [])];
  };

  expect([sit(["--full", "1/2"], "zoo"), sit(["--full", "2/2"])]).toEqual([254, 0]);
  expect(states()).toEqual([1, "open", "passed"]);
  sit(["zoo"]);
  expect(states()).toEqual([0, "passed", "passed"]);
  sit([real], real);
  // A pass with an uncommitted change says nothing about the commit.
  folder.write("a", "edited");
  sit([real]);
  expect(states()).toEqual([254]);
  folder.git("checkout a");
  expect(states()).toEqual([1, "passed", "open"]);
  folder.commit("f");
  expect(states()).toEqual([1, "open", "open"]);
});
