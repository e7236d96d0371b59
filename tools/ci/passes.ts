/** Which checks have passed on a commit. Git's folder has a log for each commit, so all work trees of a clone share them. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Git } from "./git.ts";

function logOf(git: Git, commit: string): string {
  return join(git.ask("rev-parse", "--path-format=absolute", "--git-common-dir") ?? "", "ci-passes", commit);
}

/** Records the result of each check that `ran`. */
export function recordResults(
  git: Git,
  commit: string,
  ran: readonly string[],
  passed: readonly string[],
): void {
  const log = logOf(git, commit);
  mkdirSync(dirname(log), { recursive: true });
  appendFileSync(
    log,
    ran.map((name) => `${name}\t${passed.includes(name) ? "passed" : "failed"}\n`).join(""),
  );
}

/** The checks whose latest run on the commit has passed. */
export function passedOn(git: Git, commit: string): Set<string> {
  const log = logOf(git, commit);
  const passed = new Set<string>();
  for (const line of existsSync(log) ? readFileSync(log, "utf8").split("\n") : []) {
    const [name = "", result] = line.split("\t");
    if (result === "passed") passed.add(name);
    else passed.delete(name);
  }
  return passed;
}
