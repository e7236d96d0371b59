/**
 * Mutual exclusion by a lock whose ownership hangs on a lease.
 *
 * A lease-based lock does not guarantee that a holder still holds it after a pause longer than the lease; that is
 * by design (Kleppmann, "How to do distributed locking", 2016). Only what is guaranteed is checked:
 *  - two holds never overlap while both are inside the *guaranteed life* of their leases, which reaches from the
 *    response to the acquire to the granted ttl after the last successful renewal was sent (a lease that could be
 *    renewed had been alive all along), or to the release, if that was invoked before;
 *  - no client is given the lock whose ownership key is gone by then, with its lease;
 *  - the fencing token, the create revision of the ownership key, grows from hold to hold;
 *  - no write guarded by the ownership key succeeds once a client was given the lock with a greater token;
 *  - writes guarded by the ownership key are never lost;
 *  - a lease that is not renewed ends (overdue-holders.ts).
 * Overlaps behind the end of a guaranteed life are the holder's doing. They are counted, and the first is described in
 * the evidence, so that they are not mistaken for a bug of the server.
 * Times are those of the tester. `clockSlack` shortens each guaranteed life for servers whose clocks run fast.
 */
import type { Checker, Excused, Verdict } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { type Interval, visitPrecedents } from "../precedence.ts";
import { EXPIRY_SLACK } from "./expiry.ts";
import {
  begin,
  holderFacts,
  lifeLeft,
  type Overlap,
  renew,
  seconds,
  simultaneous,
  type Tenure,
  withoutRivals,
} from "./lease-lifetime.ts";
import { AT_HEAD, checkOverdueHolders, withTakeoverSeen } from "./overdue-holders.ts";
import { checkSuccession, checkTokens, FENCES } from "./tokens.ts";

export type LockSignature = {
  /** Grants a lease of `ttl` seconds and waits for the lock, keeping the lease alive meanwhile. */
  acquire: {
    /** `patienceMs` replaces the client's own. */
    in: { readonly ttl: number; readonly patienceMs?: number };
    out: {
      readonly lease: string;
      /** The key that stands for the ownership, and its create revision; 0: there was none when the lock was given. */
      readonly ownership: string;
      readonly fence: number;
      /** As granted, in seconds. */
      readonly ttl: number;
      /** When the last successful renewal (or the grant) was sent, in nanoseconds since the invocation. */
      readonly renewed: Nanos;
    };
  };
  /** `ttl` in seconds; 0 means that the lease was lost. */
  keepalive: { in: null; out: { readonly ttl: number } };
  /** Reads the counter, thinks, then writes it plus one if the ownership still exists. */
  increment: {
    /** With `abandons`, the client revokes its lease if the outcome is unknown. */
    in: { readonly think: Nanos; readonly abandons?: boolean };
    out: { readonly before: number; readonly written: boolean; readonly revision: number };
  };
  release: { in: null; out: null };
  /** The counter at the end. */
  read: { in: null; out: number };
};

/** Begins the error of an acquire that was granted, if the client could not find out whether it owned the lock then. */
export const UNCONFIRMED = "the lock was given, but its ownership key could not be read";

export interface MutualExclusionOptions {
  /** Taken off each guaranteed life. */
  readonly clockSlack: Nanos;
  /** How much later than its ttl a lease must have gone. The default is 10 s. */
  readonly expirySlack?: Nanos;
}

type Acquire = OperationOf<LockSignature, "acquire"> & { readonly type: "ok" };
type Increment = OperationOf<LockSignature, "increment"> & { readonly type: "ok" };

interface Hold extends Tenure {
  readonly acquire: Acquire;
  /** Increments under it that were written. */
  readonly writes: Increment[];
}

