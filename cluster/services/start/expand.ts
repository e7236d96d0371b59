/** Finds the programs that a command runs. */
import { basename } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { isNodeCommand } from "../command.ts";
import { isFile, programInImage, resolve, textOf } from "./files.ts";
import { type Job, type Scope, variableOf } from "./job.ts";
import { managerJob } from "./managers.ts";
import { without } from "./options.ts";
import { behindShim, installedProgram, interpreterOf } from "./packages.ts";
import { readShell } from "./shell.ts";
import { WRAPPERS } from "./wrappers.ts";

export const MANAGER = /^(npm|npx|pnpm|yarn)$/;
const SHELL = /(^|\/)(ba|da|a|z)?sh$/;
const DEEPEST = 40;
/** Options of Node and its runners whose value is the next word. */
const VALUED = /^(-[rP]|--(require|import|loader|env-file.*|watch-path|tsconfig|project))$/;

/** Throws UsageError. */
export function expand(command: readonly string[], around: Scope): Job {
  if (around.depth > DEEPEST) throw new UsageError(`${command.join(" ")} runs itself; correct the script`);
  const scope = { ...around, depth: around.depth + 1 };
  const [program = "", ...words] = command;
  const name = /(^|\/)\.?bin\//.test(program) ? basename(program) : program;
  const step = (own: readonly string[]): Job => ({ command: own, env: scope.env, cwd: scope.cwd });
  if (MANAGER.test(name)) return managerJob(name, words, scope, expand) ?? step(command);
  if (SHELL.test(program)) return shellJob(words, scope) ?? step(command);
  const unwrapped = WRAPPERS.get(name)?.(words, scope, expand);
  if (unwrapped !== undefined) return unwrapped;
  if (isNodeCommand(command)) {
    if (words[0] === "--run") return expand(["npm", "run", "--ignore-scripts", ...words.slice(1)], scope);
    return step([program, ...unwatched(words, around)]);
  }
  const file = program.includes("/")
    ? resolve(scope.cwd, program)
    : (installedProgram(program, scope.cwd) ?? programInImage(program, variableOf(scope, "PATH"), scope.cwd));
  if (file === undefined || !isFile(file)) return step(command);
  const real = behindShim(file);
  const interpreter = interpreterOf(real);
  const script = [...interpreter.slice(1), real, ...words];
  const job = SHELL.test(interpreter[0] ?? "")
    ? shellJob(
        [...interpreter.slice(1), real === file && program.includes("/") ? program : real, ...words],
        scope,
      )
    : undefined;
  const direct = isNodeCommand(interpreter) ? [interpreter[0] as string, ...script] : [file, ...words];
  return job ?? { ...step(direct), written: [name, ...words] };
}

/** `words` are a shell's arguments. */
function shellJob(words: readonly string[], scope: Scope): Job | undefined {
  if (scope.hasShell) return undefined;
  const start = words.findIndex((word) => !/^-[celux]+$/.test(word));
  const flags = words.slice(0, start).join("");
  const [first = "", ...rest] = words.slice(start);
  const [text, args] = flags.includes("c")
    ? [first, rest]
    : [textOf(resolve(scope.cwd, first)), [first, ...rest]];
  if (text === undefined) return undefined;
  return readShell(flags.includes("e") ? `set -e\n${text}` : text, args, scope, expand);
}

/** Node's arguments without its watcher, and without a debugger's port unless the definition itself opens one. */
function unwatched(words: readonly string[], { hasShell, depth }: Scope): readonly string[] {
  const end = words.findIndex((word, i) => !word.startsWith("-") && !VALUED.test(words[i - 1] ?? ""));
  if (end < 0 || (hasShell && depth === 0)) return words;
  return [
    ...without(words.slice(0, end), /^--(watch(-preserve-output)?|inspect)$/, /^--watch-path$/),
    ...words.slice(end),
  ];
}
