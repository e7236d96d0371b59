/**
 * Mutual exclusion by any lock. A hold lasts from the completion of its acquire to the invocation of its release; with a
 * lease, at most until the lease may have expired, counted from the invocation of the acquire. No two holds overlap,
 * fencing tokens, if there are any, grow, and in the end a lock that nobody holds can be acquired.
 *
 * A renewal that succeeds says that the hold has lasted until then, and extends it by a lease from its own invocation.
 * A renewal that is refused ends the hold, and so does one of unknown outcome, after which the client is closed.
 */
import type { Checker, Excused, Verdict } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { IDLE, type Nanos, type Process } from "../../core/history/op.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { comesNear, withBound } from "../tried-bound.ts";
import { Expiry, withExpirySeen } from "./expiry.ts";
import {
  type Act,
  begin,
  cannotHavePreceded,
  holderFacts,
  isCertain,
  overlaps,
  renew,
  seconds,
  simultaneous,
  type Tenure,
} from "./lease-lifetime.ts";
import { checkSuccession, checkTokens, FENCES } from "./tokens.ts";

export type HoldsSignature = {
  /** Fails if the lock is taken. Null where the lock has no token, or does not expire. */
  acquire: { in: null; out: { readonly token: number | null; readonly leaseMs: number | null } };
  /** Whether the client still held the lock. */
  renew: { in: null; out: boolean };
  release: { in: null; out: null };
  /** After the healing: releases the lock if the client holds it, tries to acquire it, and releases it again. */
  try: {
    in: null;
    out: { readonly acquired: boolean; readonly leaseMs: number | null; readonly token?: number };
  };
};

export interface LockCheckerOptions {
  /** The share of each lease that is not relied on. */
  readonly clockDrift: number;
}

export function lockChecker({ clockDrift }: LockCheckerOptions): Checker<HoldsSignature> {
  return {
    name: "lock",
    check(history) {
      const findings = new Findings();
      const holds = holdsIn(history, clockDrift);
      // A lease that may have expired before the response arrived gave no hold.
      const certain = holds.filter(isCertain);
      for (const { earlier, news } of simultaneous(certain).early)
        reportOverlap(earlier, news.begun, findings);
      // Any other grant is too short to be a hold. It still contradicts a hold that began before it can have ended.
      const brief = [
        ...holds.filter((hold) => !isCertain(hold)),
        ...history
          .byFunction("try")
          .flatMap((begun) => (begun.output?.acquired ? { begun, guaranteedUntil: -Infinity } : [])),
      ];
      for (const { earlier, news } of overlaps(certain, brief, () => true).early.filter(cannotHavePreceded))
        reportOverlap(earlier, news.begun, findings);
      const fenced = holds.filter(({ token }) => token > 0);
      const tried = history.byFunction("try").flatMap((each) => {
        const token = each.output?.token;
        return token === undefined ? [] : [begin(each, { token, ttl: 0, renewed: 0 }, 0)];
      });
      checkTokens(
        [...fenced, ...tried].sort((a, b) => a.begun.invokeIndex - b.begun.invokeIndex),
        findings,
        FENCES,
      );
      if (findings.none) checkSuccession([...fenced, ...tried], findings, FENCES);
      checkFreed(history, findings);
      const expiry = findings.none ? checkRefusals(history, findings) : undefined;
      const verdict = findings.verdict("lock", certain.length, "holds of the lock", {
        doubt:
          certain.length === 1 && !hadRival(certain[0] as Hold, history)
            ? "the lock was held only once, and no other client was refused meanwhile; add the step { f: try } during the hold if the plan has a script, and otherwise raise --duration"
            : undefined,
        excused: [
          mostlyAbandoned(holds, history) ?? {
            guarantee: "mutual exclusion",
            unit: "holds of the lock",
            checked: certain.length,
            causes: {
              "their lease may have expired before the response arrived": holds.length - certain.length,
            },
            remedy: "Use a longer lease.",
          },
        ],
        evidence: { holds: holds.length, withToken: fenced.length },
      });
      const bounded = withLeaseTried(expiry?.addedTo(verdict) ?? verdict, certain, history);
      return withFreedom(withLateRenewal(withExpiryTried(bounded, history), history), history);
    },
  };
}

