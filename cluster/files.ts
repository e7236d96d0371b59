/** Questions about this machine's files. A file may be missing or out of reach, or a text no path, so none throws. */
import { isUtf8 } from "node:buffer";
import fs from "node:fs";
import { isAbsolute, relative, sep } from "node:path";
import { unlessThrown } from "../core/attempt.ts";
import { decodeText } from "../core/runtime/text.ts";

/** A larger file is data or a binary. */
const LONGEST_TEXT = 2 ** 21;

/** A path as links, stored data and printed commands have it. Windows takes slashes too, and no shell needs them quoted. */
export function slashed(path: string): string {
  return path.replaceAll(sep, "/");
}

export function statsOf(path: string, stat: typeof fs.lstatSync = fs.statSync): fs.Stats | undefined {
  return unlessThrown(() => stat(path, { throwIfNoEntry: false }));
}

export function isFile(path: string): boolean {
  return statsOf(path)?.isFile() === true;
}

export function allows(path: string, access: "R_OK" | "W_OK" | "X_OK"): boolean {
  return unlessThrown(() => fs.accessSync(path, fs.constants[access]) === undefined, false);
}

/** None unless it is a folder that can be read. */
export function namesIn(folder: string): string[] {
  return unlessThrown(() => fs.readdirSync(folder), []);
}

export function targetOf(link: string): string | undefined {
  return unlessThrown(() => fs.readlinkSync(link));
}

/** Undefined unless it is a file that can be read. */
export function textOf(file: string): string | undefined {
  return isFile(file) ? unlessThrown(() => decodeText(fs.readFileSync(file))) : undefined;
}

/** Its first bytes. Undefined unless it is a file that can be read. */
export function headOf(file: string, bytes: number): Buffer | undefined {
  const descriptor = isFile(file) ? unlessThrown(() => fs.openSync(file, "r")) : undefined;
  if (descriptor === undefined) return undefined;
  const head = Buffer.alloc(bytes);
  const length = unlessThrown(() => fs.readSync(descriptor, head), 0);
  fs.closeSync(descriptor);
  return head.subarray(0, length);
}

export function isInside(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way.split(sep)[0] !== ".." && !isAbsolute(way);
}

/** The content of a file that may be a script or a list of settings. Any other file has none. */
export function plainTextOf(file: string): string | undefined {
  const stats = statsOf(file);
  if (!stats?.isFile() || stats.size > LONGEST_TEXT) return undefined;
  const bytes = unlessThrown(() => fs.readFileSync(file));
  return bytes && isUtf8(bytes) && !bytes.includes(0) ? bytes.toString() : undefined;
}
