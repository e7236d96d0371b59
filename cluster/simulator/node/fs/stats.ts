/** `Stats` and `Dirent`. */
import fs from "node:fs";
import { fsConstants } from "../../files/constants.ts";
import type { Kind, Vnode, Volume } from "../../files/volume.ts";
import { current } from "../current.ts";

const { S_IFREG, S_IFDIR, S_IFCHR, S_IFLNK, S_IFSOCK, S_IFMT } = fsConstants;
const FORMATS = { file: S_IFREG, directory: S_IFDIR, symlink: S_IFLNK, socket: S_IFSOCK, device: S_IFCHR };
/** The types of libuv. */
const ENTRY_TYPES = { file: 1, directory: 2, symlink: 3, socket: 5, device: 6 };
const BLOCK = 4_096;
export const OWNER = 1000;

/** Each time is also a `Temporal.Instant`. Node's own getters read fields that only its constructor sets. */
const PROTOTYPE: object = Object.create(fs.Stats.prototype);
for (const name of ["atime", "mtime", "ctime", "birthtime"])
  Object.defineProperty(PROTOTYPE, `${name}Instant`, {
    get() {
      // Node can be built without Temporal, and its own getter then throws the right error.
      if (!("Temporal" in globalThis)) return Reflect.get(fs.Stats.prototype, `${name}Instant`, this);
      const { Instant } = Reflect.get(current.loop?.globals ?? globalThis, "Temporal");
      return new Instant(this[`${name}Ns`] ?? nanosecondsOf(this[`${name}Ms`]));
    },
  });

function nanosecondsOf(ms: number): bigint {
  return BigInt(Math.round(ms * 1_000)) * 1_000n;
}

export function sizeOf({ kind, inode, origin, target }: Vnode): number {
  if (kind === "directory") return BLOCK;
  return kind === "symlink" ? Buffer.byteLength(target) : (origin?.size ?? inode.size);
}

/** Each directory within a directory links to it by "..". Those of this machine are not counted. */
function linksOf(volume: Volume, node: Vnode): number {
  if (node.kind !== "directory" || node.inode.links === 0) return node.inode.links;
  const entries = node.origin === undefined ? volume.entries(node) : [];
  return 2 + entries.filter(([, { kind }]) => kind === "directory").length;
}

/** All is zero without a file, as `watchFile` reports it. */
export function statsOf(volume: Volume, node: Vnode | undefined, bigint = false): fs.Stats {
  const { ino = 0, atimeMs = 0, mtimeMs = 0, ctimeMs = 0, birthtimeMs = 0 } = node ?? {};
  const [dev, mode, nlink, uid, blksize, size] =
    node === undefined
      ? [0, 0, 0, 0, 0, 0]
      : [1, FORMATS[node.kind] | node.mode, linksOf(volume, node), OWNER, BLOCK, sizeOf(node)];
  const blocks = node?.kind === "symlink" ? 0 : Math.ceil(size / BLOCK) * 8;
  const fields: { [name: string]: unknown } = {};
  const numbers = { dev, mode, nlink, uid, gid: uid, rdev: 0, blksize, ino, size, blocks };
  const times = { atime: atimeMs, mtime: mtimeMs, ctime: ctimeMs, birthtime: birthtimeMs };
  const number = (value: number): number | bigint => (bigint ? BigInt(Math.floor(value)) : value);
  for (const [name, value] of Object.entries(numbers)) fields[name] = number(value);
  for (const [name, ms] of Object.entries(times)) {
    fields[`${name}Ms`] = number(ms);
    fields[name] = new Date(Math.round(ms));
    if (bigint) fields[`${name}Ns`] = nanosecondsOf(ms);
  }
  return Object.create(PROTOTYPE, {
    ...Object.getOwnPropertyDescriptors(fields),
    _checkModeProperty: { value: (format: number) => (mode & S_IFMT) === format },
  });
}

export function direntOf(name: string | Buffer, kind: Kind, parent: string): fs.Dirent {
  return Reflect.construct(fs.Dirent, [name, ENTRY_TYPES[kind], parent]);
}
