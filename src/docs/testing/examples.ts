/**
 * Every `sh` example of README and docs/ is run, line by line, by the built command line in a directory per page. A
 * line ends with exit code 0 unless its block says otherwise: `sh exit=1`. Blocks that name a file are there as files,
 * and programs find the package. A line that begins with `cd examples/NAME &&` runs in a copy of that folder.
 * A block `text output checked` right after an example is an excerpt of what its lines print.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { History } from "../../bisect/testing/history.ts";
import { MAIN, V8_FLAGS } from "../../cli/testing/main.ts";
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
}

function examples(page: string): Example[] {
  const found = read(page).matchAll(
    /^```sh( real)?(?: exit=(\d+))?\n([\s\S]*?)^```$(?:\n\n```text output checked\n([\s\S]*?)^```$)?/gm,
  );
  return [...found].flatMap(([, real, exit, body, output]) =>
    (body as string)
      .trim()
      .split("\n")
      // The demo has a test of its own in readme.simulated.test.ts.
      .filter((line) => !line.endsWith("npx faultline demo"))
      .map((line, i, all) => ({
        line: line.replace(/ +#.*/, ""),
        exit: Number(exit ?? 0),
        isReal: real !== undefined || /--place (?!simulated)/.test(line),
        shown: i === all.length - 1 ? output : undefined,
        isFirst: i === 0,
      })),
  );
}

/** Gives a directory the files that a page shows. */
function furnish(page: string, home: string): void {
  for (const [, name, body] of read(page).matchAll(/^```\w+ ([\w-]+\.\w+)\n([\s\S]*?)^```$/gm))
    writeFileSync(join(home, name as string), body as string);
  // With a version here, `init` does not pack Faultline.
  if (read(page).includes("npx faultline init")) {
    const shown: object = JSON.parse(blocks(read(page), /^json package\.json$/)[0]?.body ?? "{}");
    const manifest = { ...shown, devDependencies: { faultline: "npm:@example/faultline" } };
    writeFileSync(join(home, "package.json"), JSON.stringify(manifest));
  }
  mkdirSync(join(home, "node_modules"));
  symlinkSync(root, join(home, "node_modules/faultline"));
  if (page === "docs/guides/suites.md") commitRedNight(home);
}

/** The history that this guide bisects. It ends with the suite that the page shows. */
function commitRedNight(home: string): void {
  const suite = readFileSync(join(home, "nightly.yaml"), "utf8");
  const history = new History(home);
  history.commit("Add a nightly suite", { "nightly.yaml": suite.replace("serializable", "linearizable") });
  history.commit("Add a README", { "README.md": "" });
  history.commit("Let any node serve reads", { "nightly.yaml": suite });
  history.commit("Add a licence", { LICENSE: "" });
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

  it.for(examples(page))("$line", async ({ line, exit, shown = "", isFirst, isReal }, { skip }) => {
    if (isFirst) printed = "";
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
    expect({ line, status, output: stdout.slice(-2_000), stderr: stderr.slice(-2_000) }).toMatchObject({
      line,
      status: exit,
    });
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
