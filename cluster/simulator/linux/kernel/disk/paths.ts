/** Paths within a node. The host must never follow a node's links itself: an absolute one leads to the host's files. */
import fs from "node:fs";
import { posix } from "node:path";
import { statsOf, targetOf } from "../../../../files.ts";
import { AT_FDCWD } from "../abi.ts";
import type { Thread } from "../thread.ts";

/** The calls that look up a path: their first argument, or their second after a directory. */
export const BY_PATH =
  /^(?:open|creat|l?stat|access|readlink|chdir|execve|mkdir|rmdir|unlink|link|rename|truncate|chmod)$/;
export const BY_DIRECTORY = /^(?:open|newfstat|faccess|readlink|execve|mkdir|unlink|link|rename|fchmod)at2?$/;

const MOST_LINKS = 40;

/** Of a link itself. Undefined if there is no such file within reach. */
export function statOf(file: string): fs.Stats | undefined {
  return statsOf(file, fs.lstatSync);
}

/** An absolute path without its links, of which the last stays unless it `follows`. Empty if they lead nowhere. */
export function resolved(root: string, path: string, follows = true, pid = 1, plain?: Set<string>): string {
  if (plain?.has(path)) return path;
  const left = path.split("/").filter(Boolean);
  let at = "/";
  for (let links = 0; left.length > 0;) {
    const next = posix.join(at, left.shift() as string).replace(/^\/proc\/(thread-)?self$/, `/proc/${pid}`);
    const stats = (follows || left.length > 0) && !plain?.has(next) ? statOf(root + next) : undefined;
    if (stats?.isSymbolicLink()) {
      if (++links > MOST_LINKS) return "";
      const target = targetOf(root + next);
      if (target === undefined) return "";
      left.unshift(...target.split("/").filter(Boolean));
      if (target.startsWith("/")) at = "/";
    } else {
      if (stats && !next.startsWith("/proc/")) plain?.add(next);
      at = next;
    }
  }
  return at;
}

/** The path that a call names by a directory's descriptor and an address. Without an address, that of the descriptor. */
export function absolute(thread: Thread, directory: number, address = 0): string {
  const path = address === 0 ? "" : thread.path(address);
  if (path.startsWith("/")) return path;
  const link = (directory | 0) === AT_FDCWD ? "cwd" : `fd/${directory | 0}`;
  return targetOf(`${thread.task.proc}/${link}`)?.concat(path && `/${path}`) ?? "";
}

export function pathAt(thread: Thread, directory: number, address: number, follows = false): string {
  const { kernel, process } = thread;
  const { plainPaths } = kernel.computer.storage;
  return resolved(
    kernel.machine.root,
    absolute(thread, directory, address),
    follows,
    process.pid,
    plainPaths,
  );
}
