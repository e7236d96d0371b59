/**
 * The file of `--page`, `--json` or `--output` never outlives a later command that names it. Otherwise a command that
 * fails or is killed would leave the green result of its predecessor. So the file goes before any flag is checked.
 */
import { realpathSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { Command, Option } from "commander";
import { unlessThrown } from "../../../core/attempt.ts";
import { isEarlierOutput, type OutputKind } from "../../store/outputs/replaceable.ts";

/**
 * Makes `command` remove the file of the flag `--name`. If the flag `yields`, the word after it is an argument
 * whenever the command lacks one.
 */
export function removingEarlier(command: Command, name: string, kind: OutputKind, yields = false): Command {
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (words) => {
    const all = command.parent?.args.slice(1) ?? words;
    const { values, operands } = readLeniently(command, all);
    const isLacking = yields && operands.length < command.registeredArguments.length;
    const isArgument = isLacking && !values.resume && all.includes(`--${name}`);
    const isHelp = all.includes("--help") || all.includes("-h");
    for (const option of command.options) {
      const file = option.attributeName() === name && values[new Option(option.flags).attributeName()];
      if (typeof file !== "string" || isArgument || isHelp) continue;
      const isInput = operands.some((operand) => resolve(operand) === resolve(file));
      if (!isInput && isEarlierOutput(file, kind)) rmSync(realpathSync(file));
    }
    return parse(words);
  };
  return command;
}

/** Reads the words as `command` does, but refuses no value. */
function readLeniently(
  command: Command,
  words: readonly string[],
): { readonly values: Record<string, unknown>; readonly operands: readonly string[] } {
  const lenient = new Command().exitOverride().configureOutput({ outputError() {} });
  for (const { flags } of command.options) lenient.addOption(new Option(flags));
  // Only a last flag without its value throws.
  const { operands = [], unknown = [] } = unlessThrown(() => lenient.parseOptions([...words])) ?? {};
  return { values: lenient.opts(), operands: [...operands, ...unknown.filter((word) => word[0] !== "-")] };
}
