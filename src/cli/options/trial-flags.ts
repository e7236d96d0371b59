/** The flags of every command that runs trials. A command adds a note, such as its default, or has its own help. */
import { type Command, Option } from "commander";
import { natural } from "../../settings/numbers.ts";
import { collect, spellingOf } from "./options.ts";

export interface TrialFlags {
  readonly seed?: string;
  readonly trials?: string;
  readonly budget?: string;
  readonly set?: readonly string[];
  readonly place?: string;
}

const DECLARED = {
  seed: ["-s, --seed <number>", "random seed of the first run"],
  trials: ["--trials <count>", "how many runs are made"],
  budget: ["--budget <time>", "how long to search"],
  set: ["--set <path=value>", "change one setting of the test, such as raftkv.preVote=false"],
  place: [
    "--place <name>",
    "where the nodes run: simulated, processes, docker, ssh, or attached for a cluster that is already running",
  ],
} as const;

type Name = keyof typeof DECLARED;

/** A string is added to the flag's usual help, unless it is empty. A `help` replaces the usual help. */
type Note = string | { readonly help: string };

/** Adds the flags that `notes` names. */
export function addTrialOptions(command: Command, notes: { readonly [name in Name]?: Note }): Command {
  for (const [name, [flags, meaning]] of Object.entries(DECLARED)) {
    const note = notes[name as Name];
    if (note === undefined) continue;
    const help = typeof note === "object" ? note.help : note === "" ? meaning : `${meaning} (${note})`;
    const isFirstOfMany = name === "seed" && notes.trials !== undefined;
    const option = new Option(flags, isFirstOfMany ? `${help}; --trials sets how many runs` : help);
    command.addOption(name === "set" ? option.argParser(collect) : option);
  }
  return command;
}

/** The numbers of `--seed` and `--trials`, of which there are at least `fewest`. Throws UsageError. */
export function rangeOf(
  command: Command,
  fewest = 1,
): { readonly first: number | undefined; readonly seeds: number | undefined } {
  const { seed, trials } = command.opts<TrialFlags>();
  return {
    first: natural(spellingOf(command, "--seed"), seed, 0),
    seeds: natural(spellingOf(command, "--trials"), trials, fewest),
  };
}
