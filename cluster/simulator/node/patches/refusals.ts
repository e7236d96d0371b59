/** What would leave the simulation, and the way around each. */

import childProcess from "node:child_process";
import dgram from "node:dgram";
import net from "node:net";
import v8 from "node:v8";
// This module keeps the real `spawnSync`, so it has to load before the patches.
import "../../host-process.ts";
import { intercept } from "../current.ts";

export const REPLACE = "replace the module that needs it (--set modules.NAME=FILE), or use --place processes";

const REFUSED: readonly [module: string, owner: object, functions: readonly string[], remedy: string][] = [
  [
    "child_process",
    childProcess,
    ["spawn", "spawnSync", "fork", "exec", "execSync", "execFile", "execFileSync"],
    "only guests can start processes; start it before the run, or use --place processes",
  ],
  ["child_process", childProcess.ChildProcess.prototype, ["spawn"], REPLACE],
  ["net", net, ["_createServerHandle"], REPLACE],
  ["dgram", dgram, ["_createSocketHandle"], REPLACE],
  ["v8", v8, ["writeHeapSnapshot", "getHeapSnapshot", "takeCoverage", "setFlagsFromString"], REPLACE],
];

export function patchRefusals(): void {
  for (const [module, owner, functions, remedy] of REFUSED)
    for (const name of functions) intercept(owner, name, (loop) => loop.refuse(`${module}.${name}`, remedy));
}
