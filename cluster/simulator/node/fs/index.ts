/** `node:fs` and `node:fs/promises` in the simulator: each operation in its synchronous, callback and promise form. */
import real from "node:fs";
import { posix } from "node:path";
import { promisify } from "node:util";
import { fsConstants as constants } from "../../files/constants.ts";
import { pathOf } from "./arguments.ts";
import { checkArguments, checkData } from "./checks.ts";
import { invalid } from "./errors.ts";
import type { Operations } from "./file-operations.ts";
import { Dir, fileHandle, type Perform, withBuffer } from "./handles.ts";
import { addLibraries } from "./libraries.ts";
import { runLater, runNow, type Steps } from "./steps.ts";
import { type Streams, streamsOn } from "./streams.ts";
import { type FileSystem, type FsProcess, fileSystemOf } from "./system.ts";

type Exports = { [name: string]: unknown };
type Callback = (error: unknown, ...results: unknown[]) => void;

/** Their callbacks get the data as well as the count, and `promisify` gives both under these names. */
const TRANSFERS: { readonly [name: string]: readonly [count: string, data: string] } = {
  read: ["bytesRead", "buffer"],
  readv: ["bytesRead", "buffers"],
  write: ["bytesWritten", "buffer"],
  writev: ["bytesWritten", "buffers"],
};

type User = Pick<FsProcess, "globals" | "cwd" | "adopt" | "after" | "stalls" | "ignore"> &
  Partial<Pick<FsProcess, "disk">>;

export interface FsModules {
  readonly fs: Exports;
  readonly promises: Exports;
}

export function createFs(guest: FsProcess): FsModules {
  const system = guest.local(fileSystemOf);
  const { changes, ...watching } = system.watchers;
  const { fs, promises } = modulesOn(system, guest);
  Object.assign(fs, watching);
  Object.assign(promises, { watch: changes });
  addLibraries(guest, { fs, promises });
  return { fs, promises };
}

export function modulesOn(
  { operations, scheduler }: Pick<FileSystem, "operations" | "scheduler">,
  guest: User,
): FsModules {
  const promises: Exports = { constants };
  // Linux cannot change the mode of a link.
  const fs: Exports = { constants, Dir, promises, lchmod: undefined, lchmodSync: undefined };
  const streams: Streams = streamsOn(fs, guest.stalls);
  const stepsOf = (name: string, given: unknown[]): Steps<unknown> => {
    checkArguments(name, given);
    return (operations[name] as Operations[string])(...given);
  };
  const start = (name: string, given: unknown[], done: Callback): void =>
    runLater(stepsOf(name, given), scheduler, done, guest.stalls?.gate(name));

  const perform: Perform = (name, ...given) =>
    new (guest.globals ?? globalThis).Promise((resolve, reject) =>
      start(name, given, (error, result) =>
        error === null ? resolve(guest.adopt(result)) : reject(guest.adopt(error)),
      ),
    );

  function now(name: string, given: unknown[]): unknown {
    try {
      checkData(name, given);
      return guest.adopt(runNow(stepsOf(name, given), scheduler));
    } catch (error) {
      throw guest.adopt(error);
    }
  }

  function later(name: string, given: unknown[]): void {
    const callback = (typeof given.at(-1) === "function" ? given.pop() : undefined) as Callback | undefined;
    if (callback === undefined && name !== "close") throw invalid("cb", "of type function");
    checkData(name, given);
    const all = name === "read" ? [given[0], ...withBuffer(given.slice(1))] : given;
    start(name, all, (error, result) => {
      if (name in TRANSFERS) callback?.(guest.adopt(error), result ?? 0, all[1]);
      else if (result === undefined) callback?.(guest.adopt(error));
      else callback?.(null, guest.adopt(result));
    });
  }

  for (const name of Object.keys(operations)) {
    fs[name] = (...given: unknown[]) => later(name, given);
    fs[`${name}Sync`] = (...given: unknown[]) => now(name, given);
    if (name in real.promises) promises[name] = (...given: unknown[]) => perform(name, ...given);
  }
  for (const [name, [count, data]] of Object.entries(TRANSFERS))
    promisifyAs(fs[name], (resolve, reject, given) =>
      later(name, [
        ...given,
        (error: unknown, bytes: number, buffer: unknown) =>
          error ? reject(error) : resolve({ [count]: bytes, [data]: buffer }),
      ]),
    );
  promises.open = async (...given: unknown[]) =>
    fileHandle((await perform("open", ...given)) as number, perform, streams, guest.stalls);

  /** What `mkdtempDisposable` returns. A later `chdir` does not change what it removes. */
  function temporary(path: unknown, dispose: symbol, run: typeof now): object {
    const whole = posix.resolve(guest.cwd, String(path));
    const remove = (): unknown => run("rm", [whole, { recursive: true, force: true }]);
    return guest.adopt({ path, remove, [dispose]: remove });
  }
  fs.mkdtempDisposableSync = (...given: unknown[]) => temporary(now("mkdtemp", given), Symbol.dispose, now);
  promises.mkdtempDisposable = async (...given: unknown[]) =>
    temporary(await perform("mkdtemp", ...given), Symbol.asyncDispose, (name, rest) =>
      perform(name, ...rest),
    );

  function existsSync(path: unknown): boolean {
    try {
      now("access", [path]);
      return true;
    } catch {
      return false;
    }
  }
  const exists = (path: unknown, callback: (found: boolean) => void): void =>
    guest.after(scheduler.latency(), () => callback(existsSync(path)));
  promisifyAs(exists, (resolve, _, [path]) => exists(path, resolve));
  // Only the native forms leave ".." to the kernel.
  for (const name of ["realpath", "realpathSync"]) {
    const native = fs[name] as (...given: unknown[]) => unknown;
    const lexical = (path: unknown, ...rest: unknown[]): unknown =>
      native(posix.resolve(guest.cwd, pathOf(path, guest.cwd).given), ...rest);
    fs[name] = Object.assign(lexical, { native });
  }
  const { ReadStream: FileReadStream, WriteStream: FileWriteStream } = streams;
  return {
    fs: Object.assign(fs, streams, { exists, existsSync, FileReadStream, FileWriteStream }),
    promises,
  };
}

function promisifyAs(
  original: unknown,
  body: (resolve: (value: unknown) => void, reject: (error: unknown) => void, given: unknown[]) => void,
): void {
  const value = (...given: unknown[]) => new Promise((resolve, reject) => body(resolve, reject, given));
  Object.defineProperty(original, promisify.custom, { value });
}