export function mutualExclusionChecker(options: MutualExclusionOptions): Checker<LockSignature> {
  return {
    name: "mutual-exclusion",
    check(history: History<LockSignature>) {
      const findings = new Findings();
      checkOwnership(history, findings);
      const holds = collectHolds(history, options.clockSlack);
      const outlived = checkOverlaps(holds, findings);
      const late = new Set(outlived.map(({ earlier }) => earlier)).size;
      checkTokens(holds, findings, FENCES);
      checkWrites(holds, findings);
      const increments = history.byFunction("increment");
      const written = increments.filter((i) => i.type === "ok").filter((i) => i.output.written);
      checkIncrements(written, findings);
      const unknown = increments.filter((i) => i.type === "info").length;
      checkFinalReads(history, written, unknown, findings);
      if (findings.none) checkCounter(history, findings);
      if (findings.none) checkSuccession(holds, findings, FENCES);
      const expiry = checkOverdueHolders(history, options.expirySlack ?? EXPIRY_SLACK, findings);
      const verdict = findings.verdict("mutual-exclusion", holds.length, "holds of the lock", {
        excused: [
          withoutRivals(holds, history.byFunction("acquire")) ?? {
            guarantee: "mutual exclusion",
            unit: "holds of the lock",
            checked: holds.length - late,
            causes: { "their lease may have expired when the next holder got the lock": late },
          },
          ...handovers(holds, history),
        ],
        evidence: {
          holds: holds.length,
          outlivedTheirLease: outlived.length,
          ...(outlived[0] === undefined ? {} : { firstOutlived: excuse(outlived[0]) }),
          increments: written.length,
          refusedIncrements: increments.filter((i) => i.type === "ok").length - written.length,
          unknownIncrements: unknown,
        },
      });
      const whole =
        expiry && withTakeoverSeen(expiry.addedTo(verdict), history as unknown as History, outlived);
      return withUnconfirmed(whole ?? verdict, history);
    },
  };
}

function withUnconfirmed(verdict: Verdict, history: History<LockSignature>): Verdict {
  const grants = history.byFunction("acquire").filter(({ error }) => error?.startsWith(UNCONFIRMED));
  const [first] = grants;
  if (first === undefined) return verdict;
  const omission = {
    what: "whether every client that was given the lock owned it",
    why: "an ownership key could not be read after the grant",
    detail:
      grants.length === 1 ? `the grant to ${who(first)}` : `${grants.length} grants, first to ${who(first)}`,
  };
  return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
}

/** A client that gives up at the head of the line cannot tell a lost wake-up from a slow response. */
function handovers(holds: readonly Hold[], history: History<LockSignature>): Excused[] {
  const missed = history.byFunction("acquire").filter(({ error }) => error?.endsWith(AT_HEAD)).length;
  const grants = holds.map(({ acquire }) => acquire).sort((a, b) => a.completeIndex - b.completeIndex);
  const waited = grants.filter(({ invokeIndex }, i) => invokeIndex < (grants[i - 1]?.completeIndex ?? -1));
  if (missed + waited.length === 0) return [];
  return [
    {
      guarantee: "waking of waiting clients",
      unit: "waits",
      checked: waited.length,
      causes: {
        "the client gave up at the head of the line, so the store was slow or lost a wake-up": missed,
      },
      remedy: "Raise workloadOptions.patienceMs and --timeout, or run the workload quiet.",
    },
  ];
}

function checkOwnership(history: History<LockSignature>, findings: Findings): void {
  for (const acquire of history.byFunction("acquire"))
    if (acquire.type === "ok" && acquire.output.fence === 0)
      findings.add(
        "lock without ownership",
        "mutual exclusion",
        [acquire.invokeIndex, acquire.completeIndex],
        () =>
          `${who(acquire)} was given the lock when ${acquire.output.ownership}, the key of its own place in the queue, was gone: a client that has lost its place must be refused, or another client may get the lock too.`,
        { key: acquire.output.ownership },
      );
}

