/** Runs a system's `build`, so that no verdict is about old code. */

import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { delimiter, join } from "node:path";
import { isMainThread } from "node:worker_threads";
import { cacheDirectory } from "../../cluster/cache-directory.ts";
import { digestOf, stampOf } from "../../cluster/digest.ts";
import { namesIn, statsOf, textOf } from "../../cluster/files.ts";
import type { Command } from "../../cluster/services/program.ts";
import { binFolders } from "../../cluster/services/start/packages.ts";
import { hiddenIn } from "../../cluster/services/start/stores.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { UsageError } from "../../core/usage-error.ts";

const SHOWN_LINES = 20;
/** The builds that this process has seen to be current. All trials of a campaign must run the same code. */
const current = new WeakSet<Command>();

/** Runs the command in the project, unless no file has changed since it last succeeded. Throws UsageError. */
export function build(command: Command, project = process.cwd()): void {
  if (!isMainThread || current.has(command)) return;
  const record = join(cacheDirectory(), `build-${digestOf(JSON.stringify([project, command]), 16)}`);
  if (textOf(record) !== stateOf(project)) {
    const PATH = [...binFolders(project), process.env.PATH].join(delimiter);
    const [program = "", ...words] = command.map(String);
    const { status, error, stdout, stderr } = asTask(`building the project with ${command[0]}`, () =>
      spawnSync(program, words, {
        cwd: project,
        env: { ...process.env, PATH },
        encoding: "utf8",
        maxBuffer: Number.POSITIVE_INFINITY,
        // There npm is a batch file.
        shell: process.platform === "win32",
      }),
    );
    if (status !== 0) {
      const output = error?.message ?? `${stdout}${stderr}`;
      const lines = output.trim().split("\n").slice(-SHOWN_LINES);
      const message = `the build failed: ${command.join(" ")}; install the project's packages, or correct the system's build`;
      throw new UsageError([message, ...lines].join("\n  "));
    }
    fs.writeFileSync(record, stateOf(project));
  }
  current.add(command);
}

/** A digest that changes with any of the project's files. Installed packages count by their folder alone. */
function stateOf(project: string): string {
  const leftOut = new Set([".git", ...hiddenIn(project)].map((path) => join(project, path)));
  const stamps: string[] = [];
  const paths = [project];
  for (const path of paths) {
    if (leftOut.has(path)) continue;
    if (path.endsWith("node_modules")) stamps.push(stampOf(`${path}/`));
    else if (!statsOf(path, fs.lstatSync)?.isDirectory()) stamps.push(`${path} ${stampOf(path)}`);
    else for (const name of namesIn(path)) paths.push(join(path, name));
  }
  return digestOf(stamps.join("\n"));
}
