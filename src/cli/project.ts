/** The project of this command: loaded once before its action, and again by each worker thread that it starts. */

import { existsSync } from "node:fs";
import { relative } from "node:path";
import type { Command } from "commander";
import { slashed } from "../../cluster/files.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { UsageError } from "../../core/usage-error.ts";
import { attachingOf } from "../flags/attached.ts";
import type { FlagContext } from "../flags/plan.ts";
import type { Project } from "../project/config.ts";
import { BUILTIN_PREFIX, findConfig, isCode, isFile, loadProject, type Sources } from "../project/load.ts";
import { builtins, isNative, systemOf } from "../registry.ts";
import { type Allowance, parseAllowance } from "../run/gate/allowance.ts";
import { Gate } from "../run/gate/gate.ts";
import { beforeEachCommand } from "./command-state.ts";
import { warn } from "./output/terminal.ts";

let loaded: Sources = {};
let current: Project = builtins;
let allowed: readonly Allowance[] = [];

beforeEachCommand(() => {
  [loaded, current, allowed] = [{}, builtins, []];
});

/** What `--allow` says. */
export function allowances(): readonly Allowance[] {
  return allowed;
}

export function project(): Project {
  return current;
}

export function sources(): Sources {
  return loaded;
}

/** A file that is no code is a plan, where the command takes one. Throws UsageError. */
function configIn(command: Command): string | undefined {
  const given: string | undefined = command.getOptionValue("config");
  if (given !== undefined && isCode(given)) {
    if (!existsSync(given))
      throw new UsageError(`--config: ${given}: there is no such file; correct the path`);
    return slashed(relative(".", given));
  }
  if (given === undefined) return findConfig(".");
  if (!command.options.some(({ long }) => long === "--plan") || command.getOptionValue("plan") !== undefined)
    throw new UsageError(
      `--config: ${given} is not a project's config; name a file such as faultline.config.ts`,
    );
  command.setOptionValueWithSource("plan", given, "cli");
  return findConfig(".");
}

/** Loads the project's config, and the file that `--system` names: the flag is that system's name from then on. */
export async function openProject(command: Command): Promise<void> {
  const system = command.getOptionValue("system") as string | undefined;
  const systemFile = system !== undefined && isFile(system) ? system : undefined;
  const canAttach = command.options.some(({ long }) => long === "--attach");
  loaded = { configFile: configIn(command), systemFile, ...(canAttach && attachingOf(command.opts())) };
  current = await asTask("loading the project", () => loadProject(loaded));
  const texts = (command.getOptionValue("allow") as readonly string[] | undefined) ?? [];
  allowed = texts.map((text) => parseAllowance(text, current));
  if (systemFile !== undefined) command.setOptionValue("system", systemOf({}, current).name);
}

/** Leaves out the project's systems, for commands about built-in systems only. Repeat lines must say so. */
export function ignoreProject(): void {
  const configFile = findConfig(".");
  if (configFile === undefined) return;
  const names = builtins.systems.filter((system) => !isNative(system)).map(({ name }) => name);
  const systemFiles = Object.fromEntries(names.map((name) => [name, BUILTIN_PREFIX + name]));
  current = { ...current, configFile, systemFiles };
}

/** The gate that every plan from data must pass. */
export function gate(): Gate {
  return new Gate(project(), allowances());
}

/** What the code that reads flags needs of this command. */
export function context(): FlagContext & { readonly sources: Sources } {
  return { project: current, sources: loaded, gate: gate(), warn };
}
