import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { quote } from "../../../reports/html/shell-word.ts";
import { MAIN } from "../../cli/testing/main.ts";

/** Gives a printed line to a shell in which `npx faultline` is the built command line. */
export function paste(line: string, cwd: string): SpawnSyncReturns<string> {
  const npx = `npx() { shift; ${[process.execPath, ...MAIN].map(quote).join(" ")} "$@"; }`;
  return spawnSync("sh", ["-c", `${npx}; ${line}`], {
    cwd,
    encoding: "utf8",
    env: { ...process.env, NO_COLOR: "1" },
  });
}
