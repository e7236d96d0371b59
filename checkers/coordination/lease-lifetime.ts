/**
 * A tenure that depends on a lease: a lock that is held, a leadership. The *guaranteed life* of the lease reaches from
 * the response that began the tenure to the granted ttl after the last successful renewal was sent: a lease that could
 * be renewed had been alive all along. Times are those of the tester.
 */
import type { Excused, Facts } from "../../core/checker.ts";
import type { Nanos, NodeId, Process } from "../../core/history/op.ts";
import type { Interval } from "../precedence.ts";

const SECOND = 1_000_000_000;

/** The operation that began the tenure, or one that learnt of another's. */
export interface Act extends Interval {
  readonly process: Process;
  readonly node: NodeId | undefined;
  readonly invokeTime: Nanos;
  readonly completeTime: Nanos;
}

export interface Tenure {
  readonly begun: Act;
  /** The fencing token: the create revision of the key that stands for the tenure. */
  readonly token: number;
  /** The index of the invocation that ends the tenure; Infinity if there is none. */
  endAsked: number;
  /** The end of the lease's guaranteed life. */
  guaranteedUntil: Nanos;
  /** Invocation and completion of the renewal that guarantees most. */
  renewal: readonly [invoked: number, completed: number];
  /** What was guaranteed before each renewal. */
  readonly earlier: Pick<Tenure, "guaranteedUntil" | "renewal">[];
}

/**
 * `ttl` as granted, in seconds; `renewed`: when the last successful renewal (or the grant) was sent, since the
 * invocation. `clockSlack` shortens each guaranteed life for servers whose clocks run fast.
 */
export function begin(
  begun: Act,
  { token, ttl, renewed }: { readonly token: number; readonly ttl: number; readonly renewed: Nanos },
  clockSlack: Nanos,
): Tenure {
  return {
    begun,
    token,
    endAsked: Number.POSITIVE_INFINITY,
    guaranteedUntil: begun.invokeTime + renewed + ttl * SECOND - clockSlack,
    renewal: [begun.invokeIndex, begun.completeIndex],
    earlier: [],
  };
}

/** A keepalive succeeded for `ttl` seconds; 0: the lease was lost. */
export function renew(tenure: Tenure, keepalive: Act, ttl: number, clockSlack: Nanos): void {
  const until = keepalive.invokeTime + ttl * SECOND - clockSlack;
  if (ttl <= 0 || until <= tenure.guaranteedUntil) return;
  tenure.earlier.push({ guaranteedUntil: tenure.guaranteedUntil, renewal: tenure.renewal });
  tenure.guaranteedUntil = until;
  tenure.renewal = [keepalive.invokeIndex, keepalive.completeIndex];
}

/** Why a lease was sure to live at some moment. */
export interface LifeLeft {
  /** The events of the grant or the renewal that proves it. */
  readonly renewal: Tenure["renewal"];
  /** The time that was left. It is missing if only a later renewal shows that the lease lived. */
  readonly facts: { readonly leftNs?: Nanos };
  /** Such as "at least 1.200 s left of its lease". */
  readonly phrase: string;
}

/** For a tenure whose guaranteed life includes the completion of `look`. A later renewal adds nothing to the time left. */
export function lifeLeft(tenure: Tenure, look: Act): LifeLeft {
  const steps = [...tenure.earlier, tenure];
  const lasting = steps.filter(({ guaranteedUntil }) => guaranteedUntil > look.completeTime);
  const known = lasting.findLast(({ renewal }) => renewal[0] < look.completeIndex);
  if (known === undefined)
    return { renewal: (lasting[0] ?? tenure).renewal, facts: {}, phrase: "a lease that it renewed later" };
  const leftNs = known.guaranteedUntil - look.completeTime;
  return {
    renewal: known.renewal,
    facts: { leftNs },
    phrase: `at least ${seconds(leftNs)} left of its lease`,
  };
}

/** A tenure that was not released, and the operation that showed it to be over. */
export interface Overlap<T extends Tenure, N> {
  readonly earlier: T;
  readonly news: N;
}

