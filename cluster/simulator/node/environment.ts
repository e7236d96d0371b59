/** Files of environment variables, and the options that a program gets through its environment. */
import util from "node:util";
import { split } from "shlex";
import { UsageError } from "../../../core/usage-error.ts";
import { type NodeCommand, parseCommand } from "../../services/command.ts";
import { codeOf } from "./fs/errors.ts";
import { createFs } from "./fs/index.ts";
import type { Guest } from "./guest.ts";

/** Sets the variables of a file that are not set yet. Throws as `fs` does. */
export function loadEnvFile(guest: Guest, file: unknown): void {
  const read = guest.local(createFs).fs.readFileSync as (file: unknown, encoding: string) => string;
  for (const [name, value] of Object.entries(util.parseEnv(read(file, "utf8"))))
    guest.process.env[name] ??= value;
}

/** Applies `--env-file`, and gives the command with what NODE_OPTIONS adds to it. Throws UsageError. */
export function startupCommand(guest: Guest): NodeCommand {
  const { command } = guest;
  // Of several files, the last counts.
  for (const { file, isOptional } of command.envFiles.toReversed()) {
    try {
      loadEnvFile(guest, file);
    } catch (error) {
      if (isOptional && codeOf(error) === "ENOENT") continue;
      throw new UsageError(
        `the program of ${guest.runtime.node} cannot read its --env-file ${file} (${codeOf(error)}); create it, give its absolute path, or list it in the program's files`,
      );
    }
  }
  const { NODE_OPTIONS } = guest.process.env;
  if (NODE_OPTIONS === undefined) return command;
  // An environment is often shared with other deployments, so what is not simulated in it does not end the run.
  const added = parseCommand(["node", ...split(NODE_OPTIONS), "--", "(from NODE_OPTIONS)"], true);
  return {
    ...command,
    flags: [...added.flags, ...command.flags],
    preloads: [...added.preloads, ...command.preloads],
    runner: command.runner ?? added.runner,
  };
}
