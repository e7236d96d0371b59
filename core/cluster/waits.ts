/**
 * The clocks of programs: their timers, the leases that they ask for, and their retries. The simulator sees them in any
 * language, and a hunt makes trials that outlast them.
 */

import { z } from "zod";
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Omission } from "../scope.ts";

/**
 * Seconds: somewhat more than 5, 10 and 30 s, than one, two, five and fifteen minutes, than an hour, and most of a day.
 * A clock is rounded up to one of them.
 */
export const WAITS: readonly number[] = [8, 15, 40, 75, 150, 375, 1_100, 4_500, 80_000];
/** The faults that take effect only in a trial with many long waits. */
export const SLOW_FAULTS: readonly string[] = ["long-pause", "idle-drop"];

/** The wait of a watch, which has no clock: it misses a change in an outage of any length. */
export const NO_WAIT = 0;

/** For each kind of clock, the `WAITS` that outlast those that were seen; and `NO_WAIT` if a watch was. */
export const Clocks = z
  .object({
    timers: z.array(z.number()).readonly(),
    leases: z.array(z.number()).readonly(),
    retries: z.array(z.number()).readonly(),
    watches: z.array(z.number()).readonly().exactOptional(),
    /** Set if a timer or a lease was longer than all `WAITS`. */
    hasLonger: z.literal(true).exactOptional(),
  })
  .readonly();
export type Clocks = z.infer<typeof Clocks>;
export type ClockKind = Exclude<keyof Clocks, "hasLonger">;

/** What a search leaves out if its `Clocks` have `hasLonger`. */
export const LONGER_CLOCKS: Omission = {
  what: "timers and leases of more than 22 hours",
  why: "a program has set one, and no run waits that long",
  remedy: "Configure a shorter time for the test.",
  isRoutine: true,
};

/** Seconds. Any trial outlasts a shorter timer. */
const SHORTEST_TIMER = 15;
/**
 * No program shows when it will give up. So an outage should allow for so many `attempts`, and last so many `times` as
 * long as a program was seen to retry, up to the `longest` seconds. Fewer than `least` attempts or seconds are no retries.
 */
const RETRIES = { attempts: 50, times: 3, longest: 1_100, least: 3 };

export class ClockLog {
  readonly #seen = { timers: new Set<number>(), leases: new Set<number>(), retries: new Set<number>() };
  /** For each caller and server, and then for each kind of attempt, those since the server last served the caller. */
  readonly #unserved = new Map<string, Map<string, { readonly since: Nanos; count: number; wait: number }>>();
  #hasWatches = false;

  get clocks(): Clocks {
    const { timers, leases, retries } = this.#seen;
    const open = [...this.#unserved.values()].flatMap((attempts) => [...attempts.values()]);
    const sorted = (waits: Iterable<number>): number[] => WAITS.filter((wait) => [...waits].includes(wait));
    return {
      timers: sorted(timers),
      leases: sorted(leases),
      retries: sorted([...retries, ...open.map(({ wait }) => wait)]),
      ...(this.#hasWatches && { watches: [NO_WAIT] }),
      ...((timers.has(0) || leases.has(0)) && { hasLonger: true }),
    };
  }

  /** A program has set a timer, or sleeps or waits with a timeout. */
  timer(seconds: number): void {
    if (seconds >= SHORTEST_TIMER && seconds < Infinity) this.#seen.timers.add(outlasting(seconds));
  }

  /** A program has sent a request with this text. */
  request(text: string): void {
    const seconds = LOGIN.request.test(text) ? LOGIN.seconds : leaseIn(text);
    if (seconds > 0) this.#seen.leases.add(outlasting(seconds));
    this.#hasWatches ||= isWatch(text);
  }

  /** A program has dialled a server, or has sent it a request of some kind. */
  attempt(from: NodeId, to: NodeId, kind: string, now: Nanos): void {
    const attempts = this.#unserved.get(`${from} ${to}`) ?? new Map();
    const streak = attempts.get(kind) ?? { since: now, count: 0, wait: 0 };
    this.#unserved.set(`${from} ${to}`, attempts.set(kind, streak));
    const seconds = (now - streak.since) / SECOND;
    if (++streak.count < RETRIES.least || seconds < RETRIES.least) return;
    const spacing = seconds / (streak.count - 1);
    streak.wait = outlasting(
      Math.min(Math.max(RETRIES.attempts * spacing, RETRIES.times * seconds), RETRIES.longest - 1),
    );
  }

  /** The server has replied without an error. */
  served(from: NodeId, to: NodeId): void {
    const attempts = this.#unserved.get(`${from} ${to}`);
    for (const { wait } of attempts?.values() ?? []) this.#seen.retries.add(wait);
    attempts?.clear();
  }
}

/** 0 if no wait does. */
function outlasting(seconds: number): number {
  return WAITS.find((wait) => seconds < wait) ?? 0;
}

/** A login to etcd names no expiry, but its token has one. */
const LOGIN = { request: /^Auth\/Authenticate\b/, seconds: 300 };
const WATCH = /^(?:Watch\/Watch\b|POST \/v3\w*\/watch\b|[PS]?SUBSCRIBE |LISTEN )/i;
const LEASES: readonly (readonly [pattern: RegExp, seconds: number])[] = [
  [/^(?:SET .* EX|(?:SETEX|EXPIRE) \S+) (\d+)/i, 1],
  [/^(?:SET .* PX|(?:PSETEX|PEXPIRE) \S+|X(?:AUTO)?CLAIM \S+ \S+ \S+) (\d+)/i, 0.001],
  [/(?:'(?=\d+ ?sec)|\bttl"?: ?"?|^Lease\/LeaseGrant \{1: )(\d+)/i, 1],
  [/'(\d+) ?min/i, 60],
  [/'(\d+) ?hour/i, 3_600],
];

/** Whether the text of a call is that of a watch or a subscription. */
export function isWatch(text: string): boolean {
  return WATCH.test(text);
}

/** The seconds of the expiry or the interval that the text of a call names; 0 if it names none. */
export function leaseIn(text: string): number {
  return Math.max(...LEASES.map(([pattern, seconds]) => Number(pattern.exec(text)?.[1] ?? 0) * seconds));
}
