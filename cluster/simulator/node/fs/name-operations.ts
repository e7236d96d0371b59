/** The functions of `node:fs` on names and directories that take one system call. */
import { posix } from "node:path";
import type { Random } from "../../../../core/runtime/random.ts";
import { Errno } from "../../files/errno.ts";
import { existing, type Follow, permit } from "../../files/lookup.ts";
import { type Attributes, type FileTree, namedBy } from "../../files/tree.ts";
import { encoded, modeOf, type Options, optionsOf, ownerOf, type Path, timesOf } from "./arguments.ts";
import { call } from "./errors.ts";
import type { Operations } from "./file-operations.ts";
import { Dir } from "./handles.ts";
import { direntOf, statsOf } from "./stats.ts";
import type { Steps } from "./steps.ts";

export interface NameContext {
  readonly tree: FileTree;
  readonly random: Random;
  path(value: unknown): Path;
}

const LETTERS = [..."abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"];
const BLOCKS = 1 << 24;

export function nameOperations({ tree, random, path }: NameContext): Operations {
  function* at<T>(syscall: string, target: unknown, body: (absolute: string, given: string) => T): Steps<T> {
    const name = path(target);
    yield;
    return call(syscall, [name], () => body(name.absolute, name.given));
  }

  function* between(
    syscall: string,
    source: unknown,
    target: unknown,
    body: (from: Path, to: string) => void,
  ): Steps {
    const [from, to] = [path(source), path(target)];
    yield;
    call(syscall, [from, to], () => body(from, to.absolute));
  }

  const stat = (syscall: string, follow: Follow) => (target: unknown, given?: unknown) =>
    at(syscall, target, (name) => {
      const { bigint, throwIfNoEntry } = optionsOf(given);
      try {
        return statsOf(tree.volume, tree.get(name, follow), bigint);
      } catch (error) {
        const code = error instanceof Errno && error.code;
        const isAbsent = code === "ENOENT" || (code === "ENOTDIR" && syscall === "stat");
        if (throwIfNoEntry === false && isAbsent) return undefined;
        throw error;
      }
    });

  const change = (syscall: string, follow: Follow, target: unknown, attributes: () => Attributes): Steps =>
    at(syscall, target, (name) => {
      const location = tree.locate(name, follow);
      const node = existing(location);
      tree.change(syscall, node, namedBy(location, node), attributes());
    });

  const utimes = (syscall: string, follow: Follow) => (target: unknown, atime: unknown, mtime: unknown) => {
    const times = timesOf(atime, mtime);
    return change(syscall, follow, target, () => times);
  };

  const makeDirectory = (syscall: string, target: unknown, mode: number): Steps =>
    at(syscall, target, (name) => {
      tree.create("mkdir", tree.locate(name, "never"), "directory", mode & 0o1777);
    });

  function readdir(name: string, given: string, options: Options): unknown[] {
    const found: unknown[] = [];
    const directories = [""];
    for (const below of directories)
      for (const [entry, { kind }] of tree.list(`${name}${below && `/${below}`}`)) {
        const child = posix.join(below, entry);
        if (options.withFileTypes === true)
          found.push(
            direntOf(encoded(entry, options), kind, below === "" ? given : posix.join(given, below)),
          );
        else found.push(encoded(child, options));
        if (options.recursive !== true) continue;
        // Node follows links.
        if (tree.find(`${name}/${child}`)?.kind === "directory") directories.push(child);
      }
    return found;
  }

  return {
    stat: stat("stat", "always"),
    lstat: stat("lstat", "before-slash"),
    utimes: utimes("utime", "always"),
    lutimes: utimes("lutime", "before-slash"),
    chmod(target, given) {
      const mode = modeOf(given) & 0o7777;
      return change("chmod", "always", target, () => ({ mode }));
    },
    chown: (target, uid, gid) => change("chown", "always", target, () => ownerOf(uid, gid)),
    lchown: (target, uid, gid) => change("lchown", "before-slash", target, () => ownerOf(uid, gid)),
    access: (target, mode) => at("access", target, (name) => permit(tree.get(name), Number(mode ?? 0))),
    unlink: (target) => at("unlink", target, (name) => tree.unlink(name)),
    rmdir: (target) => at("rmdir", target, (name) => tree.removeDirectory(name)),
    rename: (source, target) =>
      between("rename", source, target, (from, to) => tree.rename(from.absolute, to)),
    link: (source, target) => between("link", source, target, (from, to) => tree.link(from.absolute, to)),
    symlink: (source, target) =>
      between("symlink", source, target, ({ given }, to) => {
        if (given === "") throw new Errno("ENOENT");
        tree.create("symlink", tree.locate(to, "never"), "symlink", 0o777, given);
      }),
    mkdir: (target, mode) => makeDirectory("mkdir", target, modeOf(mode, 0o777)),
    *mkdtemp(prefix, options) {
      let name: string;
      do name = `${path(prefix).given}${Array.from({ length: 6 }, () => random.pick(LETTERS)).join("")}`;
      while (tree.find(path(name).absolute) !== undefined);
      yield* makeDirectory("mkdtemp", name, 0o700);
      return encoded(name, optionsOf(options));
    },
    readdir: (target, options) =>
      at("scandir", target, (name, given) => readdir(name, given, optionsOf(options))),
    // Unlike `readdir`, it gives the entries in the order of a hash table.
    opendir: (target, options) =>
      at("opendir", target, (name, given) => {
        const entries = readdir(name, given, { ...optionsOf(options), withFileTypes: true });
        return new Dir(given, random.shuffle(entries) as ConstructorParameters<typeof Dir>[1]);
      }),
    realpath: (target, options) =>
      at("realpath", target, (name) => {
        const location = tree.locate(name);
        existing(location);
        return encoded(location.path, optionsOf(options));
      }),
    readlink: (target, options) =>
      at("readlink", target, (name) => {
        const node = tree.get(name, "before-slash");
        if (node.kind !== "symlink") throw new Errno("EINVAL");
        return encoded(node.target, optionsOf(options));
      }),
    statfs: (target, options) =>
      at("statfs", target, (name) => {
        tree.get(name);
        const free = BLOCKS / 2;
        const numbers = {
          type: 0xef53,
          bsize: 4096,
          frsize: 4096,
          blocks: BLOCKS,
          bfree: free,
          bavail: free,
          files: BLOCKS,
          ffree: free,
        };
        const number = optionsOf(options).bigint === true ? BigInt : Number;
        return Object.fromEntries(Object.entries(numbers).map(([field, value]) => [field, number(value)]));
      }),
  };
}
