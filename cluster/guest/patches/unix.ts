/** Maps the path of a Unix socket to a port of its node. */
import type { EventLoop } from "../event-loop.ts";
import type { SocketFiles } from "../fs/sockets.ts";
import type { Code } from "./tcp.ts";

type Bound = { readonly port: string } | { readonly code: Code };

/** The port belongs to the socket's file, so it follows a rename, and is out of reach once the file is removed. */
export function unixPort(loop: EventLoop, path: string, how: "bind" | "find"): Bound {
  const file = filesFor(loop, path)?.[how](path);
  if (file === undefined) return { port: `unix/@${encodeURIComponent(path)}` };
  return "id" in file ? { port: `unix/${file.id}` } : { code: file.code as Code };
}

/** Abstract sockets have no file, and neither have those of clients. */
export function filesFor(loop: EventLoop, path: string): SocketFiles | undefined {
  return path.startsWith("\0") ? undefined : loop.socketFiles;
}