function collectHolds(history: History<LockSignature>, clockSlack: Nanos): readonly Hold[] {
  const holds: Hold[] = [];
  const current = new Map<Process, Hold>();
  for (const operation of history.client) {
    const { process, f } = operation;
    if (f === "acquire") {
      if (operation.type !== "ok" || operation.output.fence === 0) continue;
      const { fence, ttl, renewed } = operation.output;
      const tenure = begin(operation, { token: fence, ttl, renewed }, clockSlack);
      const hold: Hold = { ...tenure, acquire: operation, writes: [] };
      holds.push(hold);
      current.set(process, hold);
      continue;
    }
    const hold = current.get(process);
    if (hold === undefined) continue;
    if (f === "release" || (f === "increment" && operation.type === "info" && operation.input.abandons)) {
      hold.endAsked = operation.invokeIndex;
      current.delete(process);
    } else if (f === "keepalive" && operation.type === "ok")
      renew(hold, operation, operation.output.ttl, clockSlack);
    else if (f === "increment" && operation.type === "ok" && operation.output.written)
      hold.writes.push(operation);
  }
  return holds;
}

/** Returns the holds that went on when their lease may have expired, and somebody else was given the lock. */
function checkOverlaps(holds: readonly Hold[], findings: Findings): readonly Overlap<Hold, Hold>[] {
  const { early, outlived } = simultaneous(holds);
  for (const { earlier, news: later } of early) {
    const { renewal, phrase } = lifeLeft(earlier, later.acquire);
    findings.add(
      "two holders at once",
      "mutual exclusion",
      [earlier.acquire.completeIndex, ...renewal, later.acquire.completeIndex],
      () =>
        `${who(earlier.acquire)} held the lock (token ${earlier.token}) and had not released it, with ${phrase}, when ${who(later.acquire)} was given it too (token ${later.token}).`,
      holderFacts(earlier.acquire, later.acquire),
    );
  }
  return outlived;
}

function excuse({ earlier, news: later }: Overlap<Hold, Hold>): string {
  const over = later.acquire.completeTime - earlier.guaranteedUntil;
  return `${who(earlier.acquire)} had not released the lock (token ${earlier.token}) when ${who(later.acquire)} was given it (token ${later.token}), but its lease had not been sure to live for ${seconds(over)}: it took longer than its lease, and no server is to blame.`;
}

/** The ownership key that guards a write is gone before anybody is given the lock with a greater token. */
function checkWrites(holds: readonly Hold[], findings: Findings): void {
  const acts = holds.flatMap(({ acquire, writes }) => [
    { ...interval(acquire), acquire, write: undefined },
    ...writes.map((write) => ({ ...interval(write), acquire, write })),
  ]);
  visitPrecedents(
    acts,
    ({ acquire }) => acquire.output.fence,
    ({ acquire, write }, earlier) => {
      const { fence } = acquire.output;
      const other = earlier.acquire.output.fence;
      if (write === undefined || other <= fence) return;
      findings.add(
        "write behind the fence",
        "guarded writes need the lock",
        [earlier.acquire.completeIndex, write.invokeIndex, write.completeIndex],
        () =>
          `${who(earlier.acquire)} had been given the lock with token ${other} before ${who(write)} began a write as the holder of token ${fence}, and that write was accepted at revision ${write.output.revision}.`,
        { token: fence, earlierToken: other },
      );
    },
  );
}

function interval({ invokeIndex, completeIndex }: Interval): Interval {
  return { invokeIndex, completeIndex };
}

/** No two guarded writes start from the same value, and none starts behind a write that was already acknowledged. */
function checkIncrements(written: readonly Increment[], findings: Findings): void {
  const reportConflict = (first: Increment, second: Increment) =>
    findings.add(
      "lost update under lock",
      "guarded writes are not lost",
      [first.completeIndex, second.completeIndex],
      () =>
        `${who(first)} wrote ${first.output.before + 1} under the lock (revision ${first.output.revision}), and ${who(second)} wrote ${second.output.before + 1} over it (revision ${second.output.revision}), having read ${second.output.before}.`,
      { value: second.output.before, newerValue: first.output.before + 1 },
    );
  const startedFrom = new Map<number, Increment>();
  for (const increment of written) {
    const twin = startedFrom.get(increment.output.before);
    if (twin === undefined) startedFrom.set(increment.output.before, increment);
    else if (twin.output.revision <= increment.output.revision) reportConflict(twin, increment);
    else reportConflict(increment, twin);
  }
  visitPrecedents(
    written,
    (increment) => increment.output.before,
    (later, earlier) => {
      if (later.output.before < earlier.output.before) reportConflict(earlier, later);
    },
  );
}

