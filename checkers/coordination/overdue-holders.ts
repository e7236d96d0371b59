/**
 * Finds the leaders and the holders of locks whose leases should have expired. Their responses name no term of the store,
 * so every fault and every error starts a lease's time afresh (expiry.ts).
 */
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Findings } from "../findings.ts";
import type { ElectionSignature } from "./election.ts";
import { Expiry, type LeaseLife } from "./expiry.ts";
import type { LockSignature } from "./mutual-exclusion.ts";

/** The error of a client that has waited in line in vain, and has revoked its lease. */
export const GAVE_UP = "gave up waiting";
/** A client that waited so many times as long as the fastest acquire took was not merely impatient. */
const PATIENT = 10;

interface Lease extends LeaseLife {
  readonly name: string;
  readonly renewals: Operation[];
}

/** `f` is the function that grants a lease and waits in line. */
function expiryIn(history: History, f: string, slack: Nanos): Expiry {
  const writes = history.byFunction(f).filter(({ type, error }) => type === "ok" || error === GAVE_UP);
  const errors = history.client.filter(({ type, error }) => type !== "ok" && error !== GAVE_UP);
  return new Expiry(history, slack, { writes, errors });
}

/** The store may grant more than was requested, and the response that says so may be lost. */
function longestTtl(
  grants: readonly { input: { ttl: number }; output: { ttl: number } | undefined }[],
): Nanos {
  return grants.reduce((most, { input, output }) => Math.max(most, (output ?? input).ttl), 0) * SECOND;
}

export function checkOverdueLeaders(
  history: History<ElectionSignature>,
  slack: Nanos,
  findings: Findings,
): Expiry {
  const expiry = expiryIn(history as unknown as History, "campaign", slack);
  const longest = longestTtl(history.byFunction("campaign"));
  const [byProcess, byValue] = [new Map<Process, Lease>(), new Map<number | undefined, Lease | undefined>()];
  const looks: [Lease | undefined, Operation, string][] = [];
  for (const each of history.client) {
    const own = byProcess.get(each.process);
    if (each.f === "campaign" && each.type !== "fail") {
      const ttl = each.type === "ok" ? each.output.ttl * SECOND : longest;
      const lease = { name: `of client ${each.process}`, ttl, renewals: [each] };
      byProcess.set(each.process, lease);
      byValue.set(each.input.value, lease);
    } else if (each.f === "keepalive") {
      own?.renewals.push(each);
      if (each.type === "ok" && each.output.ttl > 0) looks.push([own, each, "renewed it"]);
    } else if (each.f === "proclaim") {
      byValue.set(each.input.value, own);
      if (each.output?.accepted) looks.push([own, each, "proclaimed a value under it"]);
    } else if (each.f === "observe")
      looks.push([byValue.get(each.output?.leader?.value), each, "still saw its owner lead"]);
  }
  for (const [lease, look, how] of looks) if (lease) expiry.check(lease.name, lease, look, how, findings);
  return expiry;
}

export function checkOverdueHolders(
  history: History<LockSignature>,
  slack: Nanos,
  findings: Findings,
): Expiry | undefined {
  const acquires = history.byFunction("acquire");
  // The lock has no lease.
  if (acquires.some(({ output }) => output?.lease === "0")) return undefined;
  const expiry = expiryIn(history as unknown as History, "acquire", slack);
  const durationOf = ({ invokeTime, completeTime }: Operation): Nanos => completeTime - invokeTime;
  const fastest = acquires.reduce(
    (least, each) => (each.type === "ok" ? Math.min(least, durationOf(each)) : least),
    Infinity,
  );
  const ttl = longestTtl(acquires);
  const held = new Map<Process, Lease>();
  for (const each of history.client) {
    const own = held.get(each.process);
    if (each.f === "acquire" && each.type === "ok")
      held.set(each.process, { name: each.output.lease, ttl: each.output.ttl * SECOND, renewals: [each] });
    else if (each.f === "keepalive" && own) {
      if (each.type === "ok" && each.output.ttl > 0)
        expiry.check(own.name, own, each, "renewed it", findings);
      own.renewals.push(each);
    }
  }
  // A client that waits does not learn whose lease is ahead of it, so all leases of the line count as one.
  let renewals: Operation[] = [];
  for (const each of history.client.toSorted((a, b) => positionOf(a) - positionOf(b)))
    if (each.error === GAVE_UP) {
      if (durationOf(each) >= PATIENT * fastest)
        expiry.check(
          "of the lock's holder",
          { ttl, renewals },
          each,
          "waited for the lock in vain",
          findings,
        );
    } else if (each.f === "acquire" || each.f === "keepalive") {
      if (each.type === "ok")
        renewals = renewals.filter(({ completeIndex }) => completeIndex > each.invokeIndex);
      renewals.push(each);
    }
  return expiry;
}

/** A wait in vain comes after every operation that began before its end. */
function positionOf({ error, invokeIndex, completeIndex }: Operation): number {
  return error === GAVE_UP ? completeIndex : invokeIndex;
}
