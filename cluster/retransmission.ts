/**
 * How long Linux's TCP takes to make up for lost packets, in one direction of a connection.
 *
 * A packet that is lost on a quiet connection waits for the retransmission timeout, which doubles while the packet is lost
 * again (RFC 6298). On a busy connection, the acknowledgement of a later packet shows the loss after one round trip, or that
 * of a tail loss probe after three (RFC 8985). A message arrives with the last of its packets.
 */
import type { Nanos } from "../core/history/op.ts";
import type { Random } from "../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../core/runtime/runtime.ts";
import { altered, type Omission } from "../core/scope.ts";
import type { ActiveFault } from "./link-faults.ts";

/** The most bytes of a stream that one packet carries over Ethernet. */
export const SEGMENT_SIZE = 1_460;
/** What the first retransmission timeout adds to the round trip. */
export const SHORTEST_RETRANSMISSION: Nanos = 200 * MILLISECOND;
/** The longest time between two retransmissions, as the real backends set it. */
export const LONGEST_RETRANSMISSION: Nanos = SECOND;
/** Loss keeps the congestion window small, so a sender stops after so many packets, beyond those of one round trip. */
const WINDOW = 2;
/** Ends the draws under a loss of 100 %. It is the default of `tcp_retries2`. */
const MOST_LOSSES = 15;

/** A larger message counts as so many packets, which bounds the draws. */
const MOST_PACKETS = 1_024;

/** Nothing here holds a sender back, so a run names a connection that Linux would have slowed down. */
export const NO_CONGESTION_CONTROL: Omission = altered(
  "the congestion control of TCP",
  "A connection that lost packets sent more data at once than Linux would allow, so real connections may be much slower.",
);

/** The way of a packet and of its acknowledgement. */
export interface Path {
  /** The probabilities that a packet is lost, and that an acknowledgement is. */
  readonly loss: number;
  readonly lossBack: number;
  readonly roundTrip: Nanos;
  /** Whether the packet belongs to the handshake, before which the round trip is unknown. */
  readonly isHandshake?: boolean;
}

export function packetsOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / SEGMENT_SIZE));
}

/** The probability that a packet is lost to one of these faults, or to the `usual` loss of its link. */
export function lossUnder(faults: readonly ActiveFault[], usual = 0): number {
  return 1 - faults.reduce((passes, { fault }) => passes * (1 - (fault.loss ?? 0)), 1 - usual);
}

/** The delay that these faults add on average. */
export function delayUnder(faults: readonly ActiveFault[]): Nanos {
  return Math.ceil(faults.reduce((sum, { fault }) => sum + (fault.delay ?? 0) + (fault.jitter ?? 0), 0));
}

/** A message, and those of its packets that were lost. */
interface Late<M> {
  readonly message: M;
  readonly holes: Hole<M>[];
  /** When the last of them is sent for the last time. It is undefined while the message is first being sent. */
  until: Nanos | undefined;
}

interface Hole<M> {
  readonly of: Late<M>;
  readonly firstSentAt: Nanos;
  /** When the packet was last sent, and for how long the sender waits from then on. */
  sentAt: Nanos;
  timeout: Nanos;
  /** How many of its transmissions are lost, from the last one on. */
  losses: number;
  /** How many packets have been sent behind it, after its first round trip. */
  followers: number;
}

export class Retransmissions<M> {
  readonly #random: Random;
  readonly #hasten: (message: M, by: Nanos) => void;
  /** The lost packets that a later packet may still reveal. */
  #holes: Hole<M>[] = [];
  #hasLost = false;
  /** When the current round trip ends, and the bytes that were sent in it. */
  #flightEnds: Nanos = 0;
  #flightBytes = 0;
  /** Whether the last message went beyond the congestion window that the losses would have left. */
  isBeyondWindow = false;

  /** `hasten` is called when a message turns out to arrive sooner than `send` has said. */
  constructor(random: Random, hasten: (message: M, by: Nanos) => void) {
    this.#random = random;
    this.#hasten = hasten;
  }

  /**
   * Takes each message as it is first sent. `loses` draws whether one of its packets is lost. Returns by how much the
   * message is late if no other follows it.
   */
  send(message: M, bytes: number, now: Nanos, loses: () => boolean, path: Path): Nanos {
    const late: Late<M> = { message, holes: [], until: undefined };
    for (let left = Math.min(packetsOf(bytes), MOST_PACKETS); left > 0; left--) {
      const isLost = loses();
      if (this.#holes.length > 0) this.#reveal(now, isLost, path);
      if (!isLost) continue;
      let losses = 1;
      while (losses < MOST_LOSSES && this.#random.chance(path.loss)) losses++;
      const hole = {
        of: late,
        firstSentAt: now,
        sentAt: now,
        timeout: firstTimeout(path),
        losses,
        followers: 0,
      };
      this.#holes.push(hole);
      late.holes.push(hole);
    }
    this.#hasLost ||= late.holes.length > 0;
    this.#noteFlight(bytes, now, path);
    late.until = Math.max(now, ...late.holes.map(lastSending));
    return late.until - now;
  }

  #noteFlight(bytes: number, now: Nanos, { loss, roundTrip }: Path): void {
    if (now >= this.#flightEnds) [this.#flightEnds, this.#flightBytes] = [now + roundTrip, 0];
    this.#flightBytes += bytes;
    // The mean window under random loss, by Mathis and others (1997).
    const packets = Math.max(WINDOW, Math.sqrt(1.5 / loss));
    this.isBeyondWindow = this.#hasLost && this.#flightBytes > packets * SEGMENT_SIZE;
  }

  /** Leaves the packets that are on their way as they are. */
  forget(): void {
    this.#holes = [];
  }

  /** A packet follows the lost ones. If the sender hears of it or of a probe, it sends those again at once. */
  #reveal(now: Nanos, isLost: boolean, path: Path): void {
    const { loss, lossBack, roundTrip } = path;
    const random = this.#random;
    const isAcknowledged = !isLost && !random.chance(lossBack);
    const isHeard = isAcknowledged || random.chance((1 - loss) * (1 - lossBack));
    const heardAt = now + (isAcknowledged ? 1 : 3) * roundTrip;
    const revealed = new Set<Late<M>>();
    this.#holes = this.#holes.filter((hole) => {
      const timesOutAt = hole.sentAt + hole.timeout;
      // After a timeout, the sender sends nothing new until the lost packet is acknowledged.
      if (now + roundTrip >= timesOutAt) return false;
      if (now < hole.sentAt) return true;
      if (isHeard && heardAt < timesOutAt) {
        hole.sentAt = heardAt;
        hole.losses--;
        revealed.add(hole.of);
      }
      return hole.losses > 0 && (now < hole.firstSentAt + roundTrip || ++hole.followers < WINDOW);
    });
    for (const late of revealed) {
      const before = late.until;
      if (before === undefined) continue;
      late.until = Math.max(...late.holes.map(lastSending));
      this.#hasten(late.message, before - late.until);
    }
  }
}

function firstTimeout({ roundTrip, isHandshake }: Path): Nanos {
  return isHandshake ? SECOND : roundTrip + SHORTEST_RETRANSMISSION;
}

/** When the transmission that arrives is sent, if only timeouts cause the remaining ones. */
function lastSending({ sentAt, timeout, losses }: Hole<unknown>): Nanos {
  let time = sentAt;
  for (let i = 0; i < losses; i++)
    time += Math.max(timeout, Math.min(timeout * (1 << i), LONGEST_RETRANSMISSION));
  return time;
}
