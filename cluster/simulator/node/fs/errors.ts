/** Errors as `node:fs` makes them. */
import { DiskError } from "../../../../core/runtime/runtime.ts";
import { Errno } from "../../files/errno.ts";
import { LINUX_ERRORS } from "../patches/errors.ts";

const known = new Map([...LINUX_ERRORS].map(([errno, [code, text]]) => [code, { errno, text }]));

export function systemError(code: string, syscall: string, path?: string, dest?: string): Error {
  const { errno, text } = known.get(code) ?? { errno: -1, text: "unknown error" };
  const paths = [path, dest].flatMap((each) => (each === undefined ? [] : [`'${each}'`])).join(" -> ");
  const error = new Error(`${code}: ${text}, ${syscall}${paths && ` ${paths}`}`);
  return Object.assign(
    error,
    { errno, code, syscall },
    path !== undefined && { path },
    dest !== undefined && { dest },
  );
}

/** Runs `body` as the system call `syscall`. */
export function call<T>(syscall: string, paths: readonly { readonly given: string }[], body: () => T): T {
  try {
    return body();
  } catch (error) {
    if (!(error instanceof Errno || error instanceof DiskError)) throw error;
    throw systemError(error.code, syscall, paths[0]?.given, paths[1]?.given);
  }
}

export function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}

export function invalid(name: string, expected: string, code = "ERR_INVALID_ARG_TYPE"): Error {
  const kind = code === "ERR_OUT_OF_RANGE" ? RangeError : TypeError;
  return Object.assign(new kind(`The "${name}" argument must be ${expected}`), { code });
}
