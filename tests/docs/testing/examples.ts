/**
 * Every `sh` example of README and docs/ is run, line by line, by the built command line in a directory per page. A
 * line ends with exit code 0 unless its block says otherwise: `sh exit=1`. Blocks that name a file are there as files,
 * and programs find the package. A line that begins with `cd examples/NAME &&` runs in a copy of that folder.
 * A block `text output checked` right after an example is an excerpt of what its lines print. A block `diff FILE` changes
 * that file before the next example, and `diff FILE SUBJECT` also commits the change, in a repository of the page's files.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { History } from "../../../src/checkout/testing/history.ts";
import { MAIN, V8_FLAGS } from "../../../src/cli/testing/main.ts";
import type { Counts } from "./counts.ts";
import { unprinted } from "./output.ts";
import { blocks, pages, read, root } from "./pages.ts";

/** Where the pages have a second version of etcd. */
const ETCD_35 = "/opt/etcd-3.5/etcd";

const PARALLEL = ["sweep", "explore", "hunt", "suite", "tune"];

interface Example {
  readonly line: string;
  readonly exit: number;
  /** Whether it depends on real time: it names a real backend, or its block says `sh real`. */
  readonly isReal: boolean;
  /** What the lines of its block have to print, if it is the last of them. */
  readonly shown: string | undefined;
  readonly isFirst: boolean;
  /** The text of the page between the previous example and this one. */
  readonly preface: string;
}