/**
 * For each piece of news that a tenure is over (a later tenure, or a look that found it gone), the tenures not given
 * up by its completion: `early` if their lease was sure to live then, `outlived` (once each) if it may have expired.
 * `ends` says whether the news is of the end of a tenure with this token.
 */
export function overlaps<T extends Tenure, N extends { readonly begun: Act }>(
  tenures: readonly T[],
  news: readonly N[],
  ends: (news: N, token: number) => boolean,
): { readonly early: readonly Overlap<T, N>[]; readonly outlived: readonly Overlap<T, N>[] } {
  const early: Overlap<T, N>[] = [];
  const outlived: Overlap<T, N>[] = [];
  const beginnings = [...tenures].sort(byCompletion);
  let begun = 0;
  let open: T[] = [];
  for (const one of [...news].sort(byCompletion)) {
    const { completeIndex, completeTime } = one.begun;
    for (; begun < beginnings.length; begun++) {
      const next = beginnings[begun] as T;
      if (next.begun.completeIndex >= completeIndex) break;
      open.push(next);
    }
    open = open.filter((earlier) => {
      if (earlier.endAsked < completeIndex) return false;
      if (!ends(one, earlier.token)) return true;
      const alive = earlier.guaranteedUntil > completeTime;
      (alive ? early : outlived).push({ earlier, news: one });
      return alive;
    });
  }
  return { early, outlived };
}

/** The overlaps of tenures with each other. A grant that may have ended before the other tenure began is not `early`. */
export function simultaneous<T extends Tenure>(tenures: readonly T[]): ReturnType<typeof overlaps<T, T>> {
  const { early, outlived } = overlaps(tenures, tenures, () => true);
  return { early: early.filter(cannotHavePreceded), outlived };
}

/** A response may be late. Its grant has still overlapped a tenure that began before its request, or within its lease. */
export function cannotHavePreceded({
  earlier: { begun },
  news,
}: Overlap<Tenure, Pick<Tenure, "begun" | "guaranteedUntil">>): boolean {
  return begun.completeIndex < news.begun.invokeIndex || begun.completeTime < news.guaranteedUntil;
}

/** Whether the lease was sure to live when the response that began the tenure arrived. */
export function isCertain({ begun, guaranteedUntil }: Tenure): boolean {
  return guaranteedUntil > begun.completeTime;
}

/** The excuse of all holds of a lock if none has met one of the `requests` for that lock. No two holds could overlap then. */
export function withoutRivals(holds: readonly Tenure[], requests: readonly Interval[]): Excused | undefined {
  const hasRival = ({ begun, endAsked }: Tenure): boolean =>
    requests.some(
      ({ invokeIndex, completeIndex }) =>
        invokeIndex !== begun.invokeIndex && invokeIndex < endAsked && completeIndex > begun.invokeIndex,
    );
  if (holds.length === 0 || holds.some(hasRival)) return undefined;
  return {
    guarantee: "mutual exclusion",
    unit: "holds of the lock",
    checked: 0,
    causes: { "no other client requested the lock meanwhile": holds.length },
    remedy: "Let a second client request the lock during a hold.",
  };
}

/** When each term was first heard of; it began no later. */
export function firstHeardOf(
  operations: readonly (Act & { readonly output: { readonly term: number } | undefined })[],
): Map<number, Nanos> {
  const heard = new Map<number, Nanos>();
  for (const { output, completeTime } of operations)
    if (output !== undefined)
      heard.set(output.term, Math.min(heard.get(output.term) ?? completeTime, completeTime));
  return heard;
}

export function seconds(time: Nanos): string {
  return `${(Math.max(0, time) / SECOND).toFixed(3)} s`;
}

export function byCompletion(a: { readonly begun: Act }, b: { readonly begun: Act }): number {
  return a.begun.completeIndex - b.begun.completeIndex;
}

/** Who held the lock at the same time. In a script, one client may be given the lock twice. */
export function holderFacts({ process: first }: Act, { process: second }: Act): Facts {
  return first === second ? { twice: first } : { processes: [first, second] };
}
