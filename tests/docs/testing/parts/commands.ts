/** The commands and their flags, as `--help` has them. */
import type { EventEmitter } from "node:events";
import { type Argument, type Command, Help, type Option } from "commander";
import { AliasOption } from "../../../../src/cli/options/options.ts";
import { programFor } from "../../../../src/cli/program.ts";
import { capitalized, code, codes, type Parts, paragraphs, requireNames, table } from "./markdown.ts";
import { COMMANDS, JSON_FIELDS } from "./notes/commands.ts";

const root = await programFor([]);
const help = new Help();
const named = (name: string) => root.commands.find((command) => command.name() === name) as Command;
const optionsOf = ({ options }: Command) =>
  options.filter((option) => !(option instanceof AliasOption || option.hidden));
const isSame = (a: Option, b: Option) => a.flags === b.flags && a.description === b.description;
const alsoOf = (name: string) => (option: Option) => named(name).options.some((each) => isSame(each, option));
const matching = (pattern: RegExp) => (option: Option) => pattern.test(option.name());

/** Flags that several commands take, by heading: a command that has them all, and which of its flags are meant. */
const SHARED: readonly (readonly [title: string, command: string, has: (option: Option) => boolean])[] = [
  ["common flags", "hunt", matching(/^(system|allow|config|json|page|open|verbose|store|shrink-budget)$/)],
  ["flags for hosts", "run", matching(/^(hosts|ssh)/)],
  ["flags for attached clusters", "run", ({ helpGroupHeading = "" }) => /attached/.test(helpGroupHeading)],
  ["flags for many machines", "sweep", matching(/^(queue|shard|resume)/)],
  ["plan flags", "run", (option) => option.name() !== "coverage" && alsoOf("replay")(option)],
  ["flags for histories", "check", (option) => option.name() !== "steps" && alsoOf("report")(option)],
];

const groups: {
  readonly anchor: string;
  readonly title: string;
  readonly from: Command;
  readonly options: Option[];
}[] = [];
const isShared = (option: Option) =>
  groups.some(({ options }) => options.some((each) => isSame(each, option)));
for (const [title, name, has] of SHARED) {
  const options = optionsOf(named(name)).filter((option) => has(option) && !isShared(option));
  groups.push({ anchor: title.replaceAll(" ", "-"), title, from: named(name), options });
}

export function commandParts(): Parts {
  const headings = [...new Set(root.commands.map((command) => command.helpGroup()))];
  const names = root.commands.map((command) => command.name());
  requireNames({ ...COMMANDS, ...JSON_FIELDS }, names);
  return Object.fromEntries([
    [
      "commands",
      table(
        ["Purpose", "Commands"],
        headings.map((heading) => [
          heading.replace(":", ""),
          root.commands
            .filter((command) => command.helpGroup() === heading)
            .map((command) => `[${command.name()}](#faultline-${command.name()})`)
            .join(", "),
        ]),
      ),
    ],
    ...groups.map(({ anchor, from, options }) => [anchor, flagTable(from, options)]),
    // The settings and commands of the server have a page of their own.
    ["command:kv", section(named("kv"), "faultline")],
    ["command-entries", paragraphs(...root.commands.map(entry))],
  ]);
}

function entry(command: Command): string {
  const name = command.name();
  const json = JSON_FIELDS[name];
  return paragraphs(
    `## faultline ${name}`,
    name === "kv"
      ? "`faultline kv` runs [the Raft KV as a server](../databases/raftkv.md) with etcd's API."
      : section(command, "faultline"),
    COMMANDS[name] ?? "",
    exitCodes(command),
    json === undefined ? "" : `Fields of \`--json\`: ${json}.`,
  );
}

/** The paragraph with which the help of some commands ends. */
function exitCodes(command: Command): string {
  let text = "";
  const write = (more: string) => (text += more);
  (command as unknown as EventEmitter).emit("afterHelp", { command, error: false, write });
  return marked(/^Exit codes:.*(?:\n.+)*/m.exec(text)?.[0].replaceAll("\n", " ") ?? "");
}

function section(command: Command, parent: string): string {
  const path = `${parent} ${command.name()}`;
  const usage = [path, ...command.registeredArguments.map(argumentName)].join(" ");
  const intro = `${code(usage)}: ${command.description()}.`;
  if (path === "faultline kv start") return `${intro} It takes the settings above.`;
  if (path === "faultline maelstrom serve") return `${code(path)} is [serve](#faultline-serve).`;
  if (command.commands.length > 0)
    return paragraphs(
      `${capitalized(command.description())}.`,
      ...command.commands.map((each) => paragraphs(`### ${path} ${each.name()}`, section(each, path))),
    );
  const own = optionsOf(command).filter((option) => !isShared(option));
  return paragraphs(intro, flagTable(command, own, command.registeredArguments), sharedLine(command));
}

function argumentName(argument: Argument): string {
  const name = argument.name() + (argument.variadic ? "..." : "");
  return argument.required ? `<${name}>` : `[${name}]`;
}

function flagTable(command: Command, options: readonly Option[], args: readonly Argument[] = []): string {
  const aliasesOf = (option: Option) =>
    command.options
      .filter((each) => each instanceof AliasOption && each.attributeName() === option.attributeName())
      .map(({ long = "" }) => long);
  return table(
    [args.length === 0 ? "Flag" : "Argument", "Meaning"],
    [
      ...args.map((each) => [code(argumentName(each)), marked(help.argumentDescription(each))]),
      ...options.map((each) => [
        codes([each.flags, ...aliasesOf(each)]),
        marked(help.optionDescription(each)),
      ]),
    ],
  );
}

/** Help is plain text; here its flags, commands and values are code. */
function marked(text: string): string {
  return text
    .replace(/ \(env: \w+\)|, env: \w+/, "")
    .replace(/"([^"\s]+)"|(--[a-z][\w-]*|faultline (?:list [\w-]+|worker|merge|hunt))/g, (_, value, name) =>
      code(value ?? name),
    );
}

/** A link to each group that the command takes most of, and the names of its other shared flags. */
function sharedLine(command: Command): string {
  const longs = (options: readonly Option[]) => codes(options.map(({ long = "" }) => long));
  const items = groups.flatMap(({ anchor, title, options }) => {
    const taken = options.filter((option) => command.options.some((each) => isSame(each, option)));
    const missing = options.filter(({ long }) => !command.options.some((each) => each.long === long));
    if (taken.length <= options.length / 2) return taken.length === 0 ? [] : longs(taken);
    return `[${title.replace(/flags for | flags/, "")}](#${anchor})${missing.length === 0 ? "" : ` except ${longs(missing)}`}`;
  });
  return items.length === 0 ? "" : `Shared flags: ${items.join("; ")}.`;
}
