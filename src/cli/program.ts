/** The tree of commands. Loading all of them takes a second, so a call gets only the one that it names. */

import { isatty } from "node:tty";
import { Command } from "commander";
import { version } from "../../core/version.ts";
import { MAIN_COMMANDS } from "./help.ts";
import { configOption } from "./options/options.ts";
import { takeQueuePassword } from "./queue-password.ts";

const ADVICE = `
Use run for one test, hunt to search for bugs, suite every night, and repro to repeat a failure.
New here? Try npx faultline demo, and then npx faultline init cluster in an empty folder.
Each command explains its flags, as in npx faultline suite --help.

Exit codes:
  0    valid: no guarantee was violated
  1    invalid: a guarantee was violated
  2    unknown: too little was tested, for example because a fault never took effect
  254  a mistake in the command or in one of your files
  255  an internal error of Faultline`;

type Loaders = { readonly [name: string]: () => Promise<Command> };

/** The commands, by job. The first screen has those that help.ts names. */
const GROUPS: { readonly [heading: string]: Loaders } = {
  "Get started": {
    demo: async () => (await import("./commands/run/demo.ts")).demoCommand(),
    init: async () => (await import("./commands/project/init.ts")).initCommand(),
    doctor: async () => (await import("./commands/project/doctor.ts")).doctorCommand(),
    list: async () => (await import("./commands/project/list.ts")).listCommand(),
  },
  "Test a store or a service": {
    run: async () => (await import("./commands/run/run.ts")).runCommand(),
    explore: async () => (await import("./commands/campaign/explore.ts")).exploreCommand(),
    hunt: async () => (await import("./commands/campaign/hunt.ts")).huntCommand(),
    sweep: async () => (await import("./commands/campaign/sweep.ts")).sweepCommand(),
    maelstrom: async () => (await import("./commands/run/maelstrom.ts")).maelstromCommand(),
  },
  "Run a suite every night": {
    suite: async () => (await import("./commands/campaign/suite.ts")).suiteCommand(),
    serve: async () => (await import("./commands/store/serve.ts")).serveCommand(),
    save: async () => (await import("./commands/campaign/save.ts")).saveCommand(),
    accept: async () => (await import("./commands/campaign/accept.ts")).acceptCommand(),
    retire: async () => (await import("./commands/campaign/retire.ts")).retireCommand(),
    worker: async () => (await import("./commands/campaign/worker.ts")).workerCommand(),
    merge: async () => (await import("./commands/campaign/merge.ts")).mergeCommand(),
  },
  "Reproduce a failure": {
    repro: async () => (await import("./commands/run/repro.ts")).reproCommand(),
    up: async () => (await import("./commands/run/up.ts")).upCommand(),
    bisect: async () => (await import("./commands/run/bisect.ts")).bisectCommand(),
    replay: async () => (await import("./commands/run/replay.ts")).replayCommand(),
    shrink: async () => (await import("./commands/run/shrink.ts")).shrinkCommand(),
    futures: async () => (await import("./commands/run/futures.ts")).futuresCommand(),
  },
  "Compare tunings": {
    tune: async () => (await import("./commands/campaign/tune.ts")).tuneCommand(),
    compare: async () => (await import("./commands/store/compare.ts")).compareCommand(),
  },
  "Send a report": {
    report: async () => (await import("./commands/store/report.ts")).reportCommand(),
    check: async () => (await import("./commands/store/check.ts")).checkCommand(),
    export: async () => (await import("./commands/store/export.ts")).exportCommand(),
  },
  "Work with etcd and the built-in store": {
    preflight: async () => (await import("./commands/etcd/preflight.ts")).preflightCommand(),
    compat: async () => (await import("./commands/etcd/compat.ts")).compatCommand(),
    kv: async () => (await import("./commands/etcd/kv.ts")).kvCommand(),
    zoo: async () => (await import("./commands/campaign/zoo.ts")).zooCommand(),
  },
};

/** Commands that never run a project's code, and those that are about the built-in store alone. */
const WITHOUT_CODE = ["accept", "retire", "init", "compare", "compat", "export", "preflight", "kv"];
const BUILT_IN = ["demo", "repro"];
/** `up` needs the project only to start a cluster, `save` only for a run, and `check` only for the checkers of a workload. */
const OPENING_ITSELF = ["up", "save", "check"];

/**
 * What a terminal shows while the command of these words has nothing more exact to say. A node of the built-in store
 * prints its log instead, and a history that is typed in must not be written over.
 */
export function titleOf(words: readonly string[]): string | undefined {
  const [name = "", second] = words;
  if ((name === "kv" && second === "start") || (words.includes("-") && isatty(0))) return undefined;
  return Object.values(GROUPS).some((group) => Object.hasOwn(group, name))
    ? `faultline ${name} is working`
    : "faultline is starting";
}

/** Whether the command of these words prints a history, stored values or another program's output, whose lines must stay whole. */
export function printsData(words: readonly string[]): boolean {
  return ["export", "kv"].includes(words[0] ?? "") || words.some((word) => /^--at(=|$)/.test(word));
}

/**
 * The tree for these words of a command line. If they name no command it has all, for the help and for suggestions, but the
 * first screen of the help needs only their names.
 */
export async function programFor(words: readonly string[]): Promise<Command> {
  takeQueuePassword();
  const [first = ""] = words;
  const root = new Command("faultline")
    .description("Injects faults into a distributed system and checks whether it keeps its guarantees.")
    .version(version)
    .addHelpText("after", ADVICE);
  const all = Object.entries(GROUPS).flatMap(([heading, loaders]) =>
    Object.entries(loaders).map(([name, load]) => ({ heading, name, load })),
  );
  const named = all.filter(({ name }) => name === first);
  const needed = named.length > 0 || ["--version", "-V"].includes(first) ? named : all;
  const isFirstScreen = words.length === 1 && ["--help", "-h", "help"].includes(first);
  for (const { heading, name, load } of needed) {
    const command = isFirstScreen ? new Command(name) : await withProject(await load());
    root.addCommand(
      command.description(MAIN_COMMANDS.get(name) ?? command.description()).helpGroup(`${heading}:`),
    );
  }
  return root.commandsGroup("Get started:").helpCommand(true);
}

/** Makes a command open the project before its action, if it needs one. */
async function withProject(command: Command): Promise<Command> {
  if ([...WITHOUT_CODE, ...OPENING_ITSELF].includes(command.name())) return command;
  const { ignoreProject, openProject } = await import("./project.ts");
  if (BUILT_IN.includes(command.name())) return command.hook("preAction", ignoreProject);
  if (command.commands.length === 0) command.addOption(configOption());
  return command.hook("preAction", () => openProject(command));
}
