/** The CPU time of a whole command. */
import { spawnSync } from "node:child_process";

/** Includes all its threads and child processes. Throws unless its exit code is a verdict. */
export function secondsOf(words: readonly string[], cwd: string): number {
  const timed = ["-c", 'TIMEFORMAT="%3U %3S"; { time "$@" 2>&3; } 3>&2 2>&4', "bash", ...words];
  const { status, stderr, output } = spawnSync("bash", timed, {
    cwd,
    stdio: ["ignore", "ignore", "pipe", "ignore", "pipe"],
  });
  if (status === null || status > 2) throw new Error(`${words.join(" ")} exited with ${status}: ${stderr}`);
  const [user = 0, system = 0] = String(output[4]).split(" ").map(Number);
  return user + system;
}