function checkFinalReads(
  history: History<LockSignature>,
  written: readonly Increment[],
  unknown: number,
  findings: Findings,
): void {
  const lastWrite = written.reduce((last, i) => Math.max(last, i.completeIndex), -1);
  for (const read of history.byFunction("read")) {
    if (read.type !== "ok") continue;
    const acknowledged = written.reduce((n, i) => n + (i.completeIndex < read.invokeIndex ? 1 : 0), 0);
    if (read.output < acknowledged)
      findings.add(
        "lost update under lock",
        "guarded writes are not lost",
        [lastWrite, read.completeIndex].filter((index) => index >= 0),
        () =>
          `${acknowledged} increments under the lock had been acknowledged when ${who(read)} read the counter as ${read.output}.`,
        { value: read.output, least: acknowledged, against: undefined },
      );
    else if (read.output > written.length + unknown)
      findings.add(
        "counted twice",
        "guarded writes happen once",
        [read.completeIndex],
        () =>
          `${who(read)} read the counter as ${read.output}, but only ${written.length} increments were acknowledged and ${unknown} have an unknown outcome.`,
        { value: read.output, most: written.length + unknown },
      );
  }
}

/** The counter never falls, and never exceeds the number of increments that may have been written by then. */
function checkCounter(history: History<LockSignature>, findings: Findings): void {
  const possible = history
    .byFunction("increment")
    .filter(({ type, output }) => type === "info" || output?.written);
  const values = history.client.flatMap((by) => {
    if (by.f === "read" && by.type === "ok") return { ...interval(by), by, from: by.output, to: by.output };
    if (by.f !== "increment" || !by.output?.written) return [];
    return { ...interval(by), by, from: by.output.before, to: by.output.before + 1 };
  });
  for (const { by, to } of values) {
    const most = lowerBound(possible, ({ invokeIndex }) => invokeIndex < by.completeIndex);
    if (to > most)
      findings.add(
        "counted twice",
        "guarded writes happen once",
        [by.completeIndex],
        () =>
          `The ${by.f} of ${who(by)} left the counter at ${to}, but at most ${most} increments had been written.`,
        { value: to, most },
      );
  }
  // An increment of unknown outcome can no longer be written once another client has got the lock.
  const acquires = history.byFunction("acquire").filter(({ type }) => type === "ok");
  const endOf = ({ type, invokeIndex, completeIndex }: (typeof possible)[number]): number =>
    type === "ok"
      ? completeIndex
      : (acquires[lowerBound(acquires, (each) => each.invokeIndex < invokeIndex)]?.completeIndex ?? Infinity);
  const settled = possible.reduce((last, each) => Math.max(last, endOf(each)), -1);
  const [first, ...others] = values.filter(({ invokeIndex }) => invokeIndex > settled);
  const other = others.find(({ to }) => to !== first?.to);
  if (first !== undefined && other !== undefined)
    findings.add(
      "lost update under lock",
      "guarded writes are not lost",
      [first.completeIndex, other.completeIndex],
      () =>
        `After the last increment, ${who(first.by)} read the counter as ${first.to}, and ${who(other.by)} as ${other.to}.`,
      { value: Math.min(first.to, other.to), newerValue: Math.max(first.to, other.to) },
    );
  visitPrecedents(
    values,
    ({ to }) => to,
    ({ by, from }, earlier) => {
      if (from >= earlier.to) return;
      findings.add(
        "lost update under lock",
        "guarded writes are not lost",
        [earlier.completeIndex, by.completeIndex],
        () =>
          `${who(by)} read the counter as ${from}, after it had been ${earlier.to} for ${who(earlier.by)}.`,
        { value: from, newerValue: earlier.to },
      );
    },
  );
}
