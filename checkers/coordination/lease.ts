/**
 * Leases: alive as long as guaranteed, dead soon after, and their keys with them.
 *
 * A lease is *sure to live* until its ttl after the invocation of the grant or of the last keepalive that
 * succeeded, unless its revocation was invoked before. It is *sure to be dead* once a revocation was
 * acknowledged. Keys are put once, each under one lease, so a missing key can only have gone with its lease;
 * reads carry the store's revision, and one revision must separate a lease's keys from their absence.
 * expiry.ts decides by when a lease must be gone during a run. Times are those of the tester.
 */
import type { Checker, Verdict } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";
import { Expiry, type LeaseLife, longestExtension, withExpirySeen } from "./expiry.ts";
import { type Act, firstHeardOf } from "./lease-lifetime.ts";
import { checkRecalls, withRecalls } from "./lease-recalls.ts";
import { checkReplies, withReplies } from "./lease-replies.ts";
import { checkRevisionOrder, firstToReach, type Stamp } from "./revision-order.ts";

const SECOND = 1_000_000_000;

export type LeaseSignature = {
  /** `ttl` in seconds. The member chooses the id, unless one is asked for. */
  grant: {
    in: { readonly ttl: number; readonly lease?: string };
    out: { readonly lease: string; readonly ttl: number };
  };
  /** `ttl` 0: there is no such lease. */
  keepalive: { in: { readonly lease: string }; out: { readonly ttl: number } };
  /** `ttl` -1: there is no such lease. */
  inspect: {
    in: { readonly lease: string };
    out: { readonly ttl: number; readonly keys: readonly string[] };
  };
  /** `revision` is the store's after the revocation. */
  revoke: { in: { readonly lease: string }; out: { readonly revision: number } };
  /** Each key is put at most once. */
  put: {
    in: { readonly lease: string; readonly key: string };
    out: { readonly revision: number; readonly term: number };
  };
  /**
   * All keys with their leases, linearizable, and the revision of that state. `term` is that of the leader, who is one
   * member for a whole term. `settled`: the cluster had no faults for the longest ttl and the slack, so that every
   * lease that was not renewed must be gone.
   */
  read: {
    in: { readonly settled: boolean };
    out: {
      readonly revision: number;
      readonly term: number;
      readonly leases: { readonly [key: string]: string };
    };
  };
  /** All keys as they were at a past revision. Null if the store refuses, as after a compaction. */
  recall: { in: { readonly revision: number }; out: { readonly keys: readonly string[] | null } };
};

export interface LeaseCheckerOptions {
  /** The revision of the empty store. It is not known for the history of another tool. */
  readonly firstRevision?: number;
  /** How much earlier than guaranteed a lease may expire: for servers whose clocks run fast. */
  readonly clockSlack: Nanos;
  /** How much later than its ttl a lease must have gone. Elections start leases afresh. */
  readonly expirySlack: Nanos;
}

type Read = OperationOf<LeaseSignature, "read"> & { readonly type: "ok" };
type AttemptedPut = OperationOf<LeaseSignature, "put">;
type Put = AttemptedPut & { readonly type: "ok" };

/** The leases whose keys a read has found, and the puts of those keys that the read cannot have seen. */
interface Shown {
  readonly leases: Lease[];
  readonly impossible: AttemptedPut[];
}

interface Lease {
  readonly id: string;
  readonly grant: Act;
  /** Sure to live until then, not counting revocations. */
  aliveUntil: Nanos;
  /** The grant or keepalive that makes it so. */
  renewal: Act;
  /** Cannot live longer than its ttl after this: the completion of the last grant or keepalive, successful or unknown. */
  lastRenewal: Nanos;
  readonly renewals: LeaseLife["renewals"][number][];
  ttl: number;
  /** What a new leader may add to the ttl. */
  readonly extension: Nanos;
  /** Index of the first invocation of a revocation whose effect cannot be excluded. */
  revokeAsked: number;
  /** The first revocation that was acknowledged. */
  revoked: (Act & { readonly revision: number }) | undefined;
  readonly puts: Put[];
  /** Highest revision at which a read showed a key of it, and lowest at which one lacked a key. */
  present: { readonly revision: number; readonly key: string; readonly read: Read } | undefined;
  absent:
    | { readonly revision: number; readonly key: string; readonly read: Read; readonly put: Put }
    | undefined;
}

