/** The refusals in what guests and clients get from Node itself, and not as a copy. */

import childProcess from "node:child_process";
import { intercept } from "../current.ts";
import { REPLACE, realModule } from "../review/exports.ts";
import { namesOf } from "../review/names.ts";

/** These modules are classes, which all guests share. */
export const CLASS_MODULES = ["events", "stream"];

export function patchRefusals(): void {
  const refuse = (module: string, owner: object, names: readonly string[], remedy = REPLACE): void => {
    for (const name of names) intercept(owner, name, (loop) => loop.refuse(`${module}.${name}`, remedy));
  };
  for (const module of CLASS_MODULES) refuse(module, realModule(module), namesOf(module).refused);
  // Node keeps one table of these URLs, with random keys.
  refuse("URL", URL, ["createObjectURL"]);
  refuse("child_process", childProcess.ChildProcess.prototype, ["spawn"]);
  refuse(
    "child_process",
    childProcess,
    ["spawn", "spawnSync", "fork", "exec", "execSync", "execFile", "execFileSync"],
    "only guests can start processes; start it before the run, or use --place processes",
  );
}
