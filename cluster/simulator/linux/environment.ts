/** A program's variables. They move its stack and steer its searches, so it gets no more of the tester's than it needs. */

import { dirname, isAbsolute, resolve } from "node:path";
import { isFile, statsOf, textOf } from "../../files.ts";
import { onPath } from "../../installation.ts";
import { sourceOf } from "../../services/image/tree.ts";
import { inheritedVariables, OF_RUNTIMES } from "../../services/inherited.ts";
import type { Project } from "../../services/start/project.ts";
import { DISK } from "./kernel/machine.ts";
import type { Executable } from "./kernel/spawn.ts";

const STANDARD = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];
const FIXED = {
  HOME: DISK,
  TMPDIR: DISK,
  TZ: "UTC",
  LANG: "C.UTF-8",
  // RDRAND and RDSEED cannot be trapped, so OpenSSL is told that the processor lacks them.
  OPENSSL_ia32cap: "~0x4000000000000000:~0x40000",
};
const LONGEST_SCRIPT = 64 * 1024;

const paths = new Map<string, string>();

export function environmentOf({ command, env, cwd }: Executable): Executable["env"] {
  return {
    PATH: runsScript(command, cwd) ? pathOfScripts() : pathFor(command),
    ...FIXED,
    ...inheritedVariables(OF_RUNTIMES),
    ...env,
  };
}

/** The `PATH` of an image, with the tester's directories that the command needs before the standard ones. */
export function pathInImage(
  command: readonly string[],
  PATH: string | undefined,
  { image, folder }: Project,
): string {
  const files = command.join(" ").match(/[\w./-]+/g) ?? [];
  const scripts = files.flatMap((file) => (image && sourceOf(image, resolve(folder, file))) ?? []);
  const own = PATH?.split(":") ?? [];
  const needed = pathFor([...command, ...scripts])
    .split(":")
    .filter((each) => !own.includes(each));
  const first = own.findIndex((each) => STANDARD.includes(each));
  return own.toSpliced(first < 0 ? own.length : first, 0, ...needed).join(":");
}

/** Whether the command names a shell script by its path, or gives one to a shell. */
function runsScript([program = "", ...words]: readonly string[], cwd: string): boolean {
  const given = /(^|\/)(ba|da|z)?sh$/.test(program) ? (words.join(" ").match(/[\w./+-]+/g) ?? []) : [];
  const files = program.includes("/") ? [program, ...given] : given;
  return files.some((file) => isShellScript(resolve(cwd, file)));
}

/** A script may compute the name of a program, or call further scripts, so it keeps the tester's PATH, without what npm adds. */
function pathOfScripts(): string {
  const own = (process.env.PATH ?? "").split(":").filter((each) => isAbsolute(each));
  const isOfNpm = (folder: string): boolean =>
    folder.endsWith("/node-gyp-bin") || (folder.endsWith("/node_modules/.bin") && !statsOf(folder));
  return [...new Set([...own.filter((each) => !isOfNpm(each)), ...STANDARD])].join(":");
}

/** The standard directories, after those of the tester's PATH that have a program which the command or its script names. */
function pathFor(command: readonly string[]): string {
  const scripts = [onPath(command[0] ?? "") ?? "", ...command].filter(isAbsolute).map(scriptAt);
  const words = [...new Set([...command, ...scripts].join(" ").match(/(?<![\w./-])[a-z][\w.+-]*/gi))];
  const key = [process.env.PATH, ...words].join(" ");
  if (!paths.has(key)) {
    const needed = new Set(words.flatMap((word) => onPath(word) ?? []).map(dirname));
    const own = (process.env.PATH ?? "").split(":").map((each) => each.replace(/\/+$/, ""));
    paths.set(
      key,
      [...new Set([...own.filter((each) => needed.has(each) && !STANDARD.includes(each)), ...STANDARD])].join(
        ":",
      ),
    );
  }
  return paths.get(key) as string;
}

export function isShellScript(file: string): boolean {
  return file.endsWith(".sh") ? isFile(file) : /^#!.*sh\b/.test(scriptAt(file));
}

/** Empty unless the file is a script. Of one that is not for a shell, only the line that names its interpreter. */
export function scriptAt(file: string): string {
  const text = (statsOf(file)?.size ?? 0) < LONGEST_SCRIPT ? (textOf(file) ?? "") : "";
  const [interpreter = ""] = /^#!.*/.exec(text) ?? [];
  return file.endsWith(".sh") || /sh\b/.test(interpreter) ? text : interpreter;
}
