/**
 * Finds out which node has opened a connection on the loopback interface. Without root, only /proc can say: a table
 * gives the inode of the connection's other end, and some process has that inode open. Reading these files takes
 * milliseconds, so one reading serves many connections.
 */
import type { Socket } from "node:net";
import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { namesIn, targetOf } from "../files.ts";
import { readProc } from "../proc.ts";
import { tagged } from "../real/host/process-set.ts";

/** A row of a table: both ends, the user and the inode of a socket that some process has open. IPv6 may hold IPv4. */
const ROW =
  /^ *\d+: (?:0{16}\w{8})?(\w{8}:\w+) (?:0{16}\w{8})?(\w{8}:\w+) (?:\S+ +){4}(\d+) +\S+ +([1-9]\d*)/gm;
/** Each table is tried twice, since a reading may skip a row if other sockets close meanwhile. */
const TABLES = ["tcp", "tcp6", "tcp", "tcp6"];

/** Identifies the other end of an accepted connection, in the notation of the tables. */
export function otherEndOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return `${notationOf(remoteAddress, remotePort)} ${notationOf(localAddress, localPort)}`;
}

function notationOf(host = "", port = 0): string {
  const hex = (value: number, digits: number): string =>
    value.toString(16).toUpperCase().padStart(digits, "0");
  const bytes = new Uint8Array(4);
  bytes.set(host.split(".", 4).map(Number));
  const [address = 0] = new Uint32Array(bytes.buffer);
  return `${hex(address, 8)}:${hex(port, 4)}`;
}

/** The owner of each of these `ends`: one of the `nodes` of the run with this mark, or else the clients. */
export function dialersOf(ends: readonly string[], mark: string, nodes: readonly NodeId[]): NodeId[] {
  const sought = new Map(socketsOf(ends).map(({ name, end }) => [name, end]));
  const owners = new Map<string, NodeId>();
  const search = (pid: number, owner: NodeId): void => {
    // New sockets tend to have high descriptors.
    for (const fd of namesIn(`/proc/${pid}/fd`).sort((a, b) => Number(b) - Number(a))) {
      if (owners.size === sought.size) return;
      const end = sought.get(targetOf(`/proc/${pid}/fd/${fd}`) ?? "");
      if (end !== undefined) owners.set(end, owner);
    }
  };
  // Most connections are the tester's own, and to find the nodes means to look at every process of the machine.
  search(process.pid, CLIENTS);
  if (owners.size < sought.size)
    for (const [pid, index] of tagged(mark)) search(pid, nodes[index] ?? CLIENTS);
  return ends.map((end) => owners.get(end) ?? CLIENTS);
}

interface OpenEnd {
  readonly end: string;
  readonly uid: number;
  /** The name that the socket has among the files of a process. */
  readonly name: string;
}

/** The ends that are still open. */
export function socketsOf(ends: readonly string[]): OpenEnd[] {
  const missing = new Set(ends);
  const sockets: OpenEnd[] = [];
  for (const table of TABLES) {
    if (missing.size === 0) break;
    for (const [, local, remote, uid, inode] of readProc(process.pid, `net/${table}`).matchAll(ROW))
      if (missing.delete(`${local} ${remote}`))
        sockets.push({ end: `${local} ${remote}`, uid: Number(uid), name: `socket:[${inode}]` });
  }
  return sockets;
}