/** A client may choose the id of a lease that has ended, but this checker identifies leases by their ids. */
const AMBIGUOUS: Verdict = {
  checker: "lease",
  validity: "unknown",
  reason: "two grants request the same id: give each an id of its own, or none",
  checked: 0,
  anomalies: [],
};

export function leaseChecker(options: LeaseCheckerOptions): Checker<LeaseSignature> {
  return {
    name: "lease",
    check(history: History<LeaseSignature>) {
      const chosen = history
        .byFunction("grant")
        .flatMap(({ type, input }) => (type === "fail" ? [] : (input.lease ?? [])));
      if (new Set(chosen).size < chosen.length) return AMBIGUOUS;
      const findings = new Findings();
      const leases = collectLeases(history, findings);
      const evidence = { granted: leases.size, revoked: 0, seenExpired: 0 };
      checkKeepalives(history, leases, options, findings);
      checkInspections(history, leases, options, findings);
      const shown = checkReads(history, leases, options, findings);
      const expiry = checkExpiry(history, leases, shown, options, findings);
      for (const lease of leases.values()) {
        if (lease.revoked !== undefined) evidence.revoked++;
        else if (lease.absent !== undefined) evidence.seenExpired++;
        checkTogether(lease, findings);
      }
      const stamps = stampsOf(history);
      if (findings.none) checkRevisionOrder(stamps, findings, options.firstRevision);
      if (findings.none) checkEnds(leases, stamps, options, findings);
      if (findings.none)
        for (const read of history.byFunction("read"))
          if (read.type === "ok")
            for (const put of shown.get(read)?.impossible ?? []) reportOrigin(put, read, findings);
      const replies = findings.none ? checkReplies(history, options, findings) : undefined;
      if (findings.none) checkRecalls(history, findings);
      const observed = observedIn(history, leases);
      const doubt =
        ungrantedIn(history, leases) ?? (leases.size > 0 && observed === 0 ? UNOBSERVED : undefined);
      const found = findings.verdict("lease", observed, "leases", { doubt, evidence });
      const verdict =
        found.validity === "unknown" && doubt !== undefined ? { ...found, reason: doubt } : found;
      const rest = "the minimum lifetime of leases";
      const isSeen = expiry.hasFoundGone || isReportedExpired(history, leases);
      const bounded = withExpirySeen(expiry.addedTo(verdict, rest), isSeen, {
        why: "no client saw a lease end that was not revoked",
        remedy: "Raise --duration, or let a script wait until a lease has expired.",
        rest,
      });
      return withRecalls(withReplies(bounded, replies), history);
    },
  };
}

const UNOBSERVED =
  "no client observed a lease after its grant; add an inspect, a keepalive or a put if the plan has a script, and otherwise raise --duration";

/** Counts the leases of which a response has said whether they live. A grant alone cannot show a wrong lifetime. */
function observedIn({ client }: History<LeaseSignature>, leases: ReadonlyMap<string, Lease>): number {
  const asked = new Set<string>();
  for (const each of client)
    if (each.type === "ok" && (each.f === "inspect" || each.f === "keepalive")) asked.add(each.input.lease);
  return [...leases.values()].filter(({ id, present, absent }) => asked.has(id) || present || absent).length;
}

/** Whether the store has said of a lease that it is gone, before any client had asked to revoke it. A lease may have no keys. */
function isReportedExpired({ client }: History<LeaseSignature>, leases: ReadonlyMap<string, Lease>): boolean {
  return client.some((each) => {
    if (each.type !== "ok" || (each.f !== "inspect" && each.f !== "keepalive")) return false;
    const lease = leases.get(each.input.lease);
    if (lease === undefined || lease.grant.completeIndex > each.invokeIndex) return false;
    return lease.revokeAsked > each.completeIndex && each.output.ttl < (each.f === "inspect" ? 0 : 1);
  });
}

/** No rule applies to a call for a lease that nobody has granted, so a script with such a call tests less than it says. */
function ungrantedIn(
  history: History<LeaseSignature>,
  leases: ReadonlyMap<string, Lease>,
): string | undefined {
  const requested = new Set(history.byFunction("grant").map(({ input }) => input.lease));
  for (const each of history.client) {
    if (each.f === "grant" || each.f === "read" || each.f === "recall") continue;
    const id = each.input.lease;
    if (!leases.has(id) && !requested.has(id))
      return `the call ${each.f} names lease ${id}, which no grant has requested or returned; in a script, add lease: "${id}" to the value of the grant`;
  }
  return undefined;
}

