/** The functions of `node:fs` that Node makes of many system calls, between any two of which the process can die. */
import type { Stats } from "node:fs";
import { posix } from "node:path";
import { type Options, optionsOf, type Path } from "./arguments.ts";
import { codeOf, systemError } from "./errors.ts";
import type { Operations } from "./file-operations.ts";
import type { Steps } from "./steps.ts";

export function recursiveOperations(simple: Operations, path: (value: unknown) => Path): Operations {
  const step = <T = void>(name: string, ...given: unknown[]): Steps<T> =>
    (simple[name] as Operations[string])(...given) as Steps<T>;
  const statIfAny = (name: string, target: string): Steps<Stats | undefined> =>
    step(name, target, { throwIfNoEntry: false });

  /** Returns the first directory that it made. */
  function* makeAll(name: string, mode: unknown, isParent = false): Steps<string | undefined> {
    try {
      yield* step("mkdir", name, mode);
      return name;
    } catch (error) {
      const parent = name.slice(0, Math.max(0, name.lastIndexOf("/")));
      if (codeOf(error) === "ENOENT" && parent !== "") {
        const first = yield* makeAll(parent, mode, true);
        const own = yield* makeAll(name, mode, isParent);
        return first ?? own;
      }
      if (codeOf(error) !== "EEXIST") throw error;
      if ((yield* step<Stats>("stat", name)).isDirectory()) return undefined;
      throw isParent ? systemError("ENOTDIR", "mkdir") : error;
    }
  }

  function* mkdir(target: unknown, given?: unknown): Steps<string | undefined> {
    const { mode, recursive }: Options =
      typeof given === "object" ? (given ?? {}) : { mode: given as number };
    if (recursive !== true) return yield* step<undefined>("mkdir", target, mode);
    const name = path(target).given;
    try {
      return yield* makeAll(name, mode);
    } catch (error) {
      throw Object(error).syscall === undefined ? error : systemError(String(codeOf(error)), "mkdir", name);
    }
  }

  /** What vanishes meanwhile is no error. */
  function* removeAll(name: string): Steps {
    try {
      if (!(yield* step<Stats>("lstat", name)).isDirectory()) return yield* step("unlink", name);
      try {
        return yield* step("rmdir", name);
      } catch (error) {
        if (codeOf(error) !== "ENOTEMPTY") throw error;
      }
      for (const entry of yield* step<string[]>("readdir", name)) yield* removeAll(`${name}/${entry}`);
      yield* step("rmdir", name);
    } catch (error) {
      if (codeOf(error) !== "ENOENT") throw error;
    }
  }

  function* rm(target: unknown, given: unknown): Steps {
    const { force, recursive } = optionsOf(given);
    const name = path(target).given;
    const stats = yield* step<Stats | undefined>("lstat", name, { throwIfNoEntry: force !== true });
    if (stats?.isDirectory() && recursive !== true) throw nodeError("ERR_FS_EISDIR", "EISDIR", "rm", name);
    if (stats !== undefined) yield* removeAll(name);
  }

  function* cp(from: string, to: string, options: Options): Steps {
    const wanted = options.filter?.(from, to) ?? true;
    if (!(typeof wanted === "object" ? yield Promise.resolve(wanted) : wanted)) return;
    const stat = options.dereference === true ? "stat" : "lstat";
    const source = yield* step<Stats>(stat, from);
    const present = yield* statIfAny(stat, to);
    const [origin, destination] = [from, to].map((name) => posix.resolve(path(name).absolute));
    if (present?.ino === source.ino || (source.isDirectory() && destination?.startsWith(`${origin}/`)))
      throw nodeError("ERR_FS_CP_EINVAL", "EINVAL", "cp", to);
    if (present?.isDirectory() === false && source.isDirectory())
      throw nodeError("ERR_FS_CP_DIR_TO_NON_DIR", "EISDIR", "cp", to);
    if (present?.isDirectory() && !source.isDirectory())
      throw nodeError("ERR_FS_CP_NON_DIR_TO_DIR", "ENOTDIR", "cp", to);
    if (source.isDirectory() && options.recursive !== true)
      throw nodeError("ERR_FS_EISDIR", "EISDIR", "cp", from);
    if (source.isSocket()) throw nodeError("ERR_FS_CP_SOCKET", "EINVAL", "cp", to);
    if (present === undefined) yield* makeAll(source.isDirectory() ? to : posix.dirname(to), undefined);
    if (source.isDirectory()) {
      for (const entry of yield* step<string[]>("readdir", from))
        yield* cp(posix.join(from, entry), posix.join(to, entry), options);
      if (present === undefined) yield* step("chmod", to, source.mode);
    } else if (source.isSymbolicLink()) {
      const target = yield* step<string>("readlink", from);
      if (present?.isSymbolicLink()) yield* step("unlink", to);
      yield* step("symlink", options.verbatimSymlinks ? target : posix.resolve(`${origin}/..`, target), to);
    } else if (present === undefined || options.force !== false) {
      if (present !== undefined) yield* step("unlink", to);
      yield* step("copyFile", from, to, options.mode);
      if (options.preserveTimestamps === true) yield* step("utimes", to, source.atime, source.mtime);
    } else if (options.errorOnExist === true) throw nodeError("ERR_FS_CP_EEXIST", "EEXIST", "cp", to);
  }

  return {
    mkdir,
    rm,
    cp: (from, to, options) => cp(path(from).given, path(to).given, optionsOf(options)),
  };
}

function nodeError(code: string, errno: string, syscall: string, path: string): Error {
  return Object.assign(systemError(errno, syscall, path), { code });
}
