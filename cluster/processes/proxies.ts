/**
 * A thread of TCP proxies between nodes on the loopback interface, where only root could disturb traffic. It accepts
 * connections at the nodes' public addresses, and forwards their bytes, delayed or held until a fault is healed.
 * Streams stay reliable, so a lost packet is a late one.
 *
 * To find out who has opened a connection is slow, so that waits until a fault may concern the connection.
 *
 * It gets its `Fronts`, reports when they are open, and replies to one `Order` after the other.
 */
import net from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import type { LinkFault, Turn } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { ActiveFault, aimAt, isDelaying, refuses } from "../link-faults.ts";
import { delayUnder, lossUnder, Retransmissions } from "../retransmission.ts";
import { dialersOf, otherEndOf, socketsOf } from "./dialers.ts";
import type { Effects, Fronts, Order, Route } from "./loopback.ts";
import { reset } from "./reset.ts";

/** How many chunks may be in flight in one direction before the sender has to wait. */
const MOST = 64;

interface Piece {
  at: number;
  /** If it is a late request or reply: when it arrives, unless that fault is healed first. */
  lateUntil: number;
  /** Returns whether the sink has room for more. */
  readonly pass: () => boolean;
}

interface Connection {
  /** Who has opened it. That is taken to be a client until the connection is identified. */
  from: NodeId;
  readonly to: NodeId;
  readonly otherEnd: string;
}

const linkOf = (from: NodeId, to: NodeId): string => `${from}>${to}`;
const faults = new Map<number, { readonly links: ReadonlySet<string>; readonly active: ActiveFault }>();
const streams = new Set<Stream>();
const unidentified = new Set<Connection>();
/** New connections to a Unix socket, whose user is not known yet. */
const unscreened: (readonly [net.Socket, Route])[] = [];
/** Each forwards a new connection that has to be identified first. */
const waiting: (() => void)[] = [];
/** New connections are not identified before this time, so that most of the thread's time goes to forwarding. */
let restsUntil = 0;
const random = seededRandom(0);

/** One direction of a connection. */
class Stream {
  readonly source: net.Socket;
  /** Its source has received something since it last sent: what it sends next is a request or a reply. */
  hasTurn = true;
  /** The other direction. */
  back: Stream | undefined;
  readonly #connection: Connection;
  readonly #turn: Turn;
  readonly #queue: Piece[] = [];
  readonly #retransmissions = new Retransmissions<Piece>(random, (piece, by) => postpone(piece, -by));
  #last = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(connection: Connection, turn: Turn, source: net.Socket, sink: net.Socket) {
    this.#connection = connection;
    this.#turn = turn;
    this.source = source;
    let ended = false;
    source.on("data", (bytes) => {
      const delay = this.hasTurn ? aimAt(faultsOn(this.link), turn) : 0;
      this.hasTurn = false;
      // The sink gets its reset when the source has closed.
      if (delay === "lost") return void reset(source);
      this.#send(
        () => {
          if (this.back !== undefined) this.back.hasTurn = true;
          return sink.write(bytes);
        },
        delay,
        bytes.length,
      );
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

  get link(): string {
    const { from, to } = this.#connection;
    return this.#turn === "request" ? linkOf(from, to) : linkOf(to, from);
  }

  #send(pass: () => boolean, delay = 0, bytes = 0): void {
    const now = performance.now();
    const at = this.#arrival(now);
    const piece = { at, lateUntil: at + delay / MILLISECOND, pass };
    postpone(piece, this.#waitForLoss(piece, bytes, now * MILLISECOND));
    this.#queue.push(piece);
    if (this.#queue.length >= MOST) this.source.pause();
    this.advance();
  }

  #waitForLoss(piece: Piece, bytes: number, now: Nanos): Nanos {
    const [there, back] = [faultsOn(this.link), faultsOn(this.back?.link ?? "")];
    const loses = (): boolean => {
      const losing = there.filter(({ fault }) => !isCut(fault) && random.chance(fault.loss ?? 0));
      for (const active of losing) active.count("dropped");
      return losing.length > 0;
    };
    const wait = this.#retransmissions.send(piece, bytes, now, loses, {
      loss: lossUnder(there),
      lossBack: lossUnder(back),
      roundTrip: delayUnder(there) + delayUnder(back),
    });
    if (this.#retransmissions.isBeyondWindow)
      for (const { fault, effects } of there) if (fault.loss) effects.beyondWindow = 1;
    return wait;
  }