function stampsOf({ client }: History<LeaseSignature>): Stamp[] {
  const stamps: Stamp[] = [];
  for (const by of client)
    if (by.type === "ok" && (by.f === "put" || by.f === "read" || by.f === "revoke"))
      stamps.push({ by, revision: by.output.revision, isWrite: by.f === "put" });
  return stamps;
}

/** A lease whose key is gone at a revision had ended when the first response named that revision. */
function checkEnds(
  leases: ReadonlyMap<string, Lease>,
  stamps: readonly Stamp[],
  options: LeaseCheckerOptions,
  findings: Findings,
): void {
  const firstAt = firstToReach(stamps);
  for (const lease of leases.values()) {
    const { absent } = lease;
    const by = absent && firstAt(absent.revision);
    if (absent === undefined || by === undefined) continue;
    const how = `saw the store reach revision ${absent.revision}, at which ${who(absent.read)} found its key ${absent.key} gone`;
    checkDead(lease, by, how, options, findings, absent.put);
  }
}

/** A key that is read was put by then, by a request that did not fail. */
function isOrigin(put: AttemptedPut, read: Read): boolean {
  return (
    put.type !== "fail" &&
    put.invokeIndex <= read.completeIndex &&
    (put.output?.revision ?? 0) <= read.output.revision
  );
}

function reportOrigin(put: AttemptedPut, read: Read, findings: Findings): void {
  const { key, lease } = put.input;
  const { revision } = read.output;
  const found = (): string => `${who(read)} found ${key} at revision ${revision}, but its put by ${who(put)}`;
  const witness = [put.completeIndex, read.completeIndex];
  if (put.type === "fail")
    findings.add("aborted read", "lease: keys stay attached", witness, () => `${found()} had failed.`, {
      key,
      value: lease,
    });
  else
    findings.add(
      "read from the future",
      "lease: keys stay attached",
      witness,
      () => `${found()} came later.`,
      {
        key,
        revision,
        seenRevision: put.output?.revision,
      },
    );
}

function collectLeases(history: History<LeaseSignature>, findings: Findings): ReadonlyMap<string, Lease> {
  const leases = new Map<string, Lease>();
  const extension = longestExtension(history.byFunction("grant").flatMap(({ output }) => output?.ttl ?? []));
  for (const grant of history.byFunction("grant")) {
    if (grant.type !== "ok") continue;
    const { lease: id, ttl } = grant.output;
    const twin = leases.get(id);
    if (twin !== undefined) {
      findings.add(
        "lease id given twice",
        "lease: ids are unique",
        [twin.grant.completeIndex, grant.completeIndex],
        () => `${who(twin.grant)} and ${who(grant)} were both granted a lease with id ${id}.`,
        { lease: id },
      );
      continue;
    }
    leases.set(id, {
      id,
      grant,
      aliveUntil: grant.invokeTime + ttl * SECOND,
      renewal: grant,
      lastRenewal: grant.completeTime,
      renewals: [grant],
      ttl,
      extension,
      revokeAsked: Number.POSITIVE_INFINITY,
      revoked: undefined,
      puts: [],
      present: undefined,
      absent: undefined,
    });
  }
  for (const operation of history.client) {
    if (operation.f === "grant" || operation.f === "read" || operation.f === "recall") continue;
    const lease = leases.get(operation.input.lease);
    if (lease === undefined) continue;
    if (operation.f === "put" && operation.type === "ok") lease.puts.push(operation);
    else if (operation.f === "revoke" && operation.type !== "fail") {
      lease.revokeAsked = Math.min(lease.revokeAsked, operation.invokeIndex);
      if (operation.type === "ok" && operation.completeIndex < (lease.revoked?.completeIndex ?? Infinity))
        lease.revoked = { ...operation, revision: operation.output.revision };
    } else if (
      operation.f === "keepalive" &&
      (operation.type === "info" || (operation.output?.ttl ?? 0) > 0)
    ) {
      lease.lastRenewal = Math.max(lease.lastRenewal, operation.completeTime);
      lease.renewals.push(operation);
      if (operation.type !== "ok") continue;
      const until = operation.invokeTime + operation.output.ttl * SECOND;
      if (until <= lease.aliveUntil) continue;
      lease.aliveUntil = until;
      lease.renewal = operation;
    }
  }
  return leases;
}

