/**
 * Every `sh` example of README and docs/ is run, line by line, by the built command line in a directory per page. A
 * line ends with exit code 0 unless its block says otherwise: `sh exit=1`. Blocks that name a file are there as files,
 * and programs find the package. And the pages name every command and flag.
 */
import { spawnSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runNotebook } from "../examples/notebook.ts";
import { etcd35 } from "../systems/etcd/testing/second-version.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const main = join(root, "dist/src/cli/main.js");
const read = (page: string): string => readFileSync(join(root, page), "utf8");
const pages = [
  "README.md",
  "ARCHITECTURE.md",
  ...readdirSync(join(root, "docs"))
    .filter((name) => name.endsWith(".md"))
    .map((name) => `docs/${name}`),
];

/** Where the pages have a second version of etcd. */
const ETCD_35 = "/opt/etcd-3.5/etcd";

interface Example {
  readonly line: string;
  readonly exit: number;
}

function examples(page: string): Example[] {
  return [...read(page).matchAll(/^```sh(?: exit=(\d+))?\n([\s\S]*?)^```$/gm)].flatMap(([, exit, body]) =>
    (body as string)
      .trim()
      .split("\n")
      // The demo takes a CPU-minute, and has a test of its own in src/cli/commands.system.ts.
      .filter((line) => !line.endsWith("npx faultline demo"))
      .map((line) => ({ line, exit: Number(exit ?? 0) })),
  );
}

/** Gives a directory the files that a page shows. */
function furnish(page: string, home: string): void {
  for (const [, name, body] of read(page).matchAll(/^```\w+ ([\w-]+\.\w+)\n([\s\S]*?)^```$/gm))
    writeFileSync(join(home, name as string), body as string);
  mkdirSync(join(home, "node_modules"));
  symlinkSync(root, join(home, "node_modules/faultline"));
}

function node(words: readonly string[], cwd: string) {
  const env = { ...process.env, NO_COLOR: "1" };
  return spawnSync(process.execPath, words, { cwd, env, encoding: "utf8", maxBuffer: 1 << 26 });
}

function faultline(words: readonly string[], cwd: string) {
  return node([main, ...words], cwd);
}

/** Whether an example may start real servers; where its line does not show that, it is taken to. */
const isReal = ({ line }: Example): boolean =>
  !/^np[mx] /.test(line) || /--(place|backend|system|confirm)\b|\binit\b|\s-c |\.ya?ml\b/.test(line);
/** This file is in both projects of vitest.system.config.ts, and each runs its own pages. */
const real = process.env.SYSTEM_TESTS === "real";
const ours = pages.filter((page) => examples(page).length > 0 && examples(page).some(isReal) === real);

describe.each(ours)("%s", (page) => {
  let home: string;
  beforeAll(() => {
    home = mkdtempSync(join(tmpdir(), "faultline-docs-"));
    furnish(page, home);
  });
  afterAll(() => {
    rmSync(home, { recursive: true });
  });

  it.for(examples(page))("$line", ({ line, exit }, { skip }) => {
    skip(etcd35 === undefined && line.includes(ETCD_35));
    // Installing is what already happened for this test to run.
    const command = line.replace(/^npm ci && /, "");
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
    const words = command.split(/\s+/).map((word) => word.replace(ETCD_35, etcd35 ?? ""));
    const isProgram = words[0] === "node";
    if (!isProgram) expect(words.slice(0, 2)).toEqual(["npx", "faultline"]);
    const { status, stdout, stderr } = isProgram
      ? node(words.slice(1), home)
      : faultline(words.slice(2), home);
    expect({ line, status, output: stdout.slice(-2_000), stderr: stderr.slice(-2_000) }).toMatchObject({
      line,
      status: exit,
    });
    // A usage error is one line, not a stack.
    if (exit === 254) expect(stderr).not.toMatch(/\n {4}at /);
    const isCheck = isProgram || words[2] === "check";
    const failure = words[2] === "compat" ? /^DIFFERENT/ : isCheck ? /^invalid/im : /npx faultline run /;
    if (exit === 1) expect(stdout).toMatch(failure);
  });
});

