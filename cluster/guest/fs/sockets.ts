/** The files of Unix sockets. A file outlives its listener, and a listener is reached only through its file. */
import { constants } from "node:fs";
import { DiskError } from "../../../core/runtime/runtime.ts";
import type { Path } from "./arguments.ts";
import { Errno } from "./errors.ts";
import { permit } from "./lookup.ts";
import type { FileTree } from "./tree.ts";

/** The number of the socket's inode, which is unique on its node, or an errno. */
type SocketFile = { readonly id: number } | { readonly code: string };

export interface SocketFiles {
  bind(path: string): SocketFile;
  find(path: string): SocketFile;
  /** Ignores errors, as libuv does when a server is closed. */
  unlink(path: string): void;
}

export function socketFiles(tree: FileTree, pathOf: (value: unknown) => Path): SocketFiles {
  const attempt = (path: string, body: (absolute: string) => number): SocketFile => {
    try {
      return { id: body(pathOf(path).absolute) };
    } catch (error) {
      if (error instanceof Errno || error instanceof DiskError) return { code: error.code };
      throw error;
    }
  };
  return {
    bind(path) {
      const file = attempt(
        path,
        (name) => tree.create("bind", tree.locate(name, "never"), "socket", 0o777).ino,
      );
      // libuv reports a missing directory as EACCES.
      return "id" in file
        ? file
        : { code: { EEXIST: "EADDRINUSE", ENOENT: "EACCES" }[file.code] ?? file.code };
    },
    find: (path) =>
      attempt(path, (name) => {
        const node = tree.get(name);
        permit(node, constants.W_OK);
        if (node.kind !== "socket") throw new Errno("ECONNREFUSED");
        return node.ino;
      }),
    unlink: (path) =>
      void attempt(path, (name) => {
        tree.unlink(name);
        return 0;
      }),
  };
}