/**
 * By the completion of `observation`, a client learnt that the lease no longer exists, perhaps because the key of `put`
 * was gone.
 */
function checkDead(
  lease: Lease,
  observation: Act,
  how: string,
  { clockSlack }: LeaseCheckerOptions,
  findings: Findings,
  put?: Put,
): void {
  if (lease.revokeAsked < observation.completeIndex || lease.grant.completeIndex > observation.invokeIndex)
    return;
  const { renewal } = lease;
  const isRenewedLater = renewal.invokeIndex > observation.completeIndex;
  const granted = lease.grant.invokeTime + lease.ttl * SECOND - observation.completeTime;
  // Within the time that it was granted for, it need not have come back: it was there all along.
  if (isRenewedLater && granted <= clockSlack) {
    findings.add(
      "lease came back",
      "lease: dead for ever",
      [observation.completeIndex, renewal.invokeIndex, renewal.completeIndex],
      () => `Lease ${lease.id}: ${who(observation)} ${how}, and later ${who(renewal)} renewed it.`,
      { lease: lease.id },
    );
    return;
  }
  const last = isRenewedLater ? lease.grant : renewal;
  const left = isRenewedLater ? granted : lease.aliveUntil - observation.completeTime;
  if (left <= clockSlack) return;
  findings.add(
    "gone early",
    "lease: alive for its ttl",
    [last.invokeIndex, last.completeIndex, ...keyOf(put), observation.completeIndex],
    () =>
      `Lease ${lease.id}, granted to ${who(lease.grant)} for ${lease.ttl} s${isRenewedLater ? "" : last === lease.grant ? " and not renewed since" : ` and renewed by ${who(last)}`}, had to live for ${(left / SECOND).toFixed(3)} s more when ${who(observation)} ${how}.${isRenewedLater ? ` It was there: ${who(renewal)} renewed it later.` : ""}`,
    { lease: lease.id, leftNs: left },
  );
}

function keyOf(put: Put | undefined): readonly number[] {
  return put === undefined ? [] : [put.completeIndex];
}

/**
 * A client learnt, after the invocation of `observation`, that the lease still lives. `since` is when the leader of
 * that time was first heard of: a new leader starts all leases afresh.
 */
function checkAlive(
  lease: Lease,
  observation: Act,
  since: Nanos,
  how: string,
  { expirySlack }: LeaseCheckerOptions,
  findings: Findings,
  put?: Put,
): void {
  const start = Math.max(lease.lastRenewal, since + lease.extension);
  const over = observation.invokeTime - (start + lease.ttl * SECOND + expirySlack);
  if (over <= 0) return;
  findings.add(
    "gone late",
    "lease: gone after its ttl",
    [lease.grant.completeIndex, lease.renewal.completeIndex, ...keyOf(put), observation.completeIndex],
    () =>
      `Lease ${lease.id}, granted to ${who(lease.grant)} for ${lease.ttl} s, was ${lease.renewal === lease.grant ? "never renewed" : `last renewed by ${who(lease.renewal)}`}. Counted from ${(start / SECOND).toFixed(3)} s, ${start > lease.lastRenewal ? "the longest possible election timeout after clients first saw this leader (a new one would count afresh)" : "the latest that its time can have begun"}, and with an allowance of ${expirySlack / SECOND} s, it had to be gone by ${((observation.invokeTime - over) / SECOND).toFixed(3)} s; but ${(over / SECOND).toFixed(3)} s after that, ${who(observation)} ${how}.`,
    { lease: lease.id, elapsedNs: over },
  );
}

