import { tmpdir } from "node:os";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { version } from "../../core/version.ts";
import { offeredBy } from "../compatibility/testing/help.ts";
import { programFor } from "./program.ts";
import { queuePassword } from "./queue-password.ts";
import { inProcess } from "./testing/in-process.ts";

const root = await programFor([]);
const SCREEN = { lines: 40, columns: 100 };

const call = (line: string) => inProcess(line.split(" ").filter(Boolean), tmpdir());
const commandsIn = (help: string): string[] => help.match(/(?<=^ {2})[a-z]+(?= )/gm) ?? [];

function everyCommand(command: Command, path = ""): (readonly [string, Command])[] {
  return [
    [path, command],
    ...command.commands.flatMap((each) => everyCommand(each, `${path} ${each.name()}`)),
  ];
}

describe("the first screen", () => {
  it("has at most twelve commands, and says in a line which one tests what", async () => {
    const { out } = await call("--help");
    expect(commandsIn(out)).toEqual(expect.arrayContaining(["suite", "repro", "tune", "report", "explore"]));
    expect(commandsIn(out).length).toBeLessThanOrEqual(12);
    expect(out).toMatch(/\brun\b.*\bexplore\b.*\bhunt\b.*\bsuite\b/);
  });

  it.each(["--help --all", "--all -h", "help --all"])("has all commands with %s", async (line) => {
    expect(commandsIn((await call(line)).out)).toEqual(
      expect.arrayContaining(root.commands.map((command) => command.name())),
    );
  });
});

it.each(everyCommand(root))(
  "the help of faultline%s fits a screen, and --all has every flag",
  async (path, command) => {
    const { code, out } = await call(`${path} --help`);
    const lines = out.trimEnd().split("\n");
    expect(code).toBe(0);
    expect(lines.filter(({ length }) => length > SCREEN.columns)).toEqual([]);
    expect(lines.length).toBeLessThanOrEqual(SCREEN.lines);

    const flags = (help: string): string[] => offeredBy(help).map((flag) => flag.replace("=", ""));
    const longs = command.options.flatMap(({ long, hidden }) => (hidden ? [] : (long ?? [])));
    expect(flags((await call(`${path} --help --all`)).out)).toEqual(expect.arrayContaining(longs));
    if (longs.some((long) => !flags(out).includes(long)))
      expect(out).toContain(`faultline${path} --help --all`);
  },
);

it.each([
  ["futurs", "futures"],
  ["run --fault-intervall 1", "--fault-interval"],
])("suggests for %s what the short help leaves out", async (line, meant) => {
  expect(await call(line)).toMatchObject({
    code: 254,
    err: expect.stringContaining(`did you mean ${meant}`),
  });
});

it("has --open wherever it has --page", () => {
  const having = (flag: string): string[] =>
    everyCommand(root).flatMap(([path, { options }]) =>
      options.some(({ long }) => long === flag) ? path : [],
    );
  expect(having("--open").filter((path) => !path.endsWith("serve"))).toEqual(having("--page"));
});

it("loads only the command that is named, and none for the version", async () => {
  const loadedFor = async (...words: string[]): Promise<string[]> =>
    (await programFor(words)).commands.map((command) => command.name());
  for (const command of root.commands)
    expect(await loadedFor(command.name(), "-h")).toEqual([command.name()]);
  expect(await loadedFor("--version")).toEqual([]);
  expect(await call("--version")).toMatchObject({ code: 0, out: `${version}\n` });
});

it("hides the password of a queue from the systems of every command", async () => {
  process.env.FAULTLINE_QUEUE_PASSWORD = "secret";
  await programFor(["run"]);
  expect([process.env.FAULTLINE_QUEUE_PASSWORD, queuePassword()]).toEqual([undefined, "secret"]);
});
