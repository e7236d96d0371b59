/** `faultline list KIND`: what can be named in a plan, one a line, name first. */

import { stdout } from "node:process";
import { Argument, Command } from "commander";
import { type Item, lists } from "../../../catalogue.ts";
import { systemOf } from "../../../registry.ts";
import { systemOption } from "../../options/options.ts";
import { addJsonOption, printJson } from "../../output/output.ts";
import { project } from "../../project.ts";

export function listCommand(): Command {
  return addJsonOption(new Command("list"))
    .description("list workloads, faults, checkers, systems, backends, planted bugs and more")
    .addArgument(new Argument("<kind>", "what to list").choices(Object.keys(lists)))
    .addOption(systemOption())
    .action((kind: string, flags: { readonly system?: string }) =>
      printItems(lists[kind]?.(project(), systemOf(flags, project())) ?? []),
    );
}

/** Prints one item per line, with its name first. */
export function printItems(items: readonly Item[]): void {
  printJson(items.map(({ name, summary }) => ({ name, summary })));
  const width = Math.max(...items.map((item) => item.name.length));
  for (const { name, summary } of items) stdout.write(`${name.padEnd(width)}  ${summary}\n`);
}
