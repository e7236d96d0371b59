/** Puts the files of an image into the root of a sandbox, over the host's. */
import fs from "node:fs";
import { posix } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import { statsOf } from "../../../files.ts";
import { type ImageEntry, type ImageFolder, write } from "../../../services/image/tree.ts";

/** For each folder of the host that gets entries of the image, those entries. The outermost come first. */
export type Additions = ReadonlyMap<string, ReadonlyMap<string, ImageEntry>>;

/** The root of a sandbox while it is put together. */
interface Root {
  /** The path under which the tracer reaches it. */
  readonly outside: string;
  /** Makes a folder of the host writable, without its `hidden` entries. */
  cover(path: string, hidden: readonly string[]): void;
  /** Shows a folder of the host at a new path. */
  share(installed: string, path: string): void;
}

/** The `writable` folders are listed even if they get nothing. */
export function additionsOf(image: ImageFolder, writable: readonly string[]): Additions {
  const all = new Map<string, Map<string, ImageEntry>>();
  const visit = (folder: ImageFolder, path: string): void => {
    // The host's /bin may be a link, which the tracer must not follow within the sandbox.
    const real = unlessThrown(() => fs.realpathSync(path), path);
    const added = all.get(real) ?? new Map<string, ImageEntry>();
    for (const [name, entry] of folder.entries()) {
      const inner = posix.join(path, name);
      if (entry.kind === "directory" && entry.isOfBase && statsOf(inner)?.isDirectory()) visit(entry, inner);
      // The kernel makes that file up, which spares covering /etc.
      else if (inner !== "/etc/hostname") added.set(name, entry);
    }
    if (added.size > 0 || writable.includes(path)) all.set(real, added);
  };
  visit(image, "/");
  return new Map([...all].sort(([a], [b]) => a.length - b.length));
}

export function addImage(additions: Additions, { outside, cover, share }: Root): void {
  for (const [folder, entries] of additions) {
    if (folder !== "/") cover(folder, [...entries.keys()]);
    for (const [name, entry] of entries) {
      const path = outside + posix.join(folder, name);
      // The sandbox keeps its own /dev and /proc.
      if (!fs.existsSync(path))
        write(entry, path, (installed, to) => share(installed, to.slice(outside.length)));
    }
  }
}