/** The signs of life before the settled reads. A lease that lives after its revocation breaks other rules. */
function checkExpiry(
  history: History<LeaseSignature>,
  leases: ReadonlyMap<string, Lease>,
  shown: ReadonlyMap<Read, Shown>,
  { expirySlack }: LeaseCheckerOptions,
  findings: Findings,
): Expiry {
  const done = history.client.filter((each) => each.type === "ok");
  const writes = done.filter(({ f }) => f === "grant" || f === "put" || f === "revoke");
  const stamped = done.filter((each) => each.f === "put" || each.f === "read");
  const lists = stamped.filter(({ f }) => f === "read");
  const byTerm = new Expiry(history, expirySlack, { writes, stamped, lists });
  // The other responses name no term, so they may come from a former leader, or from one that nobody has heard of.
  const byFaults = new Expiry(history, expirySlack, { writes });
  const alive = (id: string, look: Act, how: string, hasTerm: boolean, isSettled = false): void => {
    const lease = leases.get(id);
    if (lease === undefined || (lease.revoked?.invokeIndex ?? Infinity) < look.completeIndex) return;
    const life = { ttl: lease.ttl * SECOND, renewals: lease.renewals };
    if (isSettled) byTerm.foundAlive(life, look);
    else if (hasTerm || byFaults.overdue(life, look) > 0) byTerm.check(id, life, look, how, findings);
  };
  for (const look of done)
    if (look.f === "put") alive(look.input.lease, look, "put a key under it", true);
    else if (look.f === "keepalive" && look.output.ttl > 0)
      alive(look.input.lease, look, "renewed it", false);
    else if (look.f === "inspect" && look.output.ttl >= 0)
      alive(look.input.lease, look, "found it alive", false);
    else if (look.f === "read" && !byTerm.isStale(look))
      for (const { id } of shown.get(look)?.leases ?? [])
        alive(id, look, "still read its keys", true, look.input.settled);
  for (const { ttl, renewals, absent, revokeAsked } of leases.values())
    if (absent && revokeAsked > absent.read.completeIndex)
      byTerm.foundGone({ ttl: ttl * SECOND, renewals }, absent.read);
  return byTerm;
}

function checkKeepalives(
  history: History<LeaseSignature>,
  leases: ReadonlyMap<string, Lease>,
  options: LeaseCheckerOptions,
  findings: Findings,
): void {
  for (const keepalive of history.byFunction("keepalive")) {
    const lease = leases.get(keepalive.input.lease);
    if (lease === undefined || keepalive.type !== "ok") continue;
    if (keepalive.output.ttl <= 0) {
      checkDead(lease, keepalive, "renewed it and got TTL 0 (not found)", options, findings);
      continue;
    }
    // Success renews: only what was known before it can prove that it came too late.
    const { revoked } = lease;
    if (revoked !== undefined && revoked.completeIndex < keepalive.invokeIndex)
      findings.add(
        "keepalive of a revoked lease",
        "lease: dead once revoked",
        [revoked.completeIndex, keepalive.invokeIndex, keepalive.completeIndex],
        () =>
          `${who(revoked)} had revoked lease ${lease.id}, and later ${who(keepalive)} renewed it for ${keepalive.output.ttl} s.`,
        { lease: lease.id },
      );
  }
}

function checkInspections(
  history: History<LeaseSignature>,
  leases: ReadonlyMap<string, Lease>,
  options: LeaseCheckerOptions,
  findings: Findings,
): void {
  const firstHeard = firstHeardOf([...history.byFunction("read"), ...history.byFunction("put")]);
  const settled = history.byFunction("read").find(({ type, input }) => type === "ok" && input.settled);
  for (const inspect of history.byFunction("inspect")) {
    const lease = leases.get(inspect.input.lease);
    if (lease === undefined || inspect.type !== "ok") continue;
    if (inspect.output.ttl < 0)
      checkDead(lease, inspect, "requested its TTL and got not found", options, findings);
    else if (settled?.type === "ok" && settled.completeIndex < inspect.invokeIndex) {
      // The lease was alive during that read too, which has named the leader.
      const since = firstHeard.get(settled.output.term) ?? settled.completeTime;
      const then = { ...inspect, invokeTime: settled.invokeTime };
      checkAlive(lease, then, since, "found it alive", options, findings);
    }
  }
}

/**
 * Reads are processed by revision. The first that lacks a key of a lease shows all that absences can, so each read
 * examines only the leases that still had their keys before.
 */
