/** The project of this command: loaded once before its action, and again by each worker thread that it starts. */

import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { type Command, Option } from "commander";
import type { Project } from "../project/config.ts";
import { BUILTIN_PREFIX, findConfig, isFile, loadProject, type Sources } from "../project/load.ts";
import { builtins, isNative, systemOf } from "../registry.ts";
import { type Allowance, parseAllowance } from "../run/gate/allowance.ts";

const INHERITED = "faultline: the project's files";
let loaded = (getEnvironmentData(INHERITED) as Sources | undefined) ?? {};
let current: Project = await loadProject(loaded);

let allowed: readonly Allowance[] = [];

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

export function systemOption(): Option {
  return new Option(
    "--system <name>",
    "system under test: a name (faultline list systems), or a file, such as ./system.ts",
  );
}

/** Loads the config of the working directory, and the file that `--system` names: the flag is that system's name from then on. */
export async function openProject(command: Command): Promise<void> {
  const system = command.getOptionValue("system") as string | undefined;
  const systemFile = system !== undefined && isFile(system) ? system : undefined;
  loaded = { configFile: findConfig("."), systemFile };
  current = await loadProject(loaded);
  const texts = (command.getOptionValue("allow") as readonly string[] | undefined) ?? [];
  allowed = texts.map((text) => parseAllowance(text, current));
  setEnvironmentData(INHERITED, { ...loaded });
  if (systemFile !== undefined) command.setOptionValue("system", systemOf({}, current).name);
}

/** For commands about built-in systems alone: a project's systems stay out, but repeat lines must say so. */
export function ignoreProject(): void {
  const configFile = findConfig(".");
  if (configFile === undefined) return;
  const names = builtins.systems.filter((system) => !isNative(system)).map(({ name }) => name);
  const systemFiles = Object.fromEntries(names.map((name) => [name, BUILTIN_PREFIX + name]));
  current = { ...current, configFile, systemFiles };
}
