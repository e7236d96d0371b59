/** The many forms in which `node:fs` takes its arguments. */
import { types } from "node:util";
import { fsConstants } from "../../files/constants.ts";
import type { Transfer } from "../../files/descriptors.ts";
import { Errno } from "../../files/errno.ts";
import type { Attributes } from "../../files/tree.ts";
import { fileURLToPath } from "../paths.ts";
import { fsUtils } from "./checks.ts";
import { invalid } from "./errors.ts";
import { OWNER } from "./stats.ts";

export interface Path {
  /** The path as the program wrote it, for errors. */
  readonly given: string;
  /** With its dots, whose meaning depends on symbolic links. */
  readonly absolute: string;
}

/** All options of all functions. */
export interface Options {
  readonly encoding?: BufferEncoding | "buffer" | null;
  readonly flag?: string | number;
  readonly mode?: string | number;
  readonly flush?: boolean;
  readonly signal?: AbortSignal;
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly errorOnExist?: boolean;
  readonly filter?: (from: string, to: string) => unknown;
  readonly withFileTypes?: boolean;
  readonly dereference?: boolean;
  readonly verbatimSymlinks?: boolean;
  readonly preserveTimestamps?: boolean;
  readonly persistent?: boolean;
  readonly interval?: number;
  readonly bigint?: boolean;
  readonly throwIfNoEntry?: boolean;
  readonly ignore?: unknown;
}

export function pathOf(value: unknown, cwd: string): Path {
  let given: string;
  if (typeof value === "string") given = value;
  else if (ArrayBuffer.isView(value)) given = bytesOf(value).toString();
  else if (typeof (value as URL | undefined)?.href === "string") given = fileURLToPath((value as URL).href);
  else throw invalid("path", "of type string or an instance of Buffer or URL");
  if (given.includes("\0")) throw invalid("path", "without null bytes", "ERR_INVALID_ARG_VALUE");
  return { given, absolute: given === "" || given.startsWith("/") ? given : `${cwd}/${given}` };
}

export function optionsOf(value: unknown): Options {
  return fsUtils().getOptions(value);
}

/** A view, not a copy. */
export function bytesOf(data: unknown, encoding?: Options["encoding"]): Buffer {
  if (typeof data === "string")
    return Buffer.from(data, encoding === "buffer" ? "utf8" : (encoding ?? "utf8"));
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  throw invalid("data", "of type string or an instance of Buffer, TypedArray, or DataView");
}

/** A name in the encoding that was asked for. */
export function encoded(name: string, { encoding }: Options): string | Buffer {
  if (!encoding) return name;
  return encoding === "buffer" ? Buffer.from(name) : Buffer.from(name).toString(encoding);
}

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC } = fsConstants;

export function flagsOf(value: unknown, otherwise: string): number {
  if (typeof value === "number") return value;
  const text = String(value ?? otherwise);
  if (!/^(?:rs?|sr|[wa]x?|x[wa]|as|sa)\+?$/.test(text))
    throw invalid("flags", "valid flags of a file", "ERR_INVALID_ARG_VALUE");
  const has = (letter: string, flag: number): number => (text.includes(letter) ? flag : 0);
  const access = has("+", O_RDWR) || (text.includes("r") ? O_RDONLY : O_WRONLY);
  return (
    access | has("w", O_CREAT | O_TRUNC) | has("a", O_CREAT | O_APPEND) | has("x", O_EXCL) | has("s", O_SYNC)
  );
}

export function modeOf(value: unknown, otherwise?: number): number {
  const mode = value ?? otherwise;
  if (typeof mode === "string") {
    if (!/^[0-7]+$/.test(mode))
      throw invalid("mode", "an integer or an octal string", "ERR_INVALID_ARG_VALUE");
    return Number.parseInt(mode, 8);
  }
  if (typeof mode !== "number") throw invalid("mode", "of type number");
  if (mode !== mode >>> 0) throw invalid("mode", "a 32-bit unsigned integer", "ERR_OUT_OF_RANGE");
  return mode;
}

/** Each is a date, or seconds. */
export function timesOf(atime: unknown, mtime: unknown): Attributes {
  const [atimeMs = 0, mtimeMs = 0] = [atime, mtime].map((time) => {
    if (types.isDate(time)) return time.getTime();
    if ((typeof time !== "number" && typeof time !== "string") || !Number.isFinite(Number(time)))
      throw invalid("time", "an instance of Date or a time in seconds");
    return typeof time === "number" && time < 0 ? Date.now() : Math.round(Number(time) * 1e6) / 1e3;
  });
  return { atimeMs, mtimeMs };
}

/** Only root can give a file away. */
export function ownerOf(uid: unknown, gid: unknown): Attributes {
  if ([uid, gid].some((id) => id !== OWNER && id !== -1)) throw new Errno("EPERM");
  return {};
}

/** Undefined stands for the position of the descriptor. */
export function positionOf(value: unknown): number | undefined {
  return (typeof value === "number" || typeof value === "bigint") && value >= 0 ? Number(value) : undefined;
}

/** The part of a buffer that `read` or `write` names: by offset, length and position, or by an object of these. */
export function transferOf(buffer: unknown, rest: readonly unknown[]): Transfer {
  if (!ArrayBuffer.isView(buffer)) throw invalid("buffer", "an instance of Buffer, TypedArray, or DataView");
  const named =
    typeof rest[0] === "object" && rest[0] !== null ? (rest[0] as Record<string, unknown>) : undefined;
  const [from, count, position] = named === undefined ? rest : [named.offset, named.length, named.position];
  const offset = Number(from ?? 0);
  const length = Number(count ?? buffer.byteLength - offset);
  if (!(offset >= 0 && length >= 0 && offset + length <= buffer.byteLength))
    throw invalid("length", "within the buffer", "ERR_OUT_OF_RANGE");
  return { bytes: bytesOf(buffer).subarray(offset, offset + length), position: positionOf(position) };
}
