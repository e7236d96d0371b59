/** Whether a server can have its usual port, which drivers take by default. */
import { hasCapabilities } from "../installation.ts";
import { readProc } from "../proc.ts";

/** A line of /proc/net/tcp for a socket that listens on all addresses. */
const LISTENER = /: 0+:([0-9A-F]{4}) 0+:0000 0A /g;
let taken: readonly number[] | undefined;

/** Nodes that share a machine's network must leave a port to that machine's own server. */
export function isPortFree(port: number, backend: string): boolean {
  if (backend !== "processes") return backend === "simulated" || backend === "docker";
  taken ??= (hasCapabilities() ? [] : ["net/tcp", "net/tcp6"]).flatMap((file) =>
    Array.from(readProc(process.pid, file).matchAll(LISTENER), ([, hex]) => Number(`0x${hex}`)),
  );
  return !taken.includes(port);
}
