/**
 * How long Linux's TCP takes to make up for lost packets, in one direction of a connection.
 *
 * A packet that is lost on a quiet connection waits for the retransmission timeout, which doubles while the packet is lost
 * again (RFC 6298). On a busy connection, the acknowledgement of a later packet shows the loss after one round trip, or that
 * of a tail loss probe after three (RFC 8985). Each message counts as one packet.
 */
import type { Nanos } from "../core/history/op.ts";
import type { Random } from "../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../core/runtime/runtime.ts";
import type { ActiveFault } from "./link-faults.ts";

/** What the first retransmission timeout adds to the round trip. */
export const SHORTEST_RETRANSMISSION: Nanos = 200 * MILLISECOND;
/** The longest time between two retransmissions, as the real backends set it. */
export const LONGEST_RETRANSMISSION: Nanos = SECOND;
/** Loss keeps the congestion window small, so a sender stops after so many packets, beyond those of one round trip. */
const WINDOW = 2;
/** Ends the draws under a loss of 100 %. It is the default of `tcp_retries2`. */
const MOST_LOSSES = 15;

/** The way of a packet and of its acknowledgement. */
export interface Path {
  /** The probabilities that a packet is lost, and that an acknowledgement is. */
  readonly loss: number;
  readonly lossBack: number;
  readonly roundTrip: Nanos;
  /** Whether the packet belongs to the handshake, before which the round trip is unknown. */
  readonly isHandshake?: boolean;
}

/** The probability that a packet is lost to one of these faults, or to the `usual` loss of its link. */
export function lossUnder(faults: readonly ActiveFault[], usual = 0): number {
  return 1 - faults.reduce((passes, { fault }) => passes * (1 - (fault.loss ?? 0)), 1 - usual);
}

/** The delay that these faults add on average. */
export function delayUnder(faults: readonly ActiveFault[]): Nanos {
  return Math.ceil(faults.reduce((sum, { fault }) => sum + (fault.delay ?? 0) + (fault.jitter ?? 0), 0));
}

interface Hole<P> {
  readonly packet: P;
  readonly firstSentAt: Nanos;
  /** When the packet was last sent, and for how long the sender waits from then on. */
  sentAt: Nanos;
  timeout: Nanos;
  /** How many of its transmissions are lost, from the last one on. */
  losses: number;
  /** How many packets have been sent behind it, after its first round trip. */
  followers: number;
}

export class Retransmissions<P> {
  readonly #random: Random;
  readonly #hasten: (packet: P, by: Nanos) => void;
  /** The lost packets that a later packet may still reveal. */
  #holes: Hole<P>[] = [];

  /** `hasten` is called when a lost packet turns out to arrive sooner than `send` has said. */
  constructor(random: Random, hasten: (packet: P, by: Nanos) => void) {
    this.#random = random;
    this.#hasten = hasten;
  }

  /** Takes each packet as it is first sent. Returns by how much it is late if no other packet follows it. */
  send(packet: P, now: Nanos, isLost: boolean, path: Path): Nanos {
    if (this.#holes.length > 0) this.#reveal(now, isLost, path);
    if (!isLost) return 0;
    let losses = 1;
    while (losses < MOST_LOSSES && this.#random.chance(path.loss)) losses++;
    const hole = { packet, firstSentAt: now, sentAt: now, timeout: firstTimeout(path), losses, followers: 0 };
    this.#holes.push(hole);
    return lastSending(hole) - now;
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
    this.#holes = this.#holes.filter((hole) => {
      const timesOutAt = hole.sentAt + hole.timeout;
      // After a timeout, the sender sends nothing new until the lost packet is acknowledged.
      if (now + roundTrip >= timesOutAt) return false;
      if (now < hole.sentAt) return true;
      if (isHeard && heardAt < timesOutAt) {
        const before = lastSending(hole);
        hole.sentAt = heardAt;
        hole.losses--;
        this.#hasten(hole.packet, before - lastSending(hole));
      }
      return hole.losses > 0 && (now < hole.firstSentAt + roundTrip || ++hole.followers < WINDOW);
    });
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
