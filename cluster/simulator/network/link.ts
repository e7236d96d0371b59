/**
 * One direction between two hosts: how long a message takes, and what the active faults do to it.
 *
 * Each link draws from streams of its own, one for normal traffic and one for faults, so that the traffic of one link
 * does not shift another's, and a fault does not shift the normal latencies.
 */

import type { Nanos } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { MICROSECOND, MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { Bottleneck } from "../../limits.ts";
import type { ActiveFault, LinkEffect } from "../../link-faults.ts";
import {
  delayUnder,
  lossUnder,
  packetsOf,
  Retransmissions,
  SHORTEST_RETRANSMISSION,
} from "../../retransmission.ts";
import type { EventHandler, Lane } from "../world/agenda.ts";

/** The time a message takes: base of the pair, plus jitter (exponential), plus now and then a tail (exponential). */
export interface LatencyProfile {
  /** Mean of the bases of all pairs; a pair's own base lies between half and one and a half of it. */
  readonly mean: Nanos;
  /** Whether the base of every pair is the mean itself. */
  readonly isUniform?: boolean;
  readonly jitter: Nanos;
  readonly tailProbability: number;
  readonly tail: Nanos;
}

export const LOCAL_AREA: LatencyProfile = {
  mean: 300 * MICROSECOND,
  jitter: 100 * MICROSECOND,
  tailProbability: 0.001,
  tail: 20 * MILLISECOND,
};

/** A steady network imitates a healthy real one. Any other network is harsh, so that runs meet rare orders of messages. */
export function latencyProfile(latencyMs: number, isSteady = false): LatencyProfile {
  const mean = latencyMs * MILLISECOND;
  // Without any jitter, nodes with equal timers could stay in lockstep forever, which real nodes do not.
  return isSteady
    ? { mean, isUniform: true, jitter: mean / 100, tailProbability: 0, tail: 0 }
    : { mean, jitter: mean / 3, tailProbability: 0.001, tail: 20 * mean };
}

export interface NetworkConditions {
  readonly latency: LatencyProfile;
  /** Probability that a datagram is lost, or a segment of a stream sent again. */
  readonly loss: number;
  /** Probability that a datagram arrives twice. */
  readonly duplicate: number;
  /** What the way between two hosts' regions adds to every message. */
  readonly distance?: (from: string, to: string) => Nanos;
  /** Called with what happens to messages. */
  readonly reached?: (site: LinkSite) => void;
  /** Called for each tail of a latency. */
  readonly late?: (delay: Nanos) => void;
}

/** The bytes of the IP and TCP headers of a packet. */
const HEADERS = 40;

export type LinkSite = "segment-sent-again" | "datagram-lost" | "datagram-duplicated";

/** A queue of messages on a link. */
export interface Queue {
  readonly length: number;
  heal(waited: boolean, retransmit: boolean): void;
}

export class Link<Q extends Queue = Queue> {
  readonly from: string;
  readonly to: string;
  readonly lane: Lane;
  /** Nothing gets through: cut or held. */
  blocked = false;
  /** Nothing gets through, and the ends may notice. */
  cut = false;
  /** What the brake adds to the latency while the two ends only repeat themselves. */
  drag: Nanos = 0;
  /** In bytes per second. */
  bandwidth = Infinity;
  /** Directions of connections that go this way, oldest first. */
  readonly pipes = new Set<Q>();
  readonly #conditions: NetworkConditions;
  readonly #random: Random;
  readonly #chaos: Random;
  readonly #base: Nanos;
  #faults: readonly ActiveFault[] = [];
  #held: EventHandler[] = [];
  /** When the next message may leave under a limit of the rate. */
  #nextSlot: Nanos = 0;
  #bottleneck: Bottleneck | undefined;

  constructor(from: string, to: string, lane: Lane, conditions: NetworkConditions, random: Random) {
    this.from = from;
    this.to = to;
    this.lane = lane;
    this.#conditions = conditions;
    this.#random = random;
    this.#chaos = random.fork("chaos");
    const { mean, isUniform } = conditions.latency;
    const local =
      from === to ? MICROSECOND : Math.round(isUniform ? mean : mean / 2 + random.fork("base").next() * mean);
    this.#base = local + (conditions.distance?.(from, to) ?? 0);
  }

  get faulty(): boolean {
    return this.#faults.length > 0;
  }

  get faults(): readonly ActiveFault[] {
    return this.#faults;
  }

  add(fault: ActiveFault): void {
    this.#faults = [...this.#faults, fault];
    this.#update();
  }

  remove(fault: ActiveFault): void {
    this.#faults = this.#faults.filter((other) => other !== fault);
    if (fault.fault.rate !== undefined) this.#nextSlot = 0;
    this.#update();
  }

  #update(): void {
    this.cut = this.#faults.some(({ fault }) => fault.cut === true);
    this.blocked = this.cut || this.#faults.some(({ fault }) => fault.hold === true);
    const bandwidth = Math.min(...this.#faults.map(({ fault }) => fault.bandwidth ?? Infinity));
    if (bandwidth !== this.bandwidth) this.#bottleneck = undefined;
    this.bandwidth = bandwidth;
  }

  /** On a link of limited bandwidth: queues a payload of so many bytes, and returns when it has passed. */
  transmit(now: Nanos, bytes: number): Nanos {
    const packets = packetsOf(bytes);
    this.#countLimited("limited", packets);
    this.#bottleneck ??= new Bottleneck();
    return this.#bottleneck.send(now, bytes + packets * HEADERS, this.bandwidth);
  }

  #countLimited(effect: LinkEffect, times: number): void {
    for (const active of this.#faults) if (active.fault.bandwidth !== undefined) active.count(effect, times);
  }

  /** Counts the messages of streams that have to wait because the link is blocked. */
  countHeld(times: number): void {
    for (const active of this.#faults)
      if (active.fault.cut === true || active.fault.hold === true) active.count("held", times);
  }

  /** The time a message takes without faults. */
  latency(): Nanos {
    const { jitter, tailProbability, tail } = this.#conditions.latency;
    const random = this.#random;
    let latency = this.#base + random.exponential(jitter);
    if (random.chance(tailProbability)) {
      latency += random.exponential(tail);
      this.#conditions.late?.(Math.ceil(latency));
    }
    if (this.drag > 0) this.#conditions.late?.(Math.ceil(latency) + this.drag);
    return Math.ceil(latency) + this.drag;
  }

  /** When a segment of a stream that is sent now arrives, unless it is lost. */
  segmentArrival(now: Nanos): Nanos {
    let arrival = now + this.latency();
    if (this.#faults.length === 0) return arrival;
    for (const active of this.#faults) arrival += this.#faultDelay(active);
    return this.#limited(now, arrival, Infinity) as Nanos;
  }

  /** The probability that a packet is lost, whether to the network's own loss or to a fault. */
  get loss(): number {
    return this.#faults.length === 0 ? this.#conditions.loss : lossUnder(this.#faults, this.#conditions.loss);
  }

  /** The time that a message takes on average. */
  get usualLatency(): Nanos {
    return this.#base + Math.ceil(this.#conditions.latency.jitter) + delayUnder(this.#faults);
  }

  /** Draws whether a segment of a stream is lost when it is first sent. */
  losesSegment(): boolean {
    let isLost = this.#conditions.loss > 0 && this.#chaos.chance(this.#conditions.loss);
    for (const active of this.#faults) {
      const { loss } = active.fault;
      if (loss === undefined || !this.#chaos.chance(loss)) continue;
      isLost = true;
      active.count("delayed");
    }
    if (isLost) this.#conditions.reached?.("segment-sent-again");
    return isLost;
  }

  /** For one direction of a connection over this link. */
  retransmissions<P>(hasten: (packet: P, by: Nanos) => void): Retransmissions<P> {
    return new Retransmissions(this.#chaos, hasten);
  }

  /** The time until the next attempt of a sender whose segments have not got through for a while. */
  retransmission(): Nanos {
    return Math.ceil(SHORTEST_RETRANSMISSION / 2 + this.#random.next() * SHORTEST_RETRANSMISSION);
  }

  /** When the copies of a datagram that is sent now arrive; empty if it is lost. A blocked link is not considered. */
  datagramArrivals(now: Nanos, bytes = 0): Nanos[] {
    const conditions = this.#conditions;
    let arrival = now + this.latency();
    let copies = 1;
    let lost = conditions.loss > 0 && this.#random.chance(conditions.loss);
    if (conditions.duplicate > 0 && this.#random.chance(conditions.duplicate)) copies++;
    for (const active of this.#faults) {
      const { loss, corrupt, duplicate, reorder } = active.fault;
      arrival += this.#faultDelay(active);
      if (loss !== undefined && this.#chaos.chance(loss)) {
        lost = true;
        active.count("dropped");
      }
      if (corrupt !== undefined && this.#chaos.chance(corrupt)) {
        lost = true;
        active.count("corrupted");
      }
      if (duplicate !== undefined && this.#chaos.chance(duplicate)) {
        copies++;
        active.count("duplicated");
      }
      if (reorder !== undefined && this.#chaos.chance(reorder)) {
        arrival += this.#reordering();
        active.count("reordered");
      }
    }
    if (this.#bottleneck?.isFull(now, this.bandwidth)) {
      lost = true;
      this.#countLimited("dropped", 1);
    } else if (this.bandwidth !== Infinity) arrival += this.transmit(now, bytes) - now;
    if (lost) {
      conditions.reached?.("datagram-lost");
      return [];
    }
    if (copies > 1) conditions.reached?.("datagram-duplicated");
    const first = this.#limited(now, arrival, SECOND);
    if (first === undefined) return [];
    const arrivals = [first];
    while (arrivals.length < copies) arrivals.push(first + this.latency());
    return arrivals;
  }

  /** Keeps a datagram until the link is free again. */
  hold(datagram: EventHandler): void {
    this.#held.push(datagram);
    this.countHeld(1);
  }

  get held(): readonly EventHandler[] {
    return this.#held;
  }

  takeHeld(): EventHandler[] {
    const held = this.#held;
    this.#held = [];
    return held;
  }

  /** A datagram met a cut. */
  countCut(): void {
    for (const active of this.#faults) if (active.fault.cut === true) active.count("dropped");
  }

  /** Whether the segment that arrives now has been altered on its way. */
  corrupts(): boolean {
    return this.#faults.length > 0 && this.#faultCorrupts();
  }

  #faultCorrupts(): boolean {
    let corrupted = false;
    for (const active of this.#faults) {
      const { corrupt } = active.fault;
      if (corrupt === undefined || !this.#chaos.chance(corrupt)) continue;
      active.count("corrupted");
      corrupted = true;
    }
    return corrupted;
  }

  #faultDelay(active: ActiveFault): Nanos {
    const { delay = 0, jitter = 0 } = active.fault;
    if (delay === 0 && jitter === 0) return 0;
    active.count("delayed");
    return Math.ceil(delay + (jitter > 0 ? this.#chaos.exponential(jitter) : 0));
  }

  /** Enough to be overtaken by a few later messages. */
  #reordering(): Nanos {
    const { mean, jitter } = this.#conditions.latency;
    return Math.ceil(this.#chaos.exponential(5 * (mean + jitter)));
  }

  /** Queues a message behind others if the rate is limited; undefined if the queue is longer than `patience`. */
  #limited(now: Nanos, arrival: Nanos, patience: Nanos): Nanos | undefined {
    let rate = Infinity;
    for (const { fault } of this.#faults)
      if (fault.rate !== undefined && fault.rate < rate) rate = fault.rate;
    if (rate === Infinity) return arrival;
    const slot = this.#nextSlot > now ? this.#nextSlot : now;
    const wait = slot - now;
    if (wait > patience) {
      for (const active of this.#faults) if (active.fault.rate !== undefined) active.count("dropped");
      return undefined;
    }
    this.#nextSlot = slot + Math.ceil(SECOND / rate);
    if (wait > 0)
      for (const active of this.#faults) if (active.fault.rate !== undefined) active.count("limited");
    return arrival + wait;
  }
}
