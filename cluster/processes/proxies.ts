/**
 * A thread of TCP proxies between nodes on the loopback interface, where only root could disturb traffic. It accepts
 * connections at the nodes' public addresses, and forwards their bytes, delayed or held until a fault is healed.
 * Streams stay reliable, so a lost packet is a late one.
 *
 * It gets its `Fronts`, reports when they are open, and replies to one `Order` after the other.
 */
import net from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import type { LinkFault, Turn } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { namesIn, targetOf } from "../files.ts";
import { ActiveFault, aimAt, isDelaying, refuses } from "../link-faults.ts";
import { readProc } from "../proc.ts";
import { tagged } from "../real/host/process-set.ts";
import type { Effects, Fronts, Order } from "./loopback.ts";
import { reset } from "./reset.ts";

/** TCP's minimum retransmission timeout. */
const RETRANSMISSION_MS = 200;
/** How many chunks may be in flight in one direction before the sender has to wait. */
const MOST = 64;

interface Piece {
  readonly at: number;
  /** If it is a late request or reply: when it arrives, unless that fault is healed first. */
  readonly lateUntil: number;
  /** Returns whether the sink has room for more. */
  readonly pass: () => boolean;
}

const linkOf = (from: NodeId, to: NodeId): string => `${from}>${to}`;
const faults = new Map<number, { readonly links: ReadonlySet<string>; readonly active: ActiveFault }>();
const streams = new Set<Stream>();
const random = seededRandom(0);

/** One direction of a connection. */
class Stream {
  readonly link: string;
  readonly source: net.Socket;
  /** Its source has received something since it last sent: what it sends next is a request or a reply. */
  hasTurn = true;
  /** The other direction. */
  back: Stream | undefined;
  readonly #queue: Piece[] = [];
  #last = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(from: NodeId, to: NodeId, turn: Turn, source: net.Socket, sink: net.Socket) {
    this.link = linkOf(from, to);
    this.source = source;
    let ended = false;
    source.on("data", (bytes) => {
      const delay = this.hasTurn ? aimAt(faultsOn(this.link), turn) : 0;
      this.hasTurn = false;
      // The sink gets its reset when the source has closed.
      if (delay === "lost") return void reset(source);
      this.#send(() => {
        if (this.back !== undefined) this.back.hasTurn = true;
        return sink.write(bytes);
      }, delay);
    });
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
          reset(sink);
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

  #send(pass: () => boolean, delay = 0): void {
    const at = this.#arrival(performance.now());
    this.#queue.push({ at, lateUntil: at + delay / MILLISECOND, pass });
    if (this.#queue.length >= MOST) this.source.pause();
    this.advance();
  }

  /** When what is sent now arrives: never before what was sent earlier. */
  #arrival(now: number): number {
    let at = Math.max(now, this.#last);
    for (const active of faultsOn(this.link)) {
      const { delay = 0, jitter = 0, loss = 0, rate = Number.POSITIVE_INFINITY } = active.fault;
      at += (delay + random.exponential(jitter)) / MILLISECOND;
      if (delay > 0) active.count("delayed");
      const free = this.#last + 1_000 / rate;
      if (free > at) {
        at = free;
        active.count("dropped");
      }
      if (isCut(active.fault)) active.count("dropped");
      else for (; random.chance(loss); active.count("dropped")) at += RETRANSMISSION_MS;
    }
    this.#last = at;
    return at;
  }

  /** Passes on what is due. */
  advance(): void {
    clearTimeout(this.#timer);
    const inForce = faultsOn(this.link);
    if (inForce.some(({ fault }) => isCut(fault))) return;
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      const wait = (isDelaying(inForce) ? next.lateUntil : next.at) - performance.now();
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

function faultsOn(link: string): ActiveFault[] {
  return [...faults.values()].flatMap(({ links, active }) => (links.has(link) ? active : []));
}

function isCut({ cut, hold, loss = 0 }: LinkFault): boolean {
  return cut === true || hold === true || loss >= 1;
}

/** Which member has the other end of a connection to `port`. */
function dialerOf({ remotePort = 0, localPort = 0 }: net.Socket): NodeId {
  if (mark === undefined) return CLIENTS;
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, "0");
  const ends = new RegExp(`^ *\\d+: \\w+:${hex(remotePort)} \\w+:${hex(localPort)} (?:\\S+ +){6}(\\d+)`, "m");
  for (const table of ["tcp", "tcp6"]) {
    const inode = ends.exec(readProc(process.pid, `net/${table}`))?.[1];
    if (inode === undefined) continue;
    for (const [pid, index] of tagged(mark)) if (hasOpen(pid, inode)) return nodes[index] ?? CLIENTS;
  }
  return CLIENTS;
}

function hasOpen(pid: number, inode: string): boolean {
  const directory = `/proc/${pid}/fd`;
  return namesIn(directory).some((fd) => targetOf(`${directory}/${fd}`) === `socket:[${inode}]`);
}

function obey(order: Order): Effects {
  if (order.kind === "inject") {
    const links = new Set(order.pairs.map(([from, to]) => linkOf(from, to)));
    faults.set(order.id, { links, active: new ActiveFault(order.fault) });
    return {};
  }
  if (order.kind === "heal") {
    const effects = { dropped: 0, ...faults.get(order.id)?.active.effects };
    faults.delete(order.id);
    for (const stream of streams) stream.advance();
    return effects;
  }
  const [a, b] = order.between;
  const broken = [...streams].filter(({ link }) => link === linkOf(a, b) || link === linkOf(b, a));
  for (const { source } of broken) reset(source);
  return { sockets: broken.length / 2 };
}

const { mark, routes } = workerData as Fronts;
const nodes = [...new Set(routes.map(({ node }) => node))];
const ports = await Promise.all(
  routes.map(({ node, front, back }) => {
    const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
      const from = dialerOf(near);
      // The kernel has accepted it already, so the caller sees a reset, as it does when the node is dead.
      if (refuses(faultsOn(linkOf(from, node)))) return void reset(near);
      const far = net.connect({ ...back, allowHalfOpen: true, noDelay: true });
      const requests = new Stream(from, node, "request", near, far);
      const replies = new Stream(node, from, "reply", far, near);
      requests.back = replies;
      replies.back = requests;
    });
    return new Promise<number>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ ...front, exclusive: true }, () => resolve((server.address() as net.AddressInfo).port));
    });
  }),
);
parentPort?.on("message", (order: Order) => parentPort?.postMessage(obey(order)));
parentPort?.postMessage(ports);
