/**
 * Finds the leaders and the holders of locks whose leases should have expired. Their responses name no term of the store,
 * so every fault and every error starts a lease's time afresh (expiry.ts).
 */

import type { Verdict } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { GAVE_UP } from "../../core/timeline/requests.ts";
import type { Findings } from "../findings.ts";
import type { ElectionSignature } from "./election.ts";
import { Expiry, type LeaseLife, withExpirySeen } from "./expiry.ts";
import type { Overlap, Tenure } from "./lease-lifetime.ts";
import type { LockSignature } from "./mutual-exclusion.ts";

export { GAVE_UP };

/** Follows that error, with an id, if the client has seen the lease at the head of the line shortly before. */
export const BEHIND = " behind lease ";
/** Follows that error if the client has seen a key ahead of its own, and has not looked at that key's lease. */
export const BEHIND_ANOTHER = " behind another client";
/** Follows that error if the client itself was at the head of the line. */
export const AT_HEAD = " at the head of the line";

export function gaveUp({ error }: { readonly error?: string | undefined }): boolean {
  return error?.startsWith(GAVE_UP) === true;
}

interface Lease extends LeaseLife {
  readonly name: string;
  readonly renewals: Operation[];
}

/** `f` is the function that grants a lease and waits in line. */
function expiryIn(history: History, f: string, slack: Nanos): Expiry {
  const writes = history.byFunction(f).filter((each) => each.type === "ok" || gaveUp(each));
  const errors = history.client.filter((each) => each.type !== "ok" && !gaveUp(each));
  return new Expiry(history, slack, { writes, errors });
}

/**
 * Clients give up most leases in time, so a lease that never expires shows only by chance. The verdict names that, unless
 * a rival has taken over from a tenure that had `outlived` its lease. A store may end a lease only when it refuses
 * a late renewal, so a takeover after such a renewal proves nothing.
 */
export function withTakeoverSeen(
  verdict: Verdict,
  history: History,
  outlived: readonly Overlap<Tenure, Tenure>[],
): Verdict {
  const refused = history.byFunction("keepalive").filter(({ output }) => !(Object(output).ttl > 0));
  const isUnprompted = ({ earlier: { begun }, news }: Overlap<Tenure, Tenure>): boolean =>
    !refused.some(
      ({ process, invokeIndex }) =>
        process === begun.process &&
        invokeIndex > begun.completeIndex &&
        invokeIndex < news.begun.completeIndex,
    );
  return withExpirySeen(verdict, outlived.some(isUnprompted), {
    why: "no client took over from one that had fallen silent",
    remedy:
      "Raise --duration, or run the workload `lease`; in a script, wait until the lease of a holder has expired, and then let a client on another node take over.",
  });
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
  const [held, byId] = [new Map<Process, Lease>(), new Map<string, LeaseLife>()];
  for (const each of history.client) {
    const own = held.get(each.process);
    if (each.f === "acquire" && each.type === "ok") {
      const lease = { name: each.output.lease, ttl: each.output.ttl * SECOND, renewals: [each] };
      held.set(each.process, lease);
      byId.set(lease.name, lease);
    } else if (each.f === "keepalive" && own) {
      if (each.type === "ok" && each.output.ttl > 0)
        expiry.check(own.name, own, each, "renewed it", findings);
      own.renewals.push(each);
    }
  }
  // A wait in vain shows a lease only if the client has seen it. The store may also be slow, or have lost a wake-up.
  const [lost, ttl] = [acquires.filter(({ type }) => type !== "ok"), longestTtl(acquires)];
  for (const each of lost) {
    const id = each.error?.split(BEHIND)[1];
    if (id === undefined) continue;
    // No response has named this lease, so it may belong to any acquire that had begun when it was first seen.
    const life = byId.get(id) ?? { ttl, renewals: lastToEnd(lost, each) };
    byId.set(id, life);
    expiry.check(id, life, each, "found it at the head of the line for the lock", findings);
  }
  return expiry;
}

/** Of the other operations that began before the end of `look`, the one that ended last, if there is any. */
function lastToEnd(operations: readonly Operation[], look: Operation): Operation[] {
  let last: Operation | undefined;
  for (const each of operations) {
    if (each.invokeIndex > look.completeIndex) break;
    if (each !== look && each.completeTime >= (last?.completeTime ?? 0)) last = each;
  }
  return last ? [last] : [];
}
