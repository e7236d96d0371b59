/** The reference names every command and flag. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { read, root } from "./testing/pages.ts";

const main = join(root, "dist/src/cli/main.js");

function node(words: readonly string[], cwd: string) {
  const env = { ...process.env, NO_COLOR: "1" };
  return spawnSync(process.execPath, words, { cwd, env, encoding: "utf8", maxBuffer: 1 << 26 });
}

function faultline(words: readonly string[], cwd: string) {
  return node([main, ...words], cwd);
}

describe.each(["docs/reference/cli.md"])("%s", (page) => {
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

  it("has every command", () => {
    const documented = [...text.matchAll(/^## faultline (\w+)$/gm)].map(([, name]) => name as string);
    expect(documented.sort()).toEqual(commands);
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
