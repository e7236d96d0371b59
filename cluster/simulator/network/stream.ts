/**
 * Streams: connections as TCP would give them.
 *
 * A connection is two ends and two pipes. A pipe is a queue whose head alone has an event: order is kept by
 * construction, whatever the link does, and a blocked link simply stops the pump. The handshake (SYN, OPEN) and the
 * goodbye (FIN) travel through the same queues. A reset does not queue. An end whose peer lost its power learns
 * nothing until it sends, or until its own patience ends: the connection is half-open. Connections that carry bytes
 * follow Linux more closely (`tcp.ts`).
 */
import type { Nanos } from "../../../core/history/op.ts";
import {
  type Connection,
  type ConnectionHandlers,
  MILLISECOND,
  type Protocol,
} from "../../../core/runtime/runtime.ts";
import { aimAt, refuses } from "../../link-faults.ts";
import {
  LONGEST_RETRANSMISSION,
  type Retransmissions,
  SEGMENT_SIZE,
  SHORTEST_RETRANSMISSION,
} from "../../retransmission.ts";
import { type EventHandle, NO_EVENT } from "../world/agenda.ts";
import type { Actor } from "../world/world.ts";
import type { Link } from "./link.ts";
import type { Endpoint, Listener, SimulatedNetwork } from "./network.ts";
import { type ByteProtocol, TcpState } from "./tcp.ts";
import type { Gate } from "./traffic/gate.ts";

/** The connections over a narrow link take turns. Each turn lasts for so many seconds, or for one packet. */
const TURN = 0.005;
/** No more than observers of progress allow for a lost segment. */
const USUAL_RETRANSMISSION: Nanos = 1.5 * SHORTEST_RETRANSMISSION;
const SYN = Symbol("syn");
const OPEN = Symbol("open");
const FIN = Symbol("fin");
/** In place of FIN, from a process that aborts the connection or leaves bytes unread. */
const ABORT = Symbol("abort");

/** Connects two hosts. The two ends are independent from then on. */
export function openStream<M>(
  network: SimulatedNetwork,
  from: Endpoint,
  to: Endpoint,
  port: string,
  protocol: Protocol<M>,
  actor: Actor,
  handlers: ConnectionHandlers<M>,
): Connection<M> {
  const dialler = new End(network, from, to, port, protocol as Protocol<unknown>);
  const acceptor = new End(network, to, from, port, protocol as Protocol<unknown>);
  dialler.join(acceptor);
  acceptor.join(dialler);
  network.traffic.dialled(from.name, to.name);
  dialler.dial(actor, handlers as ConnectionHandlers<unknown>);
  return dialler as Connection<unknown> as Connection<M>;
}

/**
 * fresh: not in use yet. opening: SYN sent. open. closed: no handler is called any more. An acceptor goes from fresh to
 * open.
 */
type EndState = "fresh" | "opening" | "open" | "closed";

/** Stands between a program and the wire, where the two speak different forms of a protocol. */
export interface Translator {
  arrived(bytes: Buffer): void;
  written(bytes: Buffer): void;
  /** Removes and returns what the program is to read, and what is to be sent. Either call above may add to both. */
  takeInput(): Buffer;
  takeOutput(): Buffer;
}

export class End implements Connection<unknown> {
  readonly peer: string;
  readonly endpoint: Endpoint;
  readonly port: string;
  /** Only if the connection carries bytes. */
  readonly tcp: TcpState | undefined;
  /** Set by the peer. If this end's socket `translates`, it does so once more than `from` bytes have arrived. */
  translation: { readonly by: Translator; readonly from: number } | undefined;
  /** Lets a socket drop its references to a process that has ended. */
  onProcessEnd: (() => void) | undefined;
  #protocol: Protocol<unknown>;
  readonly #network: SimulatedNetwork;
  readonly #out: Pipe;
  #other: End | undefined;
  #actor: Actor | undefined;
  /** Dropped after their last call. The peer may keep a closed connection, and would keep a dead process with it. */
  #handlers: ConnectionHandlers<unknown> | undefined;
  #state: EndState = "fresh";
  #dialledAt: Nanos | undefined;
  #vanished = false;
  /** It has received something since it last sent: what it sends next is a request or a reply. */
  #hasTurn = true;
  /** Whether the owner has closed it and gets no more callbacks, not even those that a pause has held back. */
  #forsaken = false;
  /** The timeout of a dial, or of a peer that is unreachable. */
  #patience: EventHandle = NO_EVENT;

