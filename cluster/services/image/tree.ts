/** The files of an image as an immutable tree. Contents stay in the project, and a folder is read when it is first listed. */

import fs from "node:fs";
import { join, posix } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";

export type ImageEntry = ImageFile | ImageFolder | { readonly kind: "symlink"; readonly target: string };
type ImageEntries = ReadonlyMap<string, ImageEntry>;

export interface ImageFile {
  readonly kind: "file";
  readonly mode: number;
  /** A file of this machine, or the contents themselves. */
  readonly source: string | Buffer;
}

export interface ImageFolder {
  readonly kind: "directory";
  readonly mode: number;
  readonly entries: () => ImageEntries;
  /** For installed packages and caches, which are too large to copy: the folder of this machine with the same files. */
  readonly installed?: string | undefined;
  /** True for a folder of the base image. This machine's folder of the same path stands in for what else that holds. */
  readonly isOfBase?: boolean;
}

/** Where a path leads. */
interface Found {
  /** Without links. */
  readonly path: string;
  readonly entry: ImageEntry | undefined;
  /** True if the tree lacks it, and the base image may have it. */
  readonly isOfBase: boolean;
}

const MOST_LINKS = 40;

export function folderOf(
  list: () => Iterable<readonly [string, ImageEntry]> = () => [],
  mode = 0o755,
): ImageFolder {
  let entries: ImageEntries | undefined;
  return { kind: "directory", mode, entries: () => (entries ??= new Map(list())) };
}

/** Throws UsageError. */
export function contentsOf({ source }: ImageFile): Buffer {
  try {
    return typeof source === "string" ? fs.readFileSync(source) : source;
  } catch (error) {
    throw new UsageError(
      `${source} cannot be read (${Object(error).code}); allow that, or keep it out of the image and its mounts`,
    );
  }
}

/** A link at the end of the path is followed only if it `follows`. */
export function find(root: ImageFolder, path: string, follows = true, links = 0): Found {
  const names = namesOf(path);
  const whole = `/${names.join("/")}`;
  let entry: ImageEntry = root;
  for (const [i, name] of names.entries()) {
    const folder: ImageFolder | undefined = entry.kind === "directory" ? entry : undefined;
    const next: ImageEntry | undefined = folder?.entries().get(name);
    if (next === undefined) return { path: whole, entry: undefined, isOfBase: folder?.isOfBase === true };
    if (next.kind === "symlink" && (follows || i < names.length - 1) && links < MOST_LINKS) {
      const target = posix.resolve("/", ...names.slice(0, i), next.target, ...names.slice(i + 1));
      return find(root, target, follows, links + 1);
    }
    entry = next;
  }
  return { path: whole, entry, isOfBase: false };
}

/** The file or the installed folder of this machine that a path stands for. */
export function sourceOf(root: ImageFolder, path: string): string | undefined {
  const { entry, isOfBase, path: real } = find(root, path);
  if (entry?.kind === "file") return typeof entry.source === "string" ? entry.source : undefined;
  return entry?.kind === "directory" ? entry.installed : isOfBase ? real : undefined;
}

/** The tree with `entry` at the path, or with nothing there. Missing folders on the way are created. */
export function withEntry(root: ImageFolder, path: string, entry: ImageEntry | undefined): ImageFolder {
  const within = (folder: ImageFolder, [name = "", ...rest]: readonly string[]): ImageFolder => {
    const entries = new Map(folder.entries());
    const old = entries.get(name);
    const next = rest.length === 0 ? entry : within(old?.kind === "directory" ? old : folderOf(), rest);
    if (next === undefined) entries.delete(name);
    else entries.set(name, next);
    return { ...folder, installed: undefined, entries: () => entries };
  };
  const names = namesOf(find(root, path, false).path);
  return names.length > 0 ? within(root, names) : entry?.kind === "directory" ? entry : folderOf();
}

/** Like `withEntry`, but a folder adds its entries to one that is there already. */
export function withCopy(root: ImageFolder, path: string, entry: ImageEntry): ImageFolder {
  const found = find(root, path, entry.kind === "directory");
  return withEntry(root, found.path, merged(found.entry, entry));
}

export function withFolder(root: ImageFolder, path: string, mode?: number): ImageFolder {
  const found = find(root, path);
  return found.entry === undefined ? withEntry(root, found.path, folderOf(undefined, mode)) : root;
}

/** Changes the mode of the entry and of all below it. */
export function withModes(entry: ImageEntry, modeOf: (entry: ImageFile | ImageFolder) => number): ImageEntry {
  if (entry.kind === "symlink") return entry;
  if (entry.kind === "file") return { ...entry, mode: modeOf(entry) };
  return { ...mapEntries(entry, (inner) => withModes(inner, modeOf)), mode: modeOf(entry) };
}

export function mapEntries(
  folder: ImageFolder,
  change: (entry: ImageEntry, name: string) => ImageEntry,
): ImageFolder {
  const { entries } = folderOf(() => [...folder.entries()].map(([name, each]) => [name, change(each, name)]));
  return { ...folder, entries };
}

/** Each entry with its path, parents first, without what is within installed folders. */
export function* walk(folder: ImageFolder, at = ""): Generator<readonly [path: string, entry: ImageEntry]> {
  for (const [name, entry] of folder.entries()) {
    yield [`${at}/${name}`, entry];
    if (entry.kind === "directory" && entry.installed === undefined) yield* walk(entry, `${at}/${name}`);
  }
}

/** Creates the entry at a path of this machine. `share` puts an installed folder in its place. */
export function write(entry: ImageEntry, to: string, share: (installed: string, to: string) => void): void {
  if (entry.kind === "symlink") return void fs.symlinkSync(entry.target, to);
  if (entry.kind === "file") fs.writeFileSync(to, contentsOf(entry), { flag: "wx" });
  else if (entry.installed !== undefined) return void share(entry.installed, to);
  else {
    fs.mkdirSync(to);
    for (const [name, inner] of entry.entries()) write(inner, join(to, name), share);
  }
  fs.chmodSync(to, modeForOwner(entry));
}

/** A node owns its files but is not root, whom the mode of a folder would not hinder. */
export function modeForOwner({ kind, mode }: ImageFile | ImageFolder): number {
  return mode | (kind === "directory" ? 0o700 : 0o400);
}

function merged(below: ImageEntry | undefined, above: ImageEntry): ImageEntry {
  if (below?.kind !== "directory" || above.kind !== "directory") return above;
  if (above.installed !== undefined && above.installed === below.installed) return below;
  const added = mapEntries(above, (entry, name) => merged(below.entries().get(name), entry));
  return folderOf(() => [...below.entries(), ...added.entries()], below.mode);
}

function namesOf(path: string): string[] {
  return posix.resolve("/", path).split("/").filter(Boolean);
}