describe.each(real ? ["a system on real machines"] : [])("the example of %s", () => {
  const plan = { faults: ["kill"], faultInterval: 1, duration: 6, rate: 100, seed: 1 };

  it("is valid if it writes before it responds", async () => {
    const { result } = await runNotebook(plan, 0);
    expect(result).toMatchObject({ validity: "valid", vacuous: false });
  });

  it("is caught if it responds before it writes", async () => {
    const { result } = await runNotebook(plan, 500);
    const found = result.verdicts.filter(({ validity }) => validity === "invalid");
    expect(found.map(({ checker }) => checker)).toEqual(["linearizable"]);
  });
});

describe.each(real ? [] : ["docs/cli.md"])("%s", (page) => {
  const text = read(page);
  const help = (...words: string[]): string => faultline([...words, "--help"], root).stdout;
  /** The terms of a list in a help text. */
  const terms = (title: string, from: string): string[] => {
    const start = from.indexOf(`\n${title}:\n`);
    const rest = start < 0 ? "" : from.slice(start + title.length + 3);
    const list = rest.split("\n\n")[0] as string;
    return [...list.matchAll(/^ {2}(\S(?:.*?\S)?)(?: {2,}|$)/gm)].map(([, term]) => term as string);
  };
  const overview = help();
  const commands = [...overview.matchAll(/^(?!Options|Examples)(\w.*):$/gm)]
    .flatMap(([, group]) => terms(group as string, overview))
    .map((term) => term.split(" ")[0] as string)
    .filter((name) => name !== "help")
    .sort();
  /** What stands under a heading, up to the next one of any level. */
  const under = (heading: string): string => text.split(`# ${heading}\n`)[1]?.split("\n#")[0] ?? "";
  const section = (command: string): string => under(`faultline ${command}`);
  const flagsOf = (part: string): string[] =>
    [...part.matchAll(/^\| `((?:-\w, )?--[^`]+)` \|/gm)].map(([, flag]) => flag as string);
  const nameOf = (flag: string): string => /--[\w-]+/.exec(flag)?.[0] ?? "";

  /** The flags that a command's line "Shared flags" stands for: whole tables by their links, others by name. */
  function sharedBy(command: string): string[] {
    const line = /^Shared flags: (.*)$/m.exec(section(command))?.[1] ?? "";
    const described = [...flagsOf(under("Shared flags")), ...flagsOf(section("check"))];
    return line.split("; ").flatMap((item) => {
      const names: readonly string[] = item.match(/(?<=`)--[\w-]+/g) ?? [];
      const table = ["Plan flags", "Flags for hosts", "Flags for many machines"].find((title) =>
        item.includes(`#${title.toLowerCase().replaceAll(" ", "-")}`),
      );
      if (table !== undefined) return flagsOf(under(table)).filter((flag) => !names.includes(nameOf(flag)));
      return names.flatMap((name) => {
        const forms = described.filter((flag) => nameOf(flag) === name);
        return forms.length > 0 ? forms : name;
      });
    });
  }

  it("has every command, and README too", () => {
    const documented = [...text.matchAll(/^## faultline (\w+)$/gm)].map(([, name]) => name as string);
    expect(documented.sort()).toEqual(commands);
    const table = /^\| To \| Use \|\n(?:\|.*\n)+/m.exec(read("README.md"))?.[0] ?? "";
    expect([...table.matchAll(/`(\w+)`/g)].map(([, name]) => name).sort()).toEqual(commands);
  });

  it.each(commands)("has every flag of %s, and no other", (command) => {
    const flags = terms("Options", help(command)).filter((flag) => !flag.includes("--help"));
    const own = flagsOf(section(command));
    const shared = sharedBy(command).filter((flag) => !own.map(nameOf).includes(nameOf(flag)));
    const documented = [...shared, ...own];
    expect(documented.sort()).toEqual(flags.sort());
  });

  it("lists every kind of thing", () => {
    const kinds = /choices: ([^)]*)\)/.exec(help("list").replace(/\s+/g, " "))?.[1] ?? "";
    const named = [...kinds.matchAll(/"([\w-]+)"/g)].map(([, kind]) => kind as string);
    expect(named).toContain("workloads");
    expect(named.filter((kind) => !section("list").includes(`\`${kind}\``))).toEqual([]);
  });
});