  constructor(
    network: SimulatedNetwork,
    endpoint: Endpoint,
    peer: Endpoint,
    port: string,
    protocol: Protocol<unknown>,
  ) {
    this.#network = network;
    this.endpoint = endpoint;
    this.peer = peer.name;
    this.port = port;
    this.#protocol = protocol;
    this.#out = new Pipe(network, network.link(endpoint, peer), this);
    this.tcp =
      "size" in protocol ? new TcpState(network, this, protocol as ByteProtocol<unknown>) : undefined;
  }

  join(other: End): void {
    this.#other = other;
  }

  get network(): SimulatedNetwork {
    return this.#network;
  }

  get other(): End {
    return this.#other as End;
  }

  /** Of the two ends, the one that had dialled. */
  get dialler(): End {
    return this.#dialledAt === undefined ? this.other : this;
  }

  get open(): boolean {
    return this.#state === "open";
  }

  /** How this end puts messages into bytes. */
  get protocol(): Protocol<unknown> {
    return this.#protocol;
  }

  get closed(): boolean {
    return this.#state === "closed";
  }

  /** Whether it closed without FIN or reset, so that the other end has to find out by itself. */
  get vanished(): boolean {
    return this.#vanished;
  }

  get inUse(): boolean {
    return this.#state === "opening" || this.#state === "open";
  }

  get paused(): boolean {
    return this.#actor?.paused === true;
  }

  get out(): Pipe {
    return this.#out;
  }

  get buffered(): number {
    return this.#state === "closed" ? 0 : this.#out.buffered(this.#network.options.window);
  }

