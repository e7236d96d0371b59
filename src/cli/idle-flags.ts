/** Warnings about flags that have no effect: the user expected something of them. */
import type { Command } from "commander";
import { AliasOption } from "./alias-option.ts";
import { warn } from "./terminal.ts";

/** Warns of those of `flags` that have a value. */
export function warnIfGiven(flags: { readonly [flag: string]: unknown }, reason: string): void {
  for (const [flag, value] of Object.entries(flags))
    if (value !== undefined) warn(`${flag} has no effect: ${reason}`);
}

/** Warns of every flag on the command line of `command`, except `--json`. */
export function warnOfAll(command: Command, reason: string): void {
  for (const option of command.options.filter(
    (each) => !(each instanceof AliasOption) && each.long !== "--json",
  ))
    if (command.getOptionValueSource(option.attributeName()) === "cli")
      warn(`${option.long} has no effect: ${reason}`);
}
