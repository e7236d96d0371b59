/**
 * A thread that stands between members on the loopback interface, where the kernel lets nobody disturb what they send:
 * it takes their connections at the addresses that they are known by, and passes on what comes, late or not until a
 * fault is over. Streams stay streams, so a packet that is lost is one that is late.
 *
 * It is given its `Fronts`, tells when they are open, and answers one `Order` after the other.
 */
import fs from "node:fs";
import net from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import type { LinkFault } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { readProc } from "../real/proc.ts";
import { tagged } from "../real/process-set.ts";
import { type Fronts, type Order, TESTER } from "./loopback.ts";

/** How long TCP waits at least until it sends again what was lost. */
const RETRANSMISSION_MS = 200;
/** Pieces under way in one direction until its sender has to wait. */
const MOST = 64;

interface Active {
  readonly links: ReadonlySet<string>;
  readonly fault: LinkFault;
  /** Pieces that it has made late. */
  dropped: number;
}

const linkOf = (from: NodeId, to: NodeId): string => `${from}>${to}`;
const faults = new Map<number, Active>();
const streams = new Set<Stream>();
const random = seededRandom(0);

/** One direction of a connection. */
class Stream {
  readonly link: string;
  readonly source: net.Socket;
  readonly #queue: { readonly at: number; readonly pass: () => boolean }[] = [];
  #last = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(from: NodeId, to: NodeId, source: net.Socket, sink: net.Socket) {
    this.link = linkOf(from, to);
    this.source = source;
    let ended = false;
    source.on("data", (bytes) => this.#send(() => sink.write(bytes)));
    source.on("end", () => {
      ended = true;
      this.#send(() => {
        sink.end();
        return true;
      });
    });
    source.on("error", () => {});
    source.on("close", () => {
      if (!ended)
        this.#send(() => {
          sink.resetAndDestroy();
          return true;
        });
    });
    sink.on("drain", () => this.advance());
    sink.on("close", () => {
      clearTimeout(this.#timer);
      streams.delete(this);
    });
    streams.add(this);
  }

  #send(pass: () => boolean): void {
    this.#queue.push({ at: this.#arrival(performance.now()), pass });
    if (this.#queue.length >= MOST) this.source.pause();
    this.advance();
  }

  /** When what is sent now arrives: never before what was sent earlier. */
  #arrival(now: number): number {
    let at = Math.max(now, this.#last);
    for (const active of this.#faults()) {
      const { delay = 0, jitter = 0, loss = 0, rate = Number.POSITIVE_INFINITY } = active.fault;
      at += (delay + random.exponential(jitter)) / MILLISECOND;
      const free = this.#last + 1_000 / rate;
      if (free > at) {
        at = free;
        active.dropped++;
      }
      if (isCut(active.fault)) active.dropped++;
      else for (; random.chance(loss); active.dropped++) at += RETRANSMISSION_MS;
    }
    this.#last = at;
    return at;
  }

  #faults(): Active[] {
    return [...faults.values()].filter(({ links }) => links.has(this.link));
  }

  /** Passes on what is due. */
  advance(): void {
    clearTimeout(this.#timer);
    if (this.#faults().some(({ fault }) => isCut(fault))) return;
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      const wait = next.at - performance.now();
      if (wait > 0) {
        this.#timer = setTimeout(() => this.advance(), wait);
        return;
      }
      this.#queue.shift();
      // The sink says when it has room again.
      if (!next.pass()) return;
    }
    this.source.resume();
  }
}

function isCut({ cut, hold, loss = 0 }: LinkFault): boolean {
  return cut === true || hold === true || loss >= 1;
}

/** Which member has the other end of a connection to `port`. */
function dialerOf({ remotePort = 0, localPort = 0 }: net.Socket): NodeId {
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, "0");
  const ends = new RegExp(`^ *\\d+: \\w+:${hex(remotePort)} \\w+:${hex(localPort)} (?:\\S+ +){6}(\\d+)`, "m");
  for (const table of ["tcp", "tcp6"]) {
    const inode = ends.exec(readProc(process.pid, `net/${table}`))?.[1];
    if (inode === undefined) continue;
    for (const [pid, index] of tagged(mark)) if (hasOpen(pid, inode)) return members[index]?.node ?? TESTER;
  }
  return TESTER;
}

function hasOpen(pid: number, inode: string): boolean {
  try {
    const directory = `/proc/${pid}/fd`;
    return fs.readdirSync(directory).some((fd) => targetOf(`${directory}/${fd}`) === `socket:[${inode}]`);
  } catch {
    // It has ended meanwhile.
    return false;
  }
}

/** Undefined if it was closed meanwhile. */
function targetOf(descriptor: string): string | undefined {
  try {
    return fs.readlinkSync(descriptor);
  } catch {
    return undefined;
  }
}

function obey(order: Order): number {
  if (order.kind === "inject") {
    const links = new Set(order.pairs.map(([from, to]) => linkOf(from, to)));
    faults.set(order.id, { links, fault: order.fault, dropped: 0 });
    return 0;
  }
  if (order.kind === "heal") {
    const dropped = faults.get(order.id)?.dropped ?? 0;
    faults.delete(order.id);
    for (const stream of streams) stream.advance();
    return dropped;
  }
  const [a, b] = order.between;
  const broken = [...streams].filter(({ link }) => link === linkOf(a, b) || link === linkOf(b, a));
  for (const { source } of broken) source.resetAndDestroy();
  return broken.length / 2;
}

const { mark, ports, members } = workerData as Fronts;
await Promise.all(
  members.flatMap(({ node, address, listen }) =>
    ports.map((port) => {
      const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
        const from = dialerOf(near);
        const far = net.connect({ port, host: listen, allowHalfOpen: true, noDelay: true });
        new Stream(from, node, near, far);
        new Stream(node, from, far, near);
      });
      return new Promise<void>((resolve, reject) => {
        server.once("error", reject);
        server.listen({ host: address, port, exclusive: true }, resolve);
      });
    }),
  ),
);
parentPort?.on("message", (order: Order) => parentPort?.postMessage(obey(order)));
parentPort?.postMessage(0);
