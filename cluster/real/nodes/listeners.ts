/** Where the servers in a process's network listen. */
import { namesIn, targetOf, textOf } from "../../files.ts";
import type { OpenPort } from "../../services/boot.ts";

/** 127.0.0.1 and ::1, as the kernel prints them. */
const LOOPBACK = /^(?:0100007F|0{24}01000000)$/;
/** A line of /proc/net/tcp for a socket that listens: its address, its port and its inode. */
const LISTENER = /: (\w+):(\w+) \S+ 0A(?: +\S+){5} +(\d+)/g;

/** The ports of the listening sockets whose inodes `counts` accepts. */
function portsSeenBy(pid: number, counts: (inode: string) => boolean): OpenPort[] {
  const tables = ["tcp", "tcp6"].map((name) => textOf(`/proc/${pid}/net/${name}`)).join("");
  const ports = new Map<number, boolean>();
  for (const [, address = "", hex = "", inode = ""] of tables.matchAll(LISTENER)) {
    const port = Number.parseInt(hex, 16);
    if (counts(inode)) ports.set(port, (ports.get(port) ?? true) && LOOPBACK.test(address));
  }
  return [...ports].map(([port, isOnlyOnLocalhost]) => ({ port, isOnlyOnLocalhost }));
}

export function listensOnlyOnLoopback(pid: number, port: number): boolean {
  return portsSeenBy(pid, () => true).some((each) => each.port === port && each.isOnlyOnLocalhost);
}

/** The ports of a node's processes. Undefined if there are none, since the processes of another user show no sockets. */
export function openPortsOf(pids: readonly number[]): OpenPort[] | undefined {
  const files = new Set(
    pids.flatMap((pid) => namesIn(`/proc/${pid}/fd`).map((fd) => targetOf(`/proc/${pid}/fd/${fd}`))),
  );
  const ports = pids
    .slice(0, 1)
    .flatMap((pid) => portsSeenBy(pid, (inode) => files.has(`socket:[${inode}]`)));
  return ports.length > 0 ? ports : undefined;
}
