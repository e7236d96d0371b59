/** The settings of the built-in server as flags. */
import { type Command, Option } from "commander";
import { type Given, settings } from "../../../../systems/raftkv/server/settings.ts";

/** Adds the settings that are named, or else all, as flags. `ownHelp` replaces the server's help for a setting. */
export function addSettings(
  command: Command,
  names?: readonly string[],
  ownHelp: { readonly [name: string]: string } = {},
): Command {
  for (const { name, value = "[true|false]", summary, default: fallback } of settings) {
    const help = fallback === undefined ? summary : `${summary} (default: ${fallback})`;
    if (names?.includes(name) ?? true)
      command.addOption(new Option(`--${name} ${value}`, ownHelp[name] ?? help));
  }
  return command;
}

export function settingsGivenTo(command: Command): Given {
  const given = new Map<string, string>();
  for (const option of command.options) {
    const value: unknown = command.getOptionValue(option.attributeName());
    if (value !== undefined) given.set(option.name(), String(value));
  }
  return given;
}
