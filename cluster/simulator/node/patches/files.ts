/**
 * The files of clients are those of this machine. A call that would go to the thread pool is made at once instead, and
 * ends in virtual time. Guests have modules of their own, on their disks.
 */
import fs from "node:fs";
import { intercept, type Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import type { Operations } from "../fs/file-operations.ts";
import { Dir } from "../fs/handles.ts";
import { type FsModules, modulesOn } from "../fs/index.ts";
import { LATENCY } from "../fs/system.ts";

/** Those with a synchronous twin that gives the same result. */
const NAMES = Object.keys(fs).filter((name) => `${name}Sync` in fs && !/^(exists|glob)$/.test(name));

const operations: Operations = Object.fromEntries(
  NAMES.map((name) => [
    name,
    function* (file: unknown, ...rest: unknown[]) {
      yield;
      if (name === "opendir")
        return new Dir(String(file), fs.readdirSync(file as string, { withFileTypes: true }));
      return Reflect.get(fs, `${name}Sync`)(Object(file).fd ?? file, ...rest);
    },
  ]),
);

export function patchFiles(): void {
  const owners = { fs, promises: fs.promises };
  for (const form of ["fs", "promises"] as const)
    for (const name of [...NAMES, "exists"])
      intercept(owners[form], name, (loop, args, real) =>
        loop.globals === globalThis
          ? (loop.local(filesOf)[form][name] as Method)(...args)
          : real.apply(owners[form], args),
      );
}

function filesOf(loop: EventLoop): FsModules {
  const after = loop.after.bind(loop);
  return modulesOn(
    { operations, scheduler: { alive: () => loop.alive, latency: () => LATENCY, after } },
    { cwd: process.cwd(), adopt: (value) => value, after },
  );
}
