/** What `node:fs` rejects before it makes a system call. Node's own functions do the checks. */
import type { Method } from "../current.ts";
import { internalModule, nodeError, validate } from "../internals.ts";
import type { Options } from "./arguments.ts";

interface FsUtils {
  getOptions(given: unknown): Options;
  /** The buffer that the options of `readFile` name, if any. */
  getReadFileBuffer(options: Options, size: number): Buffer | undefined;
  getValidatedPath: Method;
  validateBufferArray: Method;
  validateCpOptions: Method;
  validatePosition: Method;
  validateReadFileBufferOptions: Method;
  validateRmdirOptions(given: unknown, defaults?: object): { readonly [name: string]: unknown };
  validateStringAfterArrayBufferView: Method;
}

let utils: FsUtils | undefined;

export function fsUtils(): FsUtils {
  utils ??= internalModule<FsUtils>("internal/fs/utils");
  return utils;
}

function checkFlag(options: unknown, name: string): void {
  const value: unknown = Object(options)[name];
  if (value !== undefined && value !== null) validate("Boolean", value, `options.${name}`);
}

function checkLength(length: unknown = 0): void {
  validate("Integer", length, "len");
}

function checkMode(mode: unknown): void {
  validate("Int32", mode ?? 0, "mode", 0, 7);
}

function checkOwner(_: unknown, ...ids: unknown[]): void {
  for (const [i, name] of ["uid", "gid"].entries()) validate("Integer", ids[i], name, -1, 2 ** 32 - 1);
}

const CHECKS: { readonly [operation: string]: (...given: unknown[]) => unknown } = {
  access: (_, mode) => checkMode(mode),
  appendFile: (_file, _data, options) => checkFlag(options, "flush"),
  chown: checkOwner,
  copyFile: (_from, _to, mode) => checkMode(mode),
  cp: (_from, _to, options) => fsUtils().validateCpOptions(options),
  fchown: checkOwner,
  ftruncate: (_, length) => checkLength(length),
  lchown: checkOwner,
  mkdir: (_, options) => checkFlag(options, "recursive"),
  open: (_, flags) => typeof flags === "number" && validate("Int32", flags, "flags"),
  opendir: (_, options) => validate("Uint32", Object(options).bufferSize ?? 1, "options.bufferSize", true),
  read(_fd, _buffer, ...rest) {
    const position: unknown = rest.length > 1 ? rest[2] : Object(rest[0]).position;
    fsUtils().validatePosition(position ?? -1, "position", 0);
  },
  readdir: (_, options) => checkFlag(options, "recursive"),
  readFile: (_, options) => fsUtils().validateReadFileBufferOptions(Object(options)),
  readv: (_, buffers) => fsUtils().validateBufferArray(buffers),
  rm(_, given) {
    const defaults = { force: false, recursive: false, retryDelay: 0, maxRetries: 0 };
    const options = fsUtils().validateRmdirOptions(given, defaults);
    for (const name of ["force", "recursive"]) validate("Boolean", options[name], `options.${name}`);
    for (const name of ["retryDelay", "maxRetries"]) validate("Uint32", options[name], `options.${name}`);
  },
  rmdir(_, options) {
    const { recursive } = fsUtils().validateRmdirOptions(options);
    if (recursive !== undefined)
      throw nodeError("ERR_INVALID_ARG_VALUE", "options.recursive", recursive, "is no longer supported");
  },
  symlink: (_target, _path, type) =>
    validate("OneOf", type, "type", ["dir", "file", "junction", null, undefined]),
  truncate(path, length) {
    fsUtils().getValidatedPath(path);
    checkLength(length);
  },
  writeFile: (_file, _data, options) => checkFlag(options, "flush"),
  writev: (_, buffers) => fsUtils().validateBufferArray(buffers),
};

export function checkArguments(operation: string, given: readonly unknown[]): void {
  CHECKS[operation]?.(...given);
}

/** Only the forms with promises take an iterable of chunks. */
export function checkData(operation: string, [, data]: readonly unknown[]): void {
  if ((operation === "writeFile" || operation === "appendFile") && !ArrayBuffer.isView(data))
    fsUtils().validateStringAfterArrayBufferView(data, "data");
}
