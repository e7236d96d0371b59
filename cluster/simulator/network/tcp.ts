/**
 * What Linux adds to a connection that carries bytes: its timers, with their default settings (tcp(7)), and the count of
 * what each end has read. Connections that carry messages have one timeout instead, `breakAfter`.
 */
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND, type Protocol, SECOND } from "../../../core/runtime/runtime.ts";
import { SHORTEST_RETRANSMISSION } from "../../retransmission.ts";
import { type EventHandle, NO_EVENT } from "../world/agenda.ts";
import type { SimulatedNetwork } from "./network.ts";
import type { End } from "./stream.ts";

/** A protocol whose messages are pieces of a byte stream. The dialler's protocol decides for both ends. */
export interface ByteProtocol<M> extends Protocol<M> {
  /** 0 for a message that only signals, such as the end of one direction. */
  size(message: M): number;
}

/** The default of `tcp_syn_retries`. The waits double from a second, and after so many they stay at `LONGEST_WAIT`. */
const SYN_RETRIES = 6;
const LONGEST_WAIT: Nanos = 120 * SECOND;
/** How many bytes a receiver takes while its process does not read, before its buffer has grown. */
export const RECEIVE_BUFFER = 125_000;
/** Fifteen retransmissions (`tcp_retries2`). */
const RETRANSMISSION_TIMEOUT: Nanos = 924_600 * MILLISECOND;

export interface KeepAlive {
  /** Silence before the first probe. */
  readonly idle: Nanos;
  readonly interval: Nanos;
  /** Unanswered probes after which the connection times out. */
  readonly count: number;
}

export const DEFAULT_KEEP_ALIVE: KeepAlive = { idle: 7_200 * SECOND, interval: 75 * SECOND, count: 9 };

/** A socket's options. Each is absent at first. */
export interface TcpOptions {
  readonly keepAlive?: KeepAlive | undefined;
  /** TCP_USER_TIMEOUT. */
  readonly userTimeout?: Nanos | undefined;
  /** TCP_SYNCNT. */
  readonly synRetries?: number | undefined;
}

/** One end. Without a user timeout, timers exist only while the peer cannot answer, so a healthy connection costs no events. */
export class TcpState {
  readonly size: (message: unknown) => number;
  /** Called when the peer's process has read more of what this end sent. */
  onDelivered: (() => void) | undefined;
  readonly #end: End;
  readonly #network: SimulatedNetwork;
  #received = 0;
  #unread = 0;
  #heardAt: Nanos = 0;
  #options: TcpOptions = {};
  #written = 0;
  #acknowledged = 0;
  /** Since when the peer has acknowledged nothing of what is outstanding. */
  #stalledSince: Nanos = 0;
  #stallTimer: EventHandle = NO_EVENT;
  /** "unacknowledged": the peer cannot answer, and has been sent something. */
  #peer: "answers" | "silent" | "unacknowledged" = "answers";
  #timer: EventHandle = NO_EVENT;

  constructor(network: SimulatedNetwork, end: End, { size }: ByteProtocol<unknown>) {
    this.#network = network;
    this.#end = end;
    this.size = size;
  }

  /** Bytes from this end that the peer's process has not read. */
  get undelivered(): number {
    const peer = this.#end.other.tcp as TcpState;
    return this.#written - (peer.#received - peer.#unread);
  }