interface Hold extends Tenure {
  /** The lease, less the share that is not relied on. */
  readonly lease: Nanos;
  /** The renewals that succeeded. */
  readonly renewals: Act[];
}

/** The error of an acquire that the store has refused because another client holds the lock. */
export const TAKEN = "the lock is taken";

function isRefusal(each: Operation<HoldsSignature>): boolean {
  return each.f === "try" ? each.output?.acquired === false : each.error?.endsWith(TAKEN) === true;
}

function leaseIn(history: History<HoldsSignature>): number | null {
  return history.byFunction("acquire").find(({ type }) => type === "ok")?.output?.leaseMs ?? null;
}

/**
 * Whether the store refused the lock during the hold, or a script sent another client for it. Such a client may also get
 * an error, as from a node that is cut off. The tries with which every run ends come too late to count.
 */
function hadRival({ begun, guaranteedUntil, endAsked }: Hold, history: History<HoldsSignature>): boolean {
  const endOfScript = history.nemesis.findLast(({ f }) => f === IDLE)?.index ?? -1;
  return history.client.some(
    (each) =>
      each.invokeIndex > begun.completeIndex &&
      ((isRefusal(each) && each.completeTime < guaranteedUntil && each.completeIndex < endAsked) ||
        (["try", "acquire"].includes(each.f) &&
          each.process !== begun.process &&
          each.invokeIndex < endOfScript)),
  );
}

/**
 * A lock that a client has left taken refuses every request, and no such refusal tests anything. Returns the excuse if
 * most requests of the run came after that.
 */
function mostlyAbandoned(holds: readonly Hold[], history: History<HoldsSignature>): Excused | undefined {
  const end = holds.reduce((latest, { endAsked }) => Math.max(latest, endAsked), -1);
  const requests = history.byFunction("acquire").filter((each) => each.type === "ok" || isRefusal(each));
  const futile = requests.filter(({ invokeIndex }) => invokeIndex > end).length;
  if (2 * futile <= requests.length || !mayBeHeld(history)) return undefined;
  return {
    guarantee: "mutual exclusion",
    unit: "requests for the lock",
    checked: requests.length - futile,
    causes: { "a client may have left the lock taken, and nobody got it again during the load": futile },
    remedy: "Give the lock a short lease, or make many short runs.",
  };
}

/**
 * Only a rival's request tests a lease. A lease that ends early shows only if a rival asks late in the lease, and a
 * renewal without effect only if a rival asks after the lease of the acquire has ended.
 */
function withLeaseTried(verdict: Verdict, holds: readonly Hold[], history: History<HoldsSignature>): Verdict {
  const leaseMs = leaseIn(history);
  if (leaseMs === null) return verdict;
  const refusals = history.client.filter(isRefusal);
  /** The longest times to a refusal during a hold: from the latest acquire or renewal, and from the acquire. */
  let [sinceGrant, sinceAcquire] = [0, 0];
  for (const { begun, renewals, endAsked, guaranteedUntil } of holds)
    for (let i = lowerBound(refusals, ({ invokeIndex }) => invokeIndex < begun.completeIndex); ; i++) {
      const rival = refusals[i];
      if (rival === undefined || rival.invokeIndex > endAsked || rival.invokeTime > guaranteedUntil) break;
      const grant =
        renewals[lowerBound(renewals, (each) => each.invokeIndex < rival.completeIndex) - 1] ?? begun;
      sinceGrant = Math.max(sinceGrant, rival.invokeTime - grant.invokeTime);
      sinceAcquire = Math.max(sinceAcquire, rival.invokeTime - begun.completeTime);
    }
  const lease = leaseMs * MILLISECOND;
  const whole = withBound(verdict, comesNear(sinceGrant, holds[0]?.lease ?? lease), {
    what: "the full length of the lease",
    why: "no rival asked for the lock late in a lease",
    detail: `only ${toldApart(sinceGrant, lease, seconds).join(" of ")} were tried`,
    remedy: "Use a shorter lease, or raise workloadOptions.holdMs to leaseMs and raise --duration.",
  });
  if (holds.every(({ renewals }) => renewals.length === 0)) return whole;
  return withBound(whole, sinceAcquire > lease, {
    what: "the effect of renewals",
    why: "no rival asked for a lock that had outlasted its first lease",
    remedy: "Use a lease of at most 10 s, and a --duration of many leases.",
  });
}

