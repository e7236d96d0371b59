import { tmpdir } from "node:os";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { version } from "../../core/version.ts";
import { programFor } from "./program.ts";
import { queuePassword } from "./queue-password.ts";
import { inProcess } from "./testing/in-process.ts";

const root = await programFor([]);
const SCREEN = { lines: 52, columns: 100 };

const call = (line: string) => inProcess(line.split(" ").filter(Boolean), tmpdir());
const commandsIn = (help: string): string[] => help.match(/(?<=^ {2})[a-z]+(?= )/gm) ?? [];

function everyCommand(command: Command, path = ""): (readonly [string, Command])[] {
  return [
    [path, command],
    ...command.commands.flatMap((each) => everyCommand(each, `${path} ${each.name()}`)),
  ];
}

describe("the first screen", () => {
  it("leads with eight commands, names the others, and says in a line which one tests what", async () => {
    const { out } = await call("--help");
    expect(commandsIn(out)).toEqual(["demo", "init", "run", "hunt", "suite", "repro", "tune", "report"]);
    expect(out.split(/\W+/)).toEqual(expect.arrayContaining(root.commands.map((each) => each.name())));
    expect(out).toMatch(/\brun\b.*\bhunt\b.*\bsuite\b.*\brepro\b/);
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

    const flags = (help: string): string[] => help.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm) ?? [];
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

it.each(["sweep", "suite", "tune"])("describes the flag that %s suggests", async (command) => {
  expect(await call(`${command} --seeds 3`)).toMatchObject({
    code: 254,
    err: expect.stringMatching(/did you mean --seed\? .*--trials/),
  });
});

describe("commands that share an idea", () => {
  const TRIALS = "hunt explore sweep suite tune zoo";
  const all = everyCommand(root).filter(([path]) => !path.startsWith(" kv"));

  // "test" is `maelstrom test`, whose --nodes are names, as in Maelstrom.
  it.each([
    ["-s --seed --set", `run repro replay bisect compat test ${TRIALS}`],
    ["--trials", `repro bisect compat test ${TRIALS}`],
    ["--budget", `run repro replay shrink futures check report test ${TRIALS}`],
    ["--place", `run repro replay compat test ${TRIALS}`],
    ["--jobs", `repro check report worker test ${TRIALS}`],
    ["--system --config", `run repro replay shrink futures bisect check report merge worker ${TRIALS}`],
    [
      "--allow",
      "run repro replay shrink futures bisect check report merge worker hunt explore sweep suite tune",
    ],
    ["--store", `demo run repro shrink bisect accept serve merge worker test ${TRIALS}`],
    ["--json", `run repro replay shrink futures bisect check compare merge compat preflight ${TRIALS}`],
    [
      "--page --open",
      `demo run repro shrink futures check report compare merge compat preflight test ${TRIALS}`,
    ],
    ["-v --verbose", `run repro shrink merge check compare compat preflight test ${TRIALS}`],
    ["-w --workload -f --faults", "run replay hunt explore sweep test"],
    ["-n --nodes --bug", "run replay hunt explore sweep"],
    ["-d --duration --rate --concurrency", "run replay hunt sweep test"],
    ["--keep-going", "hunt explore sweep"],
    ["--shrink-budget", "run shrink merge test hunt explore sweep suite zoo"],
    ["--resume --shard", "hunt sweep suite tune zoo"],
    ["--queue", "hunt explore sweep suite tune worker"],
    ["--hosts --endpoints --attach", "run repro hunt sweep suite"],
    ["--inspect --step --at --on --exec --coverage", "repro replay"],
  ])("accept %s", (flags, names) => {
    for (const name of names.split(" ")) {
      const [, command] = all.findLast(([, each]) => each.name() === name) ?? [];
      const offered = command?.options.flatMap(({ short, long, hidden }) => (hidden ? [] : [short, long]));
      expect(offered, name).toEqual(expect.arrayContaining(flags.split(" ")));
    }
  });

  it("give each short flag one meaning", () => {
    const options = all.flatMap(([, command]) => command.options.filter(({ short }) => short));
    const meanings = new Map(options.map(({ short, long }) => [short, long]));
    expect(
      options.filter(({ short, long }) => meanings.get(short) !== long).map(({ flags }) => flags),
    ).toEqual([]);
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

it("gives the defaults of `snapshot restore` without a flag that only the server has", async () => {
  const { out } = await call("kv snapshot restore --help");
  expect(out).toContain("http://127.0.0.1:2380");
  expect(out).not.toContain("listen-peer-urls");
});
