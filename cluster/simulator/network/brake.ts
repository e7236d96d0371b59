/**
 * Slows down two nodes that keep sending each other the same bytes as fast as the network allows. Simulating a minute of
 * such a loop would cost about a minute of CPU time.
 *
 * The delay is the latency of a link between two cities, and it ends with the first message that says something new. A
 * node that catches up receives new entries, so it is never slowed. A transfer that is made once more is slowed for a
 * few seconds at most, since older messages are forgotten.
 *
 * Healthy traffic can look like a loop, as quorum reads of an unchanged value do. So the brake is released while a load
 * is being measured, and the scope of any other run names the delay.
 */

import type { Nanos } from "../../../core/history/op.ts";
import type { Series, Tally } from "../../../core/result/livelock/tally.ts";
import { crc32 } from "../../../core/runtime/crc32.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { Omission } from "../../../core/scope.ts";
import type { Link } from "./link.ts";

/** Precedes the names of two nodes that were slowed. */
export const FULL_SPEED = "full speed between ";

const DELAY: Nanos = 25 * MILLISECOND;
/** A conversation only repeats once so many messages in a row, in both directions, were sent before. */
const STREAK = 16;
/** A message is remembered for one to two times as long. */
const MEMORY: Nanos = 2 * SECOND;
/** It takes so many repeated messages within one period, and so many times as many as before the first fault. */
const SPIN = { period: 500 * MILLISECOND, messages: 150, timesHealthy: 3 };
/** After this time, the nodes have to spin at full speed again to be slowed again. */
const LASTS: Nanos = 20 * SECOND;

type Direction = Pick<Link, "from" | "to" | "drag">;

interface Conversation {
  readonly directions: Map<Direction, Series>;
  seen: Set<number>;
  seenBefore: Set<number>;
  forgetsAt: Nanos;
  streak: number;
  /** The repeated messages of the period that ends then. */
  repeats: number;
  periodEnd: Nanos;
  slowUntil: Nanos;
}

export class Brake {
  /** The pairs of nodes that were slowed, as "n1 and n2". */
  readonly #slowed = new Set<string>();
  readonly #tally: Tally;
  readonly #byNodes = new Map<string, Conversation>();
  readonly #byDirection = new Map<Direction, Conversation>();
  readonly #hasHadFault: () => boolean;
  #healthyRepeats = 0;
  #isReleased = false;

  /** Until the cluster has had a fault, whatever its nodes do counts as healthy. */
  constructor(tally: Tally, hasHadFault: () => boolean) {
    this.#tally = tally;
    this.#hasHadFault = hasHadFault;
  }

  /** A message between two nodes has arrived. A model's message is an object, with no bytes to compare. */
  delivered(now: Nanos, link: Direction, message: unknown): void {
    const bytes = message instanceof Uint8Array ? message : (message as { data?: unknown } | null)?.data;
    if (!(bytes instanceof Uint8Array)) return;
    const checksum = crc32(bytes);
    const talk = this.#byDirection.get(link) ?? this.#open(link);
    if (now >= talk.forgetsAt) {
      talk.seenBefore = now < talk.forgetsAt + MEMORY ? talk.seen : new Set();
      talk.seen = new Set();
      talk.forgetsAt = now + MEMORY;
    }
    talk.streak = talk.seen.has(checksum) || talk.seenBefore.has(checksum) ? talk.streak + 1 : 0;
    talk.seen.add(checksum);
    const onlyRepeats = talk.streak >= STREAK;
    talk.directions.get(link)?.count(now, onlyRepeats);
    if (link.drag > 0) this.#tally.of(link.from, "slowed", link.to).count(now, true);
    if (onlyRepeats) this.#repeated(now, link, talk);
    const drag = onlyRepeats && now < talk.slowUntil ? DELAY : 0;
    if (drag !== link.drag) for (const direction of talk.directions.keys()) direction.drag = drag;
  }

  /** Ends all delays, and begins no new delay until `engage` is called. */
  release(): void {
    this.#isReleased = true;
    for (const [direction, talk] of this.#byDirection) direction.drag = talk.slowUntil = 0;
  }

  engage(): void {
    this.#isReleased = false;
  }

  omissions(): Omission[] {
    const why = `the simulator delayed each by ${DELAY / MILLISECOND} ms to save CPU time`;
    return [...this.#slowed].map((pair) => ({
      what: FULL_SPEED + pair,
      why: `while messages only repeated, ${why}`,
      remark: `While the messages between ${pair} only repeated, ${why}.`,
    }));
  }

  #repeated(now: Nanos, link: Direction, talk: Conversation): void {
    if (now >= talk.periodEnd) {
      talk.periodEnd = now + SPIN.period;
      talk.repeats = 0;
    }
    talk.repeats++;
    if (!this.#hasHadFault()) this.#healthyRepeats = Math.max(this.#healthyRepeats, talk.repeats);
    else if (
      !this.#isReleased &&
      talk.repeats === Math.max(SPIN.messages, SPIN.timesHealthy * this.#healthyRepeats)
    ) {
      talk.slowUntil = now + LASTS;
      this.#slowed.add(pairOf(link));
    }
  }

  #open(link: Direction): Conversation {
    const talk = this.#byNodes.get(pairOf(link)) ?? {
      directions: new Map(),
      seen: new Set(),
      seenBefore: new Set(),
      forgetsAt: 0,
      streak: 0,
      repeats: 0,
      periodEnd: 0,
      slowUntil: 0,
    };
    talk.directions.set(link, this.#tally.of(link.from, "message", link.to));
    this.#byNodes.set(pairOf(link), talk);
    this.#byDirection.set(link, talk);
    return talk;
  }
}

function pairOf({ from, to }: Direction): string {
  return [from, to].sort().join(" and ");
}