/** A store that renews a lost lock may do so only if the lock is free again, which is rare while rivals keep asking. */
function withLateRenewal(verdict: Verdict, history: History<HoldsSignature>): Verdict {
  if (leaseIn(history) === null || history.byFunction("renew").length === 0) return verdict;
  /** The process that got the lock last, and the event at which it had released the lock. */
  let [owner, freeSince] = [undefined as Process | undefined, Infinity];
  let [isTried, lastTried] = [false, -1];
  for (const each of history.client) {
    if (each.type !== "ok" || isRefusal(each)) continue;
    const { f, process, invokeIndex, completeIndex } = each;
    if (f === "acquire" || f === "try") {
      // A grant during the renewal may have come first.
      isTried ||= lastTried >= 0 && lastTried < invokeIndex;
      [owner, freeSince, lastTried] = [process, f === "try" ? completeIndex : Infinity, -1];
    } else if (f === "release" && process === owner) freeSince = completeIndex;
    else if (f === "renew" && process !== owner && freeSince < invokeIndex) lastTried = completeIndex;
  }
  return withBound(verdict, isTried || lastTried >= 0, {
    what: "the renewal of a lost lock",
    why: "no client renewed its lease after a rival had acquired and released the lock",
    remedy: "Run a script with the steps acquire, a wait for longer than the lease, try and renew.",
  });
}

/** Names the request whose lease covers the moment at which the lock was given to the other client. */
function reportOverlap({ begun, lease, renewals }: Hold, other: Act, findings: Findings): void {
  const covers = ({ invokeTime }: Act): boolean => invokeTime + lease > other.completeTime;
  const renewal = covers(begun) ? undefined : renewals.find(covers);
  const holders = holderFacts(begun, other);
  if (renewal === undefined) {
    const why = Number.isFinite(lease) ? ", and its lease cannot have expired" : "";
    const text = `${who(other)} acquired the lock while ${who(begun)} held it: the holder had not invoked its release${why}.`;
    const witness = [begun.invokeIndex, begun.completeIndex, other.completeIndex];
    findings.add("two holders at once", "mutual exclusion", witness, () => text, holders);
  } else if (renewal.invokeIndex > other.completeIndex)
    findings.add(
      "lost lock renewed",
      "mutual exclusion",
      [begun.completeIndex, other.completeIndex, renewal.invokeIndex, renewal.completeIndex],
      () => `${who(renewal)} renewed its lease after the lock had passed to ${who(other)}.`,
      { process: begun.process, otherProcess: other.process, against: other.completeIndex },
    );
  else
    findings.add(
      "two holders at once",
      "mutual exclusion",
      [begun.completeIndex, renewal.invokeIndex, renewal.completeIndex, other.completeIndex],
      () =>
        `${who(other)} acquired the lock although the renewal by ${who(renewal)} was acknowledged, and had at least ${seconds(renewal.invokeTime + lease - other.completeTime)} left.`,
      { ...holders, against: renewal.completeIndex },
    );
}

/** How long a lock may be refused after its last holder has gone. A lease may last longer than it has to. */
export function freedWithin(leaseMs: number | null): Nanos {
  return Math.round(10 * SECOND + (leaseMs === null ? 0 : 3 * leaseMs * MILLISECOND + 20 * SECOND));
}

