/** The arguments of `new Worker`, as the program of a guest. */
import { isAbsolute, resolve } from "node:path/posix";
import { SHARE_ENV, type WorkerOptions } from "node:worker_threads";
import { parseCommand } from "../../../services/command.ts";
import type { Guest, GuestProgram } from "../guest.ts";
import { nodeError } from "../internals.ts";
import { sourceIn } from "../modules/imports.ts";
import { fileURLToPath } from "../paths.ts";

/** Options of the parent that say what it runs, or that have been applied to its environment. */
const OF_THE_PARENT = /^(-e|--eval|--input-type|--env-file(-if-exists)?)(=|$)/;

/** Throws as `new Worker` does. */
export function programFor(parent: Guest, filename: unknown, options: WorkerOptions): GuestProgram {
  for (const name of ["argv", "execArgv"] as const)
    if (options[name] && !Array.isArray(options[name]))
      throw nodeError("ERR_INVALID_ARG_TYPE", `options.${name}`, "Array", options[name]);
  if (options.env != null && typeof options.env !== "object" && options.env !== SHARE_ENV)
    throw nodeError("ERR_INVALID_ARG_TYPE", "options.env", ["object", "undefined", "null"], options.env);
  for (const name of ["maxOldGenerationSizeMb", "stackSizeMb"] as const)
    if (options.resourceLimits?.[name] !== undefined)
      parent.refuse(`resourceLimits.${name} of a worker`, "leave it out, or use --place processes");
  const command = [
    parent.command.runner ?? "node",
    ...(options.execArgv || inherited(parent.command.options)),
    ...mainOf(parent, filename, options),
    ...(options.argv || []).map(String),
  ];
  try {
    parseCommand(command);
  } catch (error) {
    parent.surroundings.scheduler.abort(error);
    throw error;
  }
  return { command, cwd: parent.cwd };
}

/** Gives a new thread the environment and the arguments that its options ask for. */
export function applyOptions(thread: Guest, parent: Guest, options: WorkerOptions): void {
  const { process, command } = thread;
  if (options.env === SHARE_ENV) Object.assign(process, { env: parent.process.env });
  else {
    for (const name of Object.keys(process.env)) delete process.env[name];
    Object.assign(process.env, options.env ?? parent.process.env);
  }
  if ("source" in command.main) process.argv.splice(1, 0, "[worker eval]");
  Object.assign(process, { execArgv: thread.adopt(inherited(command.options)) });
}

function inherited(options: readonly string[]): string[] {
  const takesNext = (word = ""): boolean => OF_THE_PARENT.test(word) && !word.includes("=");
  return options.filter((word, i) => !OF_THE_PARENT.test(word) && !takesNext(options[i - 1]));
}

function mainOf(parent: Guest, filename: unknown, options: WorkerOptions): string[] {
  if (options.eval) {
    if (typeof filename === "string") return ["-e", filename, "--"];
    throw nodeError(
      "ERR_INVALID_ARG_VALUE",
      "options.eval",
      options.eval,
      "must be false when 'filename' is not a string",
    );
  }
  if (filename instanceof URL) {
    if (filename.protocol !== "data:") return [fileURLToPath(filename)];
    return ["--input-type=module", "-e", sourceIn(filename.href), "--"];
  }
  if (typeof filename !== "string")
    throw nodeError("ERR_INVALID_ARG_TYPE", "filename", ["string", "URL"], filename);
  if (!isAbsolute(filename) && !/^\.\.?\//.test(filename)) throw nodeError("ERR_WORKER_PATH", filename);
  return [resolve(parent.cwd, filename)];
}