function checkReads(
  history: History<LeaseSignature>,
  leases: ReadonlyMap<string, Lease>,
  options: LeaseCheckerOptions,
  findings: Findings,
): ReadonlyMap<Read, Shown> {
  const shown = new Map<Read, Shown>();
  const attempts = new Map(history.byFunction("put").map((put) => [put.input.key, put]));
  const firstHeard = firstHeardOf([...history.byFunction("read"), ...history.byFunction("put")]);
  const reads = history.byFunction("read").filter((read) => read.type === "ok");
  reads.sort((a, b) => a.output.revision - b.output.revision || a.completeIndex - b.completeIndex);

  const waiting = [...leases.values()].filter((lease) => lease.puts.length > 0);
  for (const { puts } of waiting) puts.sort((a, b) => a.output.revision - b.output.revision);
  waiting.sort((a, b) => firstRevision(b) - firstRevision(a));
  let attached: Lease[] = [];
  for (const read of reads) {
    shown.set(read, checkPresent(read, leases, attempts, firstHeard, options, findings));
    const { revision, leases: present } = read.output;
    for (
      let next = waiting.at(-1);
      next !== undefined && firstRevision(next) <= revision;
      next = waiting.at(-1)
    )
      attached.push(waiting.pop() as Lease);
    attached = attached.filter((lease) => {
      const put = lease.puts.find((p) => p.output.revision <= revision && present[p.input.key] === undefined);
      if (put === undefined) return true;
      const { key } = put.input;
      lease.absent = { revision, key, read, put };
      checkDead(
        lease,
        read,
        `read all keys at revision ${revision} and its key ${key} was gone`,
        options,
        findings,
        put,
      );
      return false;
    });
  }
  return shown;
}

function firstRevision(lease: Lease): number {
  return lease.puts[0]?.output.revision ?? Number.POSITIVE_INFINITY;
}

function checkPresent(
  read: Read,
  leases: ReadonlyMap<string, Lease>,
  attempts: ReadonlyMap<string, AttemptedPut>,
  firstHeard: ReadonlyMap<number, Nanos>,
  options: LeaseCheckerOptions,
  findings: Findings,
): Shown {
  const shown: Shown = { leases: [], impossible: [] };
  const { revision, leases: owners } = read.output;
  for (const key of Object.keys(owners)) {
    const owner = owners[key] as string;
    const put = attempts.get(key);
    if (put !== undefined && !isOrigin(put, read)) shown.impossible.push(put);
    const asked = put?.input.lease;
    if (owner !== asked)
      findings.add(
        "wrong lease",
        "lease: keys stay attached",
        [read.completeIndex],
        () =>
          `${who(read)} found ${key} under lease ${owner}, but it was ${asked === undefined ? "never put" : `put under ${asked}`}.`,
        { key, lease: owner },
      );
    const lease = leases.get(owner);
    if (lease === undefined) continue;
    if (lease.present?.read !== read) shown.leases.push(lease);
    lease.present = { revision, key, read };
    if (read.input.settled)
      checkAlive(
        lease,
        read,
        firstHeard.get(read.output.term) ?? read.completeTime,
        `still read its key ${key} at revision ${revision}`,
        options,
        findings,
        lease.puts.find(({ input }) => input.key === key),
      );
  }
  return shown;
}

/** All keys of a lease go at one revision: no key is seen at or after a revision at which another was missing. */
function checkTogether(lease: Lease, findings: Findings): void {
  const { present, absent, revoked } = lease;
  if (present !== undefined && absent !== undefined && present.revision >= absent.revision)
    findings.add(
      "keys parted from their lease",
      "lease: all keys go at once",
      [absent.put.completeIndex, absent.read.completeIndex, present.read.completeIndex],
      () =>
        absent.read === present.read
          ? `${who(absent.read)} read, at revision ${absent.revision}, key ${present.key} of lease ${lease.id}, but no longer its key ${absent.key}.`
          : `Key ${absent.key} of lease ${lease.id} was gone for ${who(absent.read)} at revision ${absent.revision}, but key ${present.key} of the same lease was there for ${who(present.read)} at revision ${present.revision}.`,
      { lease: lease.id, keys: [absent.key, present.key], against: absent.read.completeIndex },
    );
  if (revoked === undefined) return;
  if (present !== undefined && present.revision >= revoked.revision)
    findings.add(
      "key outlived its lease",
      "lease: all keys go at once",
      [revoked.completeIndex, present.read.completeIndex],
      () =>
        `${who(revoked)} revoked lease ${lease.id} at revision ${revoked.revision}, but ${who(present.read)} read its key ${present.key} at revision ${present.revision}.`,
      { lease: lease.id, key: present.key },
    );
  for (const put of lease.puts) {
    if (put.output.revision <= revoked.revision && put.invokeIndex < revoked.completeIndex) continue;
    findings.add(
      "put under a revoked lease",
      "lease: dead once revoked",
      [revoked.completeIndex, put.invokeIndex, put.completeIndex],
      () =>
        `${who(revoked)} had revoked lease ${lease.id} at revision ${revoked.revision}, but ${who(put)} put ${put.input.key} under it at revision ${put.output.revision}.`,
      { lease: lease.id, key: put.input.key },
    );
  }
}