function examples(page: string): Example[] {
  const text = read(page);
  const found = text.matchAll(
    /^```sh( real)?(?: exit=(\d+))?\n([\s\S]*?)^```$(?:\n\n```text output checked\n([\s\S]*?)^```$)?/gm,
  );
  return [...found].flatMap(({ 1: label, 2: exit, 3: body, 4: output, index }, block, matches) =>
    (body as string)
      .trim()
      .split("\n")
      .map((line) => line.replace(/ +#.*/, ""))
      // The demo has a test of its own in readme.simulated.test.ts.
      .filter((line) => !line.endsWith("npx faultline demo"))
      .map((line, i, all) => ({
        line,
        exit: Number(exit ?? 0),
        isReal: label === " real" || /--place (?!simulated)/.test(line),
        shown: i === all.length - 1 ? output : undefined,
        isFirst: i === 0,
        preface: i === 0 ? text.slice(matches[block - 1]?.index ?? 0, index) : "",
      })),
  );
}

/** Gives a directory the files that a page shows. */
function furnish(page: string, home: string): void {
  const named = blocks(read(page), /^(?!diff )\w+ [\w-]+(\.\w+)+$/);
  const files = Object.fromEntries(named.map(({ info, body }) => [info.replace(/^\w+ /, ""), body]));
  for (const [name, body] of Object.entries(files)) writeFileSync(join(home, name), body);
  if (blocks(read(page), /^diff \S+\.\w+ ./).length > 0)
    new History(home).commit("Add the first files", files);
  // With a version here, `init` does not pack Faultline.
  if (read(page).includes("npx faultline init")) {
    const shown: object = JSON.parse(blocks(read(page), /^json package\.json$/)[0]?.body ?? "{}");
    const manifest = { ...shown, devDependencies: { faultline: "npm:@example/faultline" } };
    writeFileSync(join(home, "package.json"), JSON.stringify(manifest));
  }
  mkdirSync(join(home, "node_modules"));
  symlinkSync(root, join(home, "node_modules/faultline"));
}

/** Makes the changes that the blocks `diff FILE` of this text show. */
function applyDiffs(text: string, home: string): void {
  for (const { info, body } of blocks(text, /^diff [\w-]+\.\w+( |$)/)) {
    const [, name = "", ...subject] = info.split(" ");
    const [before, after] = [body.replace(/^\+.*\n|^./gm, ""), body.replace(/^-.*\n|^./gm, "")];
    const old = readFileSync(join(home, name), "utf8");
    expect(old).toContain(before);
    const changed = old.replace(before, () => after);
    if (subject.length > 0) new History(home).commit(subject.join(" "), { [name]: changed });
    else writeFileSync(join(home, name), changed);
  }
}

/** Programs in the copy find the packages that they find in a clone. */
function copyOf(folder: string, home: string): string {
  const copy = mkdtempSync(join(home, "example-"));
  cpSync(join(root, folder), copy, { recursive: true });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  return copy;
}

function node(words: readonly string[], cwd: string) {
  const env = { ...process.env, NO_COLOR: "1" };
  return spawnSync(process.execPath, words, { cwd, env, encoding: "utf8", maxBuffer: 1 << 26 });
}

function faultline(words: readonly string[], cwd: string) {
  return node([...MAIN, ...words], cwd);
}

function testPage(page: string, counts?: Counts): void {
  let home: string;
  /** By the lines of the current block. */
  let printed = "";
  beforeAll(() => {
    home = mkdtempSync(join(tmpdir(), "faultline-docs-"));
    furnish(page, home);
  });
  afterAll(() => {
    rmSync(home, { recursive: true });
  });

  it.for(examples(page))("$line", async ({ line, exit, shown = "", isFirst, isReal, preface }, { skip }) => {
    if (isFirst) printed = "";
    applyDiffs(preface, home);
    const { etcd35 } = line.includes(ETCD_35)
      ? await import("../../../systems/etcd/testing/second-version.ts")
      : {};
    skip(etcd35 === undefined && line.includes(ETCD_35));
    // Installing is what already happened for this test to run.
    const [, folder, command = ""] = /^(?:npm ci && |cd (examples\/[\w-]+) && )?(.*)/.exec(line) ?? [];
    const cwd = folder === undefined ? home : copyOf(folder, home);
    const script = /^npm (?:run )?([\w:]+)$/.exec(command);
    if (script !== null) {
      const { scripts } = JSON.parse(read("package.json")) as { readonly scripts: object };
      expect(Object.keys(scripts)).toContain(script[1]);
      return;
    }
    if (command.startsWith("npm install ")) {
      for (const name of command.split(" ").slice(2))
        symlinkSync(join(root, "node_modules", name), join(home, "node_modules", name));
      return;
    }
    if (command.startsWith("npx vitest ")) {
      const tests = node([join(home, "node_modules/vitest/vitest.mjs"), ...command.split(" ").slice(2)], cwd);
      expect(tests.status, tests.stdout + tests.stderr).toBe(exit);
      return;
    }
    const words = (command.match(/'[^']*'|\S+/g) ?? []).map((word) =>
      word.replace(/^'(.*)'$/, "$1").replace(ETCD_35, etcd35 ?? ""),
    );
    // Each further thread would load and warm up the whole program again, for the same result.
    if (PARALLEL.includes(words[2] ?? "") && !words.includes("--jobs")) words.push("--jobs", "1");
    // An exploration that runs out of time is unknown, and a busy machine must fail nothing.
    if (words[2] === "explore" && !words.includes("--budget")) words.push("--budget", "2h");
    // No later line reads a shrunk run. A tutorial shrinks it all the same, as it does for its reader.
    if (
      words[2] === "run" &&
      exit === 1 &&
      !words.includes("--shrink-budget") &&
      !page.startsWith("docs/start/")
    )
      words.push("--shrink-budget", "0");
    const isProgram = words[0] === "node";
    if (!isProgram) expect(words.slice(0, 2)).toEqual(["npx", "faultline"]);
    const { status, stdout, stderr } = isProgram
      ? node([...V8_FLAGS, ...words.slice(1)], cwd)
      : counts === undefined || isReal
        ? faultline(words.slice(2), cwd)
        : counts.faultline(words.slice(2), cwd, line);
    expect(status, `${line}\n${stdout.slice(-2_000)}\n${stderr.slice(-2_000)}`).toBe(exit);
    printed += stdout + stderr;
    expect(unprinted(shown, printed), printed.slice(-4_000)).toEqual([]);
    // A usage error is one line, not a stack.
    if (exit === 254) expect(stderr).not.toMatch(/\n {4}at /);
    const isCheck = isProgram || words[2] === "check" || stdout.startsWith("IDENTICAL");
    const failure =
      words[2] === "compat" ? /^DIFFERENT/ : isCheck ? /^invalid/im : /npx faultline (run|repro|bisect) /;
    if (exit === 1) expect(stdout).toMatch(failure);
  });
}

/** The manual's parts, each of which has a file of tests. Any other page with an example in real time is `real`. */
type Part = "real" | "service" | "readme" | "tutorials" | "guides" | "others";

function partOf(page: string): Part {
  if (page === "docs/start/tutorial.md") return "service";
  if (examples(page).some(({ isReal }) => isReal)) return "real";
  if (page === "README.md") return "readme";
  if (page.startsWith("docs/start/")) return "tutorials";
  return page.startsWith("docs/guides/") ? "guides" : "others";
}

/** With `counts`, each simulated command adds its row to them. */
export function testExamples(part: Part, counts?: Counts): void {
  describe.each(pages.filter((page) => examples(page).length > 0 && partOf(page) === part))("%s", (page) =>
    testPage(page, counts),
  );
}