  send(message: unknown): void {
    if (this.#state === "closed" || this.#actor?.alive !== true) return;
    const isTurn = this.#hasTurn && this.tcp?.size(message) !== 0;
    this.#hasTurn = false;
    this.#out.push(this.#network.options.codec ? this.#protocol.encode(message) : message, isTurn);
    this.tcp?.sent();
  }

  /** With `aborts`, it sends a reset instead of FIN. */
  close(aborts = false): void {
    if (this.#actor?.alive !== true) return;
    this.#forsaken = true;
    this.#handlers = undefined;
    if (this.#state !== "closed") this.#end(aborts ? "abort" : "all");
  }

  dial(actor: Actor, handlers: ConnectionHandlers<unknown>): void {
    this.#actor = actor;
    this.#handlers = handlers;
    this.#dialledAt = this.#network.world.now;
    this.#state = "opening";
    this.endpoint.ends.add(this);
    this.#out.push(SYN);
    this.awaitHandshake();
  }

  /** Sets the timeout of a dial that is in progress, or sets it anew. */
  awaitHandshake(): void {
    if (this.#state !== "opening") return;
    const { world, options } = this.#network;
    const time = (this.#dialledAt as Nanos) + (this.tcp?.connectTimeout ?? options.connectTimeout);
    world.cancel(this.#patience);
    this.#patience = world.at(Math.max(world.now, time), this.endpoint.lane, {
      kind: "connect-timeout",
      fire: () => this.break("connect timeout"),
    });
  }

  /** The SYN has arrived. The kernel responds at once; the process accepts when it runs. */
  accept({ actor, protocol, accept }: Listener): void {
    this.#actor = actor;
    this.#protocol = protocol;
    this.#state = "open";
    this.endpoint.ends.add(this);
    this.#out.push(OPEN);
    this.tcp?.opened();
    this.review();
    actor.run(() => {
      this.#handlers = accept(this);
    });
  }

  /** The peer's OPEN has arrived. */
  opened(): void {
    if (this.#state !== "opening") return;
    this.#state = "open";
    this.#network.world.cancel(this.#patience);
    this.#patience = NO_EVENT;
    this.#out.start();
    this.tcp?.opened();
    this.review();
    this.#actor?.run(() => {
      if (this.#state === "open") this.#handlers?.opened?.();
    });
  }

  /** A message has arrived. */
  receive(message: unknown): void {
    const actor = this.#actor as Actor;
    this.#hasTurn = true;
    this.tcp?.received(message);
    if (!this.#network.options.codec) {
      if (this.#handlers !== undefined) actor.deliver(this.#handlers, message);
      return;
    }
    actor.run(() => this.#handlers?.message(this.#protocol.decode(message as Uint8Array)));
  }

  /** Ends this end with notice to its owner and none to the peer. */
  break(reason: string): void {
    if (!this.inUse) return;
    this.#leave();
    this.vanish();
    this.#out.keep(0);
    this.#actor?.run(() => {
      if (!this.#forsaken) this.#handlers?.closed(reason);
      this.#handlers = undefined;
    });
  }

  /** Called when the process is gone. The kernel sends the buffered data, and then FIN. */
  processEnded(): void {
    this.#forgetProcess();
    if (this.#state === "closed") return;
    // A writer of bytes has written no more than the kernel buffers.
    this.#end(this.tcp === undefined ? "window" : "all");
    this.other.out.resume();
  }

  /** The whole host is gone: what is on the wire arrives, nothing more. */
  powerOff(): void {
    this.#forgetProcess();
    if (this.#state === "closed") return;
    this.#leave();
    this.vanish();
    this.#out.keep(this.#network.options.window);
    this.other.out.resume();
  }

  /** Checks whether the peer is reachable. If not, the timeout starts to run; if so, it is cancelled. */
  review(): void {
    if (this.#state !== "open") return;
    const other = this.other;
    const lost = this.#out.link.cut || other.out.link.cut || other.vanished || this.#out.nat !== undefined;
    const world = this.#network.world;
    if (this.tcp !== undefined) this.tcp.review(lost);
    else if (!lost) {
      world.cancel(this.#patience);
      this.#patience = NO_EVENT;
    } else if (this.#patience === NO_EVENT) {
      const patience = this.#network.patience(this.endpoint);
      this.#patience = world.at(world.now + patience, this.endpoint.lane, {
        kind: "keepalive-timeout",
        fire: () => this.giveUp(),
      });
    }
  }

  /** Called when the peer has not responded for too long. */
  giveUp(): void {
    this.#network.options.reached("connection-gave-up");
    this.break("timeout");
  }

  /** Closes after the data that the kernel already holds, after all data, or by a reset. A dial in progress is dropped. */
  #end(how: "window" | "all" | "abort"): void {
    const wasOpen = this.#state === "open";
    const hasUnread = this.tcp !== undefined && (this.tcp.unread > 0 || this.other.out.awaitsReader);
    const resets = how === "abort" || hasUnread;
    this.#leave();
    if (wasOpen && how === "window") this.#out.keep(this.#network.options.window);
    // A reset is sent once, so a cut loses it.
    if (wasOpen && !(resets && this.#out.link.cut)) this.#out.push(resets ? ABORT : FIN);
    else {
      this.vanish();
      this.#out.keep(0);
    }
  }

  /** Closes without sending FIN or a reset. */
  vanish(): void {
    this.#vanished = true;
    this.other.review();
  }

  #forgetProcess(): void {
    this.onProcessEnd?.();
    this.#actor = undefined;
    this.#handlers = undefined;
  }

  #leave(): void {
    this.#state = "closed";
    this.#network.world.cancel(this.#patience);
    this.#patience = NO_EVENT;
    this.tcp?.stop();
    this.endpoint.ends.delete(this);
  }
}

interface Segment {
  /** SYN, OPEN, FIN, ABORT, or a message (bytes if the codec is on). */
  message: unknown;
  sentAt: Nanos;
  /** Infinity before the handshake is done. Need not grow along the queue: a segment waits for those before it. */
  arrivesAt: Nanos;
  /** "turn": a request or a reply. "lost": one in whose place a fault resets the connection. */
  mark: "turn" | "lost" | undefined;
  /** The bytes that have yet to pass a narrow link; undefined until the segment has met such a link. */
  unsent: number | undefined;
  next: Segment | undefined;
}

/** One direction of a connection: a linked queue of segments. */
export class Pipe {
  readonly kind = "segment";
  readonly link: Link<Pipe>;
  readonly source: End;
  /** Only if the bytes are decoded. */
  gate: Gate | undefined;
  /** What a NAT on the way does with each segment, if it has forgotten the connection. */
  nat: "drops" | "resets" | undefined;
  readonly #network: SimulatedNetwork;
  #head: Segment | undefined;
  #tail: Segment | undefined;
  /** A delivered segment, kept for reuse. Usually no more than one is in flight. */
  #spare: Segment | undefined;
  #length = 0;
  /** Arrival of the head. None while the link is blocked, the receiver paused, or the handshake not done. */
  #event: EventHandle = NO_EVENT;
  /** Whether this is among the pipes of the link, which it is until its source is closed and nothing is left. */
  #registered = false;
  /** Only once the link has been lossy. */
  #retransmissions: Retransmissions<Segment> | undefined;

  constructor(network: SimulatedNetwork, link: Link<Pipe>, source: End) {
    this.#network = network;
    this.link = link;
    this.source = source;
  }

  get length(): number {
    return this.#length;
  }

  /** Its head has arrived, and the receiver is paused. */
  get awaitsReader(): boolean {
    const hasArrived = this.#head !== undefined && this.#head.arrivesAt <= this.#network.world.now;
    return hasArrived && this.#event === NO_EVENT && !this.link.blocked;
  }

  /** Messages that have not left the host: all while nothing can leave, else those beyond the window. */
  buffered(window: number): number {
    if (this.link.blocked || !this.source.open) return this.#length;
    return Math.max(0, this.#length - window);
  }

  /** The messages in the queue, oldest first. */
  *queued(): Generator<Pick<Segment, "message" | "sentAt">> {
    for (let segment = this.#head; segment !== undefined; segment = segment.next)
      if (typeof segment.message !== "symbol") yield segment;
  }

  push(message: unknown, isTurn = false): void {
    if (!this.#registered) {
      this.#registered = true;
      this.link.pipes.add(this);
    }
    const now = this.#network.world.now;
    const segment = this.#segment(message, now, isTurn ? "turn" : undefined);
    if (typeof message === "symbol" || this.source.open) this.#depart(segment, now);
    if (this.#tail === undefined) this.#head = segment;
    else this.#tail.next = segment;
    this.#tail = segment;
    this.#length++;
    if (this.link.blocked) this.link.countHeld(1);
    else if (this.#length === 1) this.resume();
  }

  /** Sends what has waited for the handshake. */
  start(): void {
    const now = this.#network.world.now;
    for (let segment = this.#head; segment !== undefined; segment = segment.next)
      if (segment.arrivesAt === Infinity) this.#depart(segment, now);
    this.resume();
  }

  #depart(segment: Segment, now: Nanos): void {
    const { link, source } = this;
    segment.arrivesAt = link.segmentArrival(now);
    if (link.loss > 0) this.#riskLoss(segment, now);
    if (segment.mark !== "turn" || !link.faulty) return;
    const delay = aimAt(link.faults, source.dialler === source ? "request" : "reply");
    if (delay === "lost") segment.mark = "lost";
    else segment.arrivesAt += delay;
  }

  /** A stream is reliable, so a segment that is lost is late. */
  #riskLoss(segment: Segment, now: Nanos): void {
    const { link } = this;
    const back = this.source.other.out.link;
    const { world, options } = this.#network;
    this.#retransmissions ??= link.retransmissions((lost, by) => this.#hasten(lost, by));
    const { message } = segment;
    const bytes = typeof message === "symbol" ? 0 : this.#network.sizeOf(this.source.protocol, message);
    const wait = this.#retransmissions.send(segment, bytes, now, () => link.losesSegment(), {
      loss: link.loss,
      lossBack: back.loss,
      roundTrip: link.usualLatency + back.usualLatency,
      isHandshake: message === SYN || message === OPEN,
    });
    segment.arrivesAt += wait;
    this.#network.wasBeyondWindow ||= this.#retransmissions.isBeyondWindow;
    // A later segment may still cut the wait short, so the wait counts as unusual only once it has lasted.
    if (wait <= USUAL_RETRANSMISSION || link.faulty) return;
    const { sentAt } = segment;
    const fire = (): void => {
      if (segment.sentAt === sentAt && segment.arrivesAt > world.now)
        options.late?.(segment.arrivesAt - world.now);
    };
    world.at(now + USUAL_RETRANSMISSION, link.lane, { kind: "retransmission", fire });
  }

  #hasten(segment: Segment, by: Nanos): void {
    segment.arrivesAt -= by;
    if (segment !== this.#head || this.#event === NO_EVENT) return;
    this.#stop();
    this.resume();
  }

  /** Goes on, unless it is going. To be called when the receiver was paused and reads again, or has ended. */
  resume(): void {
    const head = this.#head;
    if (head === undefined || head.arrivesAt === Infinity || this.link.blocked || this.#event !== NO_EVENT)
      return;
    this.#event = this.#network.world.at(head.arrivesAt, this.link.lane, this);
  }

  /**
   * Goes on after a fault has healed: what is in flight arrives as soon as it does without faults, whatever delay the
   * fault gave it. `waited`: the link was blocked. `retransmit`: segments may be lost, and are sent again.
   * TCP would first sit out its last timeout (RFC 6298, 5.5), up to as long as the fault lasted.
   */
  heal(waited: boolean, retransmit: boolean): void {
    this.#retransmissions?.forget();
    const head = this.#head;
    if (head === undefined || head.arrivesAt === Infinity) return;
    const latest =
      this.#network.world.now + this.link.latency() + (retransmit ? this.link.retransmission() : 0);
    if (waited) head.arrivesAt = latest;
    for (let segment: Segment | undefined = head; segment !== undefined; segment = segment.next)
      if (segment.arrivesAt > latest && segment.arrivesAt !== Infinity) segment.arrivesAt = latest;
    this.#stop();
    this.resume();
  }

  /** Forgets all but the first `count` segments. */
  keep(count: number): void {
    const rest: Segment[] = [];
    let last: Segment | undefined;
    let position = 0;
    for (let segment = this.#head; segment !== undefined; segment = segment.next) {
      if (position++ < count) last = segment;
      else rest.push(segment);
    }
    if (last === undefined) {
      this.#head = undefined;
      this.#stop();
    } else last.next = undefined;
    this.#tail = last;
    this.#length -= rest.length;
    this.#retire();
    for (const { message, sentAt } of rest) this.#tap(message, sentAt, false);
  }

  /** Drops what has not left the host when it loses power, including FIN. */
  loseUnsent(): void {
    if (!this.link.blocked && this.link.bandwidth === Infinity) return;
    this.source.vanish();
    this.keep(0);
  }

  fire(): void {
    this.#event = NO_EVENT;
    const segment = this.#head;
    if (segment === undefined || this.link.blocked) return;
    const target = this.source.other;
    const { endpoint } = target;
    const { message, sentAt } = segment;
    const nat = this.gate?.hasBuffered ? undefined : this.nat;
    if (nat === "drops") return;
    if (!endpoint.powered) this.#intoTheVoid(segment);
    else if (message === SYN) {
      this.#shift(segment);
      const listener = endpoint.listeners.get(target.port);
      if (!refuses(this.link.faults) && listener?.actor.alive === true) target.accept(listener);
      else this.#network.sendReset(this.source, "refused");
    } else if (!target.inUse || nat === "resets") {
      this.keep(0);
      if (message !== FIN && message !== ABORT) this.#network.sendReset(this.source, "reset by peer");
    } else if (message === FIN || message === ABORT) {
      this.#shift(segment);
      target.break(message === FIN ? "closed by peer" : "reset by peer");
    } else if (message === OPEN) {
      this.#shift(segment);
      target.opened();
    } else if (segment.mark === "lost") {
      this.#network.options.reached("connection-reset");
      this.#break("reset");
    } else if (this.link.bandwidth !== Infinity && segment.unsent !== 0) {
      this.#takeTurn(segment);
    } else if (target.paused) {
      // A process that does not run does not read: the window closes behind what has arrived.
      return;
    } else if (this.link.corrupts()) {
      this.#break("corrupted");
    } else if (this.gate !== undefined && target.tcp?.size(message)) {
      if (!this.#passGate(this.gate, segment)) return;
    } else {
      this.#shift(segment);
      this.#tap(message, sentAt, true);
      target.receive(message);
    }
    this.resume();
  }

  /** Sends one turn's bytes over a narrow link. A message arrives with its last byte, and a byte stream piece by piece. */
  #takeTurn(head: Segment): void {
    const { link, source } = this;
    const { now } = this.#network.world;
    const most = SEGMENT_SIZE * Math.ceil((link.bandwidth * TURN) / SEGMENT_SIZE);
    let room = most;
    for (let segment: Segment | undefined = head; segment !== undefined && room > 0; segment = segment.next) {
      if (typeof segment.message === "symbol" || segment.arrivesAt > now) break;
      segment.unsent ??= this.#network.sizeOf(source.protocol, segment.message);
      if (source.tcp !== undefined && segment.unsent > room) this.#split(segment, room);
      const sent = Math.min(room, segment.unsent);
      segment.unsent -= sent;
      room -= sent;
    }
    head.arrivesAt = link.transmit(now, most - room);
  }

  /** Leaves so many bytes in the segment, and queues the rest behind it. */
  #split(segment: Segment, bytes: number): void {
    const message = segment.message as { data: Buffer };
    const rest: Segment = { ...segment, mark: undefined, unsent: undefined };
    segment.message = { data: message.data.subarray(0, bytes) };
    message.data = message.data.subarray(bytes);
    segment.unsent = bytes;
    segment.next = rest;
    if (this.#tail === segment) this.#tail = rest;
    this.#length++;
  }

  /** Delivers the bytes of the head up to the gate's next mark. Returns false if they are held there. */
  #passGate(gate: Gate, segment: Segment): boolean {
    const { source } = this;
    const { sentAt } = segment;
    const message = segment.message as { data: Buffer };
    const { data } = message;
    const step = gate.pass(data.length);
    if (step === "split") segment.arrivesAt = this.#network.world.now + MILLISECOND;
    else if (step === "lose") this.#break("reset");
    else if (step === "cut") this.#break("closed by peer");
    else if (step !== "hold") {
      const sent = data.subarray(0, step.count);
      const { instead: arrived = sent } = step;
      const isLast = sent.length === data.length;
      message.data = isLast ? arrived : data.subarray(sent.length);
      if (isLast) this.#shift(segment);
      // The record shows the conversation as the caller saw it.
      const recorded = source.dialler === source ? sent : arrived;
      if (recorded.length > 0) this.#tap({ data: recorded }, sentAt, true);
      if (arrived !== sent) source.other.tcp?.skipped(sent.length - arrived.length);
      if (arrived.length > 0) source.other.receive(isLast ? message : { data: arrived });
    }
    return step !== "hold";
  }

  /** The head does not arrive, and both ends see a reset. */
  #break(reason: string): void {
    this.keep(0);
    this.#network.sendReset(this.source, reason);
    this.source.other.break(reason);
  }

  /** The receiver has no power. A SYN, or bytes, are retransmitted until their sender times out. */
  #intoTheVoid(segment: Segment): void {
    const { world, options } = this.#network;
    const { now } = world;
    const { tcp, open } = this.source;
    if (segment.message === SYN) segment.arrivesAt = now + this.link.retransmission();
    else if (open && (tcp !== undefined || options.resendsMessages))
      segment.arrivesAt = now + LONGEST_RETRANSMISSION;
    else this.keep(0);
  }

  #segment(message: unknown, sentAt: Nanos, mark: Segment["mark"]): Segment {
    const segment = this.#spare;
    if (segment === undefined)
      return { message, sentAt, arrivesAt: Infinity, mark, unsent: undefined, next: undefined };
    this.#spare = undefined;
    segment.message = message;
    segment.sentAt = sentAt;
    segment.arrivesAt = Infinity;
    segment.mark = mark;
    segment.unsent = undefined;
    return segment;
  }

  #shift(segment: Segment): void {
    this.#head = segment.next;
    if (segment.next === undefined) this.#tail = undefined;
    segment.message = undefined;
    segment.next = undefined;
    this.#spare = segment;
    this.#length--;
    this.#retire();
  }

  #stop(): void {
    this.#network.world.cancel(this.#event);
    this.#event = NO_EVENT;
  }

  #retire(): void {
    if (!this.#registered || this.#length > 0 || !this.source.closed) return;
    this.#registered = false;
    this.link.pipes.delete(this);
  }

  #tap(message: unknown, sentAt: Nanos, arrived: boolean): void {
    if (arrived) this.#network.options.delivered?.(this.link, message);
    if (this.#network.tapped && typeof message !== "symbol")
      this.#network.tap(this.link, this.source.protocol, message, sentAt, arrived, this.source);
  }
}