/** A lock without a lease is free once every hold is released; one with a lease, also once that has expired. */
function checkFreed(history: History<HoldsSignature>, findings: Findings): void {
  const tries = history.byFunction("try");
  const last = tries.at(-1);
  if (last?.type !== "ok" || last.output.acquired) return;
  const { leaseMs } = last.output;
  if (leaseMs === null && mayBeHeld(history)) return;
  const refused = tries.slice(
    tries.findLastIndex(({ type, output }) => type !== "ok" || output.acquired) + 1,
  );
  const first = refused[0] ?? last;
  const waited = last.invokeTime - first.completeTime;
  if (waited <= freedWithin(leaseMs)) return;
  const done = history.client.filter((each) => each.type === "ok" && !isRefusal(each));
  const grant = done.findLast(({ f }) => f === "acquire" || f === "try");
  const ofHolder = done.filter(
    (each) => each.process === grant?.process && each.invokeIndex > grant.invokeIndex,
  );
  const hold = [grant, ...["renew", "release"].map((name) => ofHolder.findLast(({ f }) => f === name))];
  findings.add(
    "lock never freed",
    "liveness: progress",
    [...hold.flatMap((each) => each?.completeIndex ?? []), first.completeIndex, last.completeIndex],
    () => {
      const why = leaseMs === null ? "every hold had been released" : `its lease is ${leaseMs} ms`;
      return `After every fault was healed, the lock was refused ${refused.length} times in ${seconds(waited)}, last to ${who(last)}, although ${why}.`;
    },
    { elapsedNs: waited, against: first.completeIndex },
  );
}

/** Says so if nothing has shown that the lock is free in the end, and {@link checkFreed} could not demand it. */
function withFreedom(verdict: Verdict, history: History<HoldsSignature>): Verdict {
  const tries = history.byFunction("try");
  const isExcused =
    history.byFunction("acquire").some(({ output }) => output?.leaseMs === null) && mayBeHeld(history);
  if (tries.length === 0 && !isExcused) return verdict;
  return withBound(
    verdict,
    tries.some(({ output }) => output?.acquired),
    {
      what: "whether the lock becomes free in the end",
      why: isExcused
        ? "the lock has no lease, and a client may have left it held"
        : "no client tried for long enough",
    },
  );
}

/**
 * During the run, a lock must not be refused long after anybody can have acquired or renewed it. Where no client calls
 * `renew`, a holder may keep a session alive unseen, so its lease counts only once it has let go or is closed. A lease is
 * to blame only if its holder has not released the lock.
 */
function checkRefusals(history: History<HoldsSignature>, findings: Findings): Expiry {
  const { client } = history;
  const leaseMs = leaseIn(history);
  const ttl = (leaseMs ?? 0) * MILLISECOND;
  // The slack of this lock also covers a request that arrives after its timeout.
  const expiry = new Expiry(history, freedWithin(leaseMs) - ttl, {
    writes: client.filter((each) => each.type === "ok" || isRefusal(each)),
    errors: client.filter((each) => each.type !== "ok" && !isRefusal(each)),
    isNeverSeenGone: !hasSeenExpiry(history),
  });
  const isRenewedUnseen = history.byFunction("renew").length === 0;
  const holders = new Set<Process>();
  /** Of the operations so far, the last to end, and the one from which the limit counts. */
  let [busyUntil, since] = [-1, undefined as Operation | undefined];
  /** The last operation that may have taken the lock, unless its client has released the lock afterwards. */
  let taken: Operation | undefined;
  for (const [i, each] of client.entries()) {
    const { f, type, process, invokeIndex, completeIndex } = each;
    const isInDoubt = type === "info" || (f === "try" && type === "fail");
    // Without a lease, the lock may now be lost for good.
    if (isInDoubt && leaseMs === null) break;
    const isRelease = type === "ok" && (f === "release" || f === "try");
    const letsGo = (type === "info" || isRelease) && holders.delete(process);
    if (f === "acquire" && type === "ok") holders.add(process);
    if (isInDoubt || (f === "acquire" && type === "ok")) taken = laterOf(taken, each);
    else if (isRelease && taken?.process === process) taken = undefined;
    // Two clients that ask at once may both be refused, as when each gets half of the nodes.
    const isAlone = busyUntil < invokeIndex && completeIndex < (client[i + 1]?.invokeIndex ?? Infinity);
    busyUntil = Math.max(busyUntil, completeIndex);
    if (letsGo || !isRefusal(each)) since = leaseMs === null ? undefined : laterOf(since, each);
    else if (since === undefined) since = each;
    else if (isAlone && !((isRenewedUnseen || leaseMs === null) && holders.size > 0)) {
      const life = { ttl, renewals: [{ ...since, type: "ok" as const }] };
      if (taken !== undefined && leaseMs !== null)
        expiry.check("of the lock's holder", life, each, "was refused the lock", findings);
      else if (expiry.overdue(life, each) > 0) reportFreeLock(since, each, findings);
    }
  }
  return expiry;
}

