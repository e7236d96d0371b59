/** The parts of `node:fs` that Node writes with its other functions: copies of Node's own, on those of the guest. */
import { posix } from "node:path";
import type { Method } from "../current.ts";
import { copyOfModule } from "../internals.ts";
import { defineLazily } from "../realm.ts";
import type { FsModules } from "./index.ts";
import type { FsProcess } from "./system.ts";

interface Glob {
  glob(): AsyncIterable<unknown>;
  globSync(): unknown[];
}

/** Adds `glob` and `Utf8Stream`. */
export function addLibraries(guest: FsProcess, { fs, promises }: FsModules): void {
  const resolve = (...parts: string[]): string => posix.resolve(guest.cwd, ...parts);
  const relative = (from: string, to: string): string => posix.relative(resolve(from), resolve(to));
  const modules: { readonly [id: string]: object } = {
    fs,
    "fs/promises": promises,
    path: { ...posix, resolve, relative },
  };
  const copyOf = <Exports>(id: string): Exports => copyOfModule(id, { module: (name) => modules[name] });
  let copy: { readonly Glob: new (...given: unknown[]) => Glob } | undefined;
  const globOf = (...given: unknown[]): Glob => {
    copy ??= copyOf<NonNullable<typeof copy>>("internal/fs/glob");
    return new copy.Glob(...given);
  };
  fs.globSync = (...given: unknown[]) => guest.adopt(globOf(...given).globSync());
  fs.glob = (...given: unknown[]) => {
    const callback = given.pop() as Method;
    Array.fromAsync(globOf(...given).glob()).then((found) => callback(null, guest.adopt(found)), callback);
  };
  promises.glob = (...given: unknown[]) => globOf(...given).glob();
  defineLazily(fs, "Utf8Stream", () => copyOf("internal/streams/fast-utf8-stream"));
  Object.defineProperty(fs, "Utf8Stream", { enumerable: true });
}
