/** Finds the programs that a node's commands name, and says what is wrong before anything runs. */

import fs from "node:fs";
import { isAbsolute, resolve } from "node:path";
import which from "which";
import { UsageError } from "../../core/usage-error.ts";
import { installAdvice } from "../installation.ts";
import { directoryAdvice } from "../services/boot.ts";
import type { Launch } from "../services/launch.ts";
import { userOf } from "./user.ts";

/** The absolute path of a program: a name is looked for on the PATH, a relative path in the tester's directory. */
export function locate(program: string, { env }: Launch): string | undefined {
  const found = which.sync(program, { path: env.PATH, nothrow: true });
  return found === null ? undefined : resolve(found);
}

/** Throws UsageError if the node could not be started on this machine. */
export function checkLaunch(
  label: string,
  install: string | undefined,
  launch: Launch,
  directory: string,
): void {
  const { commands, init, setup, ready = [], user } = launch;
  if (commands.length === 0)
    throw new UsageError(`program of ${label}: "command" is required, or "commands" for several`);
  for (const [program] of [...init, ...commands, ...setup, ready]) {
    if (program === undefined || locate(program, launch) !== undefined) continue;
    // The init may yet put it into the node's directory.
    const own = isAbsolute(program) ? program.startsWith(`${directory}/`) : program.includes("/");
    if (own && init.length > 0) continue;
    throw new UsageError(`${label} runs ${program}, which ${complaint(program, install)}`);
  }
  userOf(user);
}

function complaint(program: string, install: string | undefined): string {
  if (/\s/.test(program)) return "is not a program: a command is a list of words, and no shell reads it";
  if (install !== undefined && !fs.existsSync(program)) return `is not installed; ${installAdvice(install)}`;
  if (!program.includes("/")) return "is not on the PATH: install it, or give its full path";
  if (fs.existsSync(program)) return "is not executable: chmod +x it, or name its interpreter first";
  return "does not exist: install it, or correct the path";
}

/** Returns advice on setup mistakes that show only when a node has exited because of them. */
export function adviceOn(launch: Launch, log: readonly string[], sharesNetwork: boolean): string[] {
  const logged = (text: string): boolean => log.some((line) => line.includes(text));
  const relative = [...launch.init, ...launch.commands]
    .flatMap((command) => command.slice(1))
    .find((word) => !isAbsolute(word) && !(word in launch.files) && logged(word) && fs.existsSync(word));
  const isApart = launch.createDirectory && launch.project === undefined;
  const taken = log.some((line) => /EADDRINUSE|address already in use/i.test(line));
  return [
    ...(relative !== undefined && isApart
      ? [`Commands run in the node's own directory: write ${resolve(relative)} for ${relative}.`]
      : directoryAdvice(isApart, log)),
    ...(taken && sharesNetwork
      ? ["Without root, nodes share the machine's network: each must bind its own `listen` address only."]
      : []),
  ];
}