function laterOf(one: Operation | undefined, other: Operation): Operation {
  return one && one.completeIndex > other.completeIndex ? one : other;
}

function reportFreeLock(since: Operation, refusal: Operation, findings: Findings): void {
  const elapsedNs = refusal.invokeTime - since.completeTime;
  findings.add(
    "free lock refused",
    "liveness: progress",
    [since.completeIndex, refusal.completeIndex],
    () =>
      `The lock was refused to ${who(refusal)}, although no client had held it for ${seconds(elapsedNs)}. No fault explains that.`,
    { elapsedNs },
  );
}

/** Whether a client got the lock while its last holder had not asked to release it. Nothing else shows that leases end. */
function hasSeenExpiry({ client }: History<HoldsSignature>): boolean {
  const grants = client.filter(({ f, type }) => f === "acquire" && type === "ok");
  const tries = client.filter((each) => each.f === "try" && each.output?.acquired);
  const ends = [...grants, ...tries].map(({ completeIndex }) => completeIndex).sort((a, b) => a - b);
  const open = new Map<Process, number>();
  /** Whether there was another grant after the grant at `from`, and before `until`. */
  const isTakenOver = (from: number, until: number): boolean =>
    (ends[lowerBound(ends, (end) => end <= from)] ?? Infinity) < until;
  for (const { f, type, process, invokeIndex, completeIndex } of client) {
    if (f === "renew" || (f === "acquire" && type !== "ok")) continue;
    if (isTakenOver(open.get(process) ?? Infinity, invokeIndex)) return true;
    if (f === "acquire") open.set(process, completeIndex);
    else open.delete(process);
  }
  return [...open.values()].some((from) => isTakenOver(from, Infinity));
}

function withExpiryTried(verdict: Verdict, history: History<HoldsSignature>): Verdict {
  if (leaseIn(history) === null) return verdict;
  return withExpirySeen(verdict, hasSeenExpiry(history), {
    why: "no client got the lock before its holder had released it",
    remedy: "Run a script with the steps acquire, a wait for three leases and 30 s, and try.",
  });
}

/** Whether an acquire may have taken effect without a release that succeeded. */
function mayBeHeld(history: History<HoldsSignature>): boolean {
  const holders = new Set<Process>();
  for (const { f, type, process } of history.client) {
    if (type === "info") return true;
    if (f === "acquire" && type === "ok" && holders.has(process)) return true;
    if (f === "acquire" && type === "ok") holders.add(process);
    else if (f === "try" && type === "fail") return true;
    else if (f !== "acquire" && f !== "renew" && type === "ok") holders.delete(process);
  }
  return holders.size > 0;
}

function holdsIn(history: History<HoldsSignature>, clockDrift: number): Hold[] {
  const holds: Hold[] = [];
  const current = new Map<Process, Hold>();
  for (const operation of history.client) {
    if (operation.f === "renew" && operation.type === "fail") continue;
    if (operation.f === "renew" && operation.output === true) {
      const hold = current.get(operation.process);
      hold?.renewals.push(operation);
      if (hold !== undefined) renew(hold, operation, hold.lease / SECOND, 0);
    } else if (operation.f !== "acquire") {
      const hold = current.get(operation.process);
      if (hold !== undefined) hold.endAsked = operation.invokeIndex;
      current.delete(operation.process);
    } else if (operation.type === "ok") {
      const { token, leaseMs } = operation.output;
      const ttl = leaseMs === null ? Number.POSITIVE_INFINITY : (leaseMs / 1000) * (1 - clockDrift);
      const tenure = begin(operation, { token: token ?? 0, ttl, renewed: 0 }, 0);
      const hold: Hold = { ...tenure, lease: ttl * SECOND, renewals: [] };
      holds.push(hold);
      current.set(operation.process, hold);
    }
  }
  return holds;
}
