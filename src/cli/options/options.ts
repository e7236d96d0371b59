/** Kinds of flag, and flags that many commands have. */

import { type Command, Option } from "commander";
import { UsageError } from "../../../core/usage-error.ts";
import { warn } from "../output/terminal.ts";

/** A second name for a flag. Both set the same value. */
export class AliasOption extends Option {
  readonly #original: Option;

  constructor(flags: string, original: string) {
    super(flags, `same as ${original}`);
    this.#original = new Option(original);
  }

  override attributeName(): string {
    return this.#original.attributeName();
  }
}

/** The parser of a flag that may be repeated. */
export function collect(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}

export function stepsOption(): Option {
  return new Option(
    "--steps <count>",
    "limit the checking of the history by steps, which unlike time give the same result on every machine",
  );
}

/** Where runs are kept. */
export function storeOption(): Option {
  return new Option("--store <directory>", "the folder in which results and reports are kept").default(
    "store",
  );
}

/** The options whose own spelling was typed. */
const typed = new WeakSet<Option>();

export function noteSpellings(command: Command): void {
  for (const option of command.options) command.on(`option:${option.name()}`, () => typed.add(option));
}

/** The options that are on the command line, in the spelling that was typed. */
export function givenOptions(command: Command): readonly Option[] {
  const named = new Set(
    command.options.filter((option) => typed.has(option)).map((each) => each.attributeName()),
  );
  return command.options.filter((option) =>
    named.has(option.attributeName())
      ? typed.has(option)
      : command.getOptionValueSource(option.attributeName()) === "cli",
  );
}

/** The name by which a flag was given, for a message about it. */
export function spellingOf(command: Command, long: string): string {
  const name = new Option(long).attributeName();
  return givenOptions(command).find((option) => option.attributeName() === name)?.long ?? long;
}

/** A flag that the command's siblings have. It is not listed, and is refused with the `reason`. */
export function refusedOption(flags: string, reason: string): Option {
  const option = new Option(flags).hideHelp();
  return option.argParser(() => {
    throw new UsageError(`${option.long}: ${reason}`);
  });
}

export function systemOption(): Option {
  return new Option(
    "--system <name>",
    "the system to test: its name (see faultline list systems), or the file that defines it",
  );
}

export function allowOption(): Option {
  return new Option(
    "--allow <path=value>",
    "trust this value in a stored or received run, such as the path of a program that it starts",
  ).argParser(collect);
}

export function configOption(): Option {
  return new Option(
    "-c, --config <file>",
    "the project's config (default: faultline.config.ts, if there is one)",
  );
}

/** Warns of those of `flags` that have a value. */
export function warnIfGiven(flags: { readonly [flag: string]: unknown }, reason: string): void {
  for (const [flag, value] of Object.entries(flags))
    if (value !== undefined) warn(`${flag} has no effect: ${reason}`);
}

/** Warns of every flag on the command line of `command`, except `--json`. */
export function warnOfAll(command: Command, reason: string): void {
  for (const option of givenOptions(command))
    if (option.long !== "--json") warn(`${option.long} has no effect: ${reason}`);
}
