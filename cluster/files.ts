/** Questions about this machine's files. A file may be missing or out of reach, or a text no path, so none throws. */
import fs from "node:fs";
import { sep } from "node:path";
import { unlessThrown } from "../core/attempt.ts";

/** A path as links, stored data and printed commands have it. Windows takes slashes too, and no shell needs them quoted. */
export function slashed(path: string): string {
  return path.replaceAll(sep, "/");
}

export function statsOf(path: string, stat: fs.StatSyncFn = fs.statSync): fs.Stats | undefined {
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

/** Without a byte order mark. Undefined unless it is a file that can be read. */
export function textOf(file: string): string | undefined {
  return isFile(file) ? unlessThrown(() => fs.readFileSync(file, "utf8").replace(/^\uFEFF/, "")) : undefined;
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
