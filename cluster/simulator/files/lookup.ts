/** From a path to a file, as path_resolution(7) describes it. */
import { constants } from "node:fs";
import { Errno } from "./errno.ts";
import type { Vnode, Volume } from "./volume.ts";

/** Where a path leads. Everything but its last entry exists. */
export interface Location {
  readonly parent: Vnode;
  /** May be "." or "..". */
  readonly entry: string;
  readonly node: Vnode | undefined;
  /** Absolute, without links and dots. */
  readonly path: string;
  /** The path ends in a slash. */
  readonly isDirectory: boolean;
}

/** When a symbolic link at the end of a path is followed. */
export type Follow = "always" | "before-slash" | "never";

const MOST_LINKS = 40;
const NAME_MAX = 255;
const PATH_MAX = 4_096;

export function locate(volume: Volume, absolute: string, follow: Follow): Location {
  if (absolute === "") throw new Errno("ENOENT");
  if (absolute.length >= PATH_MAX) throw new Errno("ENAMETOOLONG");
  const directories = [volume.root];
  const walked = [""];
  const left = entriesOf(absolute);
  let isDirectory = absolute.endsWith("/");
  for (let links = 0; ;) {
    const parent = directories.at(-1) as Vnode;
    const entry = left.shift() ?? ".";
    const isLast = left.length === 0;
    if (parent.kind !== "directory") throw new Errno("ENOTDIR");
    permit(parent, constants.X_OK);
    if (entry === "." || entry === "..") {
      if (entry === ".." && directories.length > 1) {
        directories.pop();
        walked.pop();
      }
      if (isLast)
        return { parent, entry, node: directories.at(-1), path: walked.join("/") || "/", isDirectory };
      continue;
    }
    if (Buffer.byteLength(entry) > NAME_MAX) throw new Errno("ENAMETOOLONG");
    const node = volume.lookUp(parent, entry);
    if (node?.kind === "symlink" && (!isLast || follow === "always" || (follow !== "never" && isDirectory))) {
      if (++links > MOST_LINKS) throw new Errno("ELOOP");
      if (node.target.startsWith("/")) directories.length = walked.length = 1;
      isDirectory ||= isLast && node.target.endsWith("/");
      left.unshift(...entriesOf(node.target));
      continue;
    }
    walked.push(entry);
    if (isLast) return { parent, entry, node, path: walked.join("/"), isDirectory };
    if (node === undefined) throw new Errno("ENOENT");
    directories.push(node);
  }
}

/** The file at a location. */
export function existing({ node, isDirectory }: Location): Vnode {
  if (node === undefined) throw new Errno("ENOENT");
  if (isDirectory && node.kind !== "directory") throw new Errno("ENOTDIR");
  return node;
}

/** `wanted` is of R_OK, W_OK and X_OK. A guest owns every file, and is not root. */
export function permit({ mode }: Vnode, wanted: number): void {
  if (((mode >> 6) & wanted) !== wanted) throw new Errno("EACCES");
}

function entriesOf(path: string): string[] {
  return path.split("/").filter((entry) => entry !== "");
}