  /** Bytes from this end that the peer's kernel has not acknowledged: they are on their way, or its window is closed. */
  get unacknowledged(): number {
    this.#acknowledge();
    return Math.max(0, this.#written - this.#acknowledged);
  }

  /** Bytes that the owner has been given and leaves in the kernel's buffer. With any, closing resets the connection. */
  get unread(): number {
    return this.#unread;
  }

  set unread(bytes: number) {
    const hasRead = bytes < this.#unread;
    this.#unread = bytes;
    if (hasRead) this.#notifyPeer();
  }

  /** The time between the probes of an idle connection whose peer answers. */
  get probePeriod(): Nanos {
    return this.#options.keepAlive?.idle ?? Infinity;
  }

  get connectTimeout(): Nanos {
    const { synRetries = SYN_RETRIES, userTimeout = Infinity } = this.#options;
    const doubling = Math.min(synRetries, SYN_RETRIES);
    return Math.min(userTimeout, ((2 << doubling) - 1) * SECOND + (synRetries - doubling) * LONGEST_WAIT);
  }

  /** So many more of the peer's bytes have left its buffer than have arrived here. */
  skipped(bytes: number): void {
    this.#received += bytes;
    this.#notifyPeer();
  }

  configure(options: TcpOptions): void {
    const { connectTimeout } = this;
    const hasNewTimeout = options.userTimeout !== this.#options.userTimeout;
    this.#options = options;
    if (this.connectTimeout !== connectTimeout) this.#end.awaitHandshake();
    if (hasNewTimeout) this.#watchStall();
    if (this.#peer === "silent") this.#awaitProbe();
  }

  /** The process has written so many bytes. */
  wrote(bytes: number): void {
    if (this.unacknowledged === 0) this.#stalledSince = this.#network.world.now;
    this.#written += bytes;
    if (this.#stallTimer === NO_EVENT) this.#watchStall();
  }

  /** The handshake is done. */
  opened(): void {
    this.#heardAt = this.#network.world.now;
  }

  received(message: unknown): void {
    this.#heardAt = this.#network.world.now;
    this.#received += this.size(message);
    this.#notifyPeer();
  }

  sent(): void {
    if (this.#peer !== "silent") return;
    this.#peer = "unacknowledged";
    const timeout = Math.max(RETRANSMISSION_TIMEOUT, this.#options.userTimeout ?? 0);
    this.#at(this.#network.world.now + timeout, () => this.#end.giveUp());
  }

  /** `isLost`: the peer is out of reach, or has forgotten the connection. */
  review(isLost: boolean): void {
    if (!isLost) {
      this.#peer = "answers";
      this.stop();
    } else if (this.#peer === "answers") {
      this.#peer = "silent";
      if (this.#end.out.length > 0) this.sent();
      else this.#awaitProbe();
    }
  }

  stop(): void {
    this.#network.world.cancel(this.#timer);
    this.#timer = NO_EVENT;
  }

  #notifyPeer(): void {
    const peer = this.#end.other.tcp as TcpState;
    peer.#acknowledge();
    peer.onDelivered?.();
  }

  /** Takes the peer's acknowledgements, if they can arrive. A kernel also acknowledges for a paused process. */
  #acknowledge(): void {
    const { other, out } = this.#end;
    if (this.#peer !== "answers" || out.link.blocked || other.out.link.blocked) return;
    const arrived = other.paused ? this.#written : (other.tcp as TcpState).#received;
    const taken = Math.min(arrived, this.#written - this.undelivered + RECEIVE_BUFFER);
    if (taken <= this.#acknowledged) return;
    this.#acknowledged = taken;
    this.#stalledSince = this.#heardAt = this.#network.world.now;
  }

  /** Ends the connection if its bytes have waited for the user timeout, whatever holds them up. */
  #watchStall(): void {
    const { world } = this.#network;
    const { userTimeout } = this.#options;
    world.cancel(this.#stallTimer);
    this.#stallTimer = NO_EVENT;
    if (userTimeout === undefined || !this.#end.open || this.unacknowledged === 0) return;
    const since = this.#stalledSince;
    const fire = (): void => {
      const isStalled = this.#end.open && this.unacknowledged > 0 && this.#stalledSince === since;
      this.#stallTimer = NO_EVENT;
      if (isStalled) this.#end.giveUp();
      else this.#watchStall();
    };
    // Linux counts the user timeout from the first retransmission or window probe.
    const time = Math.max(world.now, since + SHORTEST_RETRANSMISSION + userTimeout);
    this.#stallTimer = world.at(time, this.#end.endpoint.lane, { kind: "tcp-timer", fire });
  }

  /** The probes before now were answered, and each began the idle time again. */
  #awaitProbe(): void {
    this.stop();
    const { keepAlive } = this.#options;
    if (keepAlive === undefined || !this.#end.open) return;
    const { now } = this.#network.world;
    this.#at(now + keepAlive.idle - ((now - this.#heardAt) % keepAlive.idle), () =>
      this.#probe(keepAlive, 0),
    );
  }

  #probe(keepAlive: KeepAlive, unanswered: number): void {
    const end = this.#end;
    const { other } = end;
    const { userTimeout } = this.#options;
    // A user timeout takes the place of the count, and runs from the last packet of the peer.
    const isOver =
      userTimeout === undefined
        ? unanswered === keepAlive.count
        : unanswered > 0 && keepAlive.idle + unanswered * keepAlive.interval >= userTimeout;
    if (isOver) end.giveUp();
    else if (other.endpoint.powered && !end.out.link.cut && !other.out.link.cut && end.out.nat !== "drops")
      this.#network.sendReset(end, "reset by peer");
    else this.#at(this.#network.world.now + keepAlive.interval, () => this.#probe(keepAlive, unanswered + 1));
  }

  #at(time: Nanos, fire: () => void): void {
    this.stop();
    this.#timer = this.#network.world.at(time, this.#end.endpoint.lane, { kind: "tcp-timer", fire });
  }
}
