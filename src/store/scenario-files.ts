/** The files of scenarios: finding them in folders, reading them, and writing a new one. */

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { slashed } from "../../cluster/files.ts";
import { UsageError } from "../../core/usage-error.ts";
import { quote } from "../../reports/html/shell-word.ts";
import type { Settings } from "../settings/spellings.ts";
import { currentScenario } from "./migrations/plans.ts";
import { RunDirectory } from "./run-directory.ts";
import { readSettings, requireKind } from "./settings-file.ts";

const SCENARIO = /\.(ya?ml|json)$/i;

/**
 * The paths of the YAML and JSON files in a folder and below it, in order. Hidden files are left out. For a file, it
 * returns that file. It throws a {@link UsageError} if there is none.
 *
 * @example
 * for (const file of scenarioFiles("scenarios")) await assertScenario(file);
 */
export function scenarioFiles(path: string): string[] {
  if (!existsSync(path)) throw new UsageError(`${path}: no such scenario file or folder; correct the path`);
  if (!isFolder(path)) return [path];
  const files = filesBelow(path, []);
  if (files.length === 0)
    throw new UsageError(
      `${path}: has no scenario; add a .yaml file, or save a finding with npx faultline repro F-3fa9c1 --save FILE`,
    );
  return files;
}

/** The YAML and JSON files of one folder, any of which may be a suite. */
export function settingsFilesIn(folder: string): string[] {
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .filter((path) => SCENARIO.test(path) && statSync(path, { throwIfNoEntry: false })?.isFile());
}

/** `above` has the real paths of the enclosing folders, to which a link may lead back. */
function filesBelow(folder: string, above: readonly string[]): string[] {
  const real = realpathSync(folder);
  if (above.includes(real)) return [];
  return readdirSync(folder)
    .filter((name) => !name.startsWith(".") && name !== "node_modules")
    .sort()
    .flatMap((name) => {
      const path = slashed(join(folder, name));
      return isFolder(path) ? filesBelow(path, [...above, real]) : SCENARIO.test(name) ? path : [];
    });
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** A scenario file is trusted as the project's own, so the plan of a stored run is none. Throws UsageError. */
export function readScenarioFile(path: string): Settings {
  if (RunDirectory.isStoredPlan(path))
    throw new UsageError(
      `${path} is the plan of a stored run, not a scenario; run it with npx faultline run --plan ${quote(path)}`,
    );
  const file = readSettings(path, 'a scenario is a map of settings, such as "nodes: 3" and a script');
  const text = statSync(path).isFile() ? readFileSync(path, "utf8") : "";
  return currentScenario(requireKind("scenario", file, path), text);
}

/** Makes its folder if need be, and never replaces a file. Throws UsageError. */
export function writeScenarioFile(path: string, text: string): void {
  if (!/\.ya?ml$/i.test(path) || isFolder(path))
    throw new UsageError(`--save: ${path} is not a YAML file; name one such as scenarios/stale-read.yaml`);
  if (existsSync(path))
    throw new UsageError(`--save: ${path} exists; choose another name, or delete it first`);
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { flag: "wx" });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UsageError(`--save: ${path} cannot be written (${code}); name a file in a writable directory`);
  }
}
