/** Loads dockerode, which each thread and each helper process of a run in containers does before its first request. */
import { createRequire, Module } from "node:module";
import type Docker from "dockerode";

type Require = ReturnType<typeof createRequire>;

/** Its modules for SSH and for BuildKit's gRPC would take three quarters of that time, and few runs call them. */
export async function loadClient(): Promise<typeof Docker> {
  const require = createRequire(import.meta.resolve("dockerode"));
  for (const name of ["docker-modem/lib/ssh.js", "./session.js"]) defer(require, name);
  return (await import("dockerode")).default;
}

/** Makes a module that exports one function load at the first call of that function. */
function defer(require: Require, name: string): void {
  let file: string;
  try {
    file = require.resolve(name);
  } catch {
    // Another version of the library has other files, and is only slower to load.
    return;
  }
  const exports = (...words: readonly unknown[]): unknown => {
    if (require.cache[file]?.exports === exports) delete require.cache[file];
    return require(file)(...words);
  };
  require.cache[file] ??= Object.assign(new Module(file), { exports, filename: file, loaded: true });
}