  /** When what is sent now arrives unless it is lost: never before what was sent earlier. */
  #arrival(now: number): number {
    const inForce = faultsOn(this.link);
    let at = now;
    // Chunks travel at the same time, so the delay of one does not add to the delay of the next.
    for (const active of inForce) {
      const { delay = 0, jitter = 0 } = active.fault;
      at += (delay + random.exponential(jitter)) / MILLISECOND;
      if (delay > 0) active.count("delayed");
    }
    at = Math.max(at, this.#last);
    for (const active of inForce) {
      const { rate = Number.POSITIVE_INFINITY } = active.fault;
      const free = this.#last + 1_000 / rate;
      if (free > at) {
        at = free;
        active.count("dropped");
      }
      if (isCut(active.fault)) active.count("dropped");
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

function postpone(piece: Piece, by: Nanos): void {
  piece.at += by / MILLISECOND;
  piece.lateUntil += by / MILLISECOND;
}

function faultsOn(link: string): ActiveFault[] {
  return [...faults.values()].flatMap(({ links, active }) => (links.has(link) ? active : []));
}

function isCut({ cut, hold, loss = 0 }: LinkFault): boolean {
  return cut === true || hold === true || loss >= 1;
}

/** Finds out who has opened each connection, and forwards the connections that have waited for that. */
function identify(): void {
  const [connections, began] = [[...unidentified], performance.now()];
  unidentified.clear();
  if (mark !== undefined && connections.length > 0) {
    const ends = connections.map(({ otherEnd }) => otherEnd);
    const dialers = dialersOf(ends, mark, nodes);
    for (const [i, connection] of connections.entries()) connection.from = dialers[i] ?? CLIENTS;
    restsUntil = performance.now() + 2 * (performance.now() - began);
  }
  for (const forward of waiting.splice(0)) forward();
}

function accept(near: net.Socket, { node, back }: Route): void {
  const connection: Connection = { from: CLIENTS, to: node, otherEnd: otherEndOf(near) };
  unidentified.add(connection);
  near.on("error", () => {}).on("close", () => unidentified.delete(connection));
  const forward = (): void => {
    // The kernel has accepted it already, so the caller sees a reset, as it does when the node is dead.
    if (refuses(faultsOn(linkOf(connection.from, node)))) return void reset(near);
    const far = net.connect({ ...back, allowHalfOpen: true, noDelay: true });
    const requests = new Stream(connection, "request", near, far);
    const replies = new Stream(connection, "reply", far, near);
    requests.back = replies;
    replies.back = requests;
    near.resume();
  };
  if (faults.size === 0) return void forward();
  waiting.push(forward);
  const rest = restsUntil - performance.now();
  if (rest <= 0) identify();
  else if (waiting.length === 1) setTimeout(identify, rest);
}

/** Accepts the connections of the tester's user, and resets the others. */
function screen(): void {
  const batch = unscreened.splice(0);
  const sockets = socketsOf(batch.map(([near]) => otherEndOf(near)));
  const own = new Set(sockets.flatMap(({ end, uid }) => (uid === process.getuid?.() ? end : [])));
  for (const [near, route] of batch)
    if (own.has(otherEndOf(near)) && !near.destroyed) accept(near, route);
    else reset(near);
}

function obey(order: Order): Effects {
  identify();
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
  routes.map((route) => {
    const options = { allowHalfOpen: true, noDelay: true, pauseOnConnect: true };
    const server = net.createServer(options, (near) => {
      if (!("path" in route.back)) accept(near, route);
      else if (unscreened.push([near.on("error", () => {}), route]) === 1) setImmediate(screen);
    });
    return new Promise<number>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ ...route.front, exclusive: true }, () =>
        resolve((server.address() as net.AddressInfo).port),
      );
    });
  }),
);
parentPort?.on("message", (order: Order) => parentPort?.postMessage(obey(order)));
parentPort?.postMessage(ports);
