/** The files that a start command is read from: this machine's, or within `seenFrom` those of an image. */
import fs from "node:fs";
import path from "node:path";
import * as local from "../../files.ts";
import { contentsOf, find, type ImageFolder, sourceOf } from "../image/tree.ts";

let image: ImageFolder | undefined;

/** `read` must be synchronous. */
export function seenFrom<Result>(root: ImageFolder | undefined, read: () => Result): Result {
  const before = image;
  image = root;
  try {
    return read();
  } finally {
    image = before;
  }
}

export function resolve(...paths: string[]): string {
  return (image ? path.posix : path).resolve(...paths);
}

export function join(...paths: string[]): string {
  return (image ? path.posix : path).join(...paths);
}

export function isFile(file: string): boolean {
  return image ? find(image, file).entry?.kind === "file" : local.isFile(file);
}

export function isFolder(folder: string): boolean {
  return image ? find(image, folder).entry?.kind === "directory" : fs.existsSync(`${folder}/`);
}

/** The names of the folders in a folder. */
export function foldersIn(folder: string): string[] {
  if (image === undefined)
    return fs
      .readdirSync(folder, { withFileTypes: true })
      .flatMap((each) => (each.isDirectory() ? each.name : []));
  const { entry } = find(image, folder);
  const entries = entry?.kind === "directory" ? [...entry.entries()] : [];
  return entries.flatMap(([name, { kind }]) => (kind === "directory" ? name : []));
}

/** The path of an existing file without links. */
export function realPath(file: string): string {
  return image ? find(image, file).path : fs.realpathSync(file);
}

/** The text of a file, of which only the first `bytes` may be needed. Undefined unless it can be read. */
export function textOf(file: string, bytes?: number): string | undefined {
  const source = image ? sourceOf(image, file) : file;
  if (source !== undefined) return bytes ? local.headOf(source, bytes)?.toString() : local.textOf(source);
  const entry = image && find(image, file).entry;
  return entry?.kind === "file" ? contentsOf(entry).toString() : undefined;
}

/** The file of a program that the image has in one of the folders of `PATH`. */
export function programInImage(name: string, PATH = "", cwd = "/"): string | undefined {
  return (
    image &&
    PATH.split(":")
      .map((folder) => resolve(cwd, folder, name))
      .find(isFile)
  );
}
