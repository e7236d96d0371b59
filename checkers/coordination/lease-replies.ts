/**
 * What the store says of a lease that lives: the time that it has left, and its keys. A leader answers that by itself, and
 * a new leader starts the time afresh. So a response is checked only if one leader has served without a fault since
 * the grant. Times are those of the tester.
 */
import type { Verdict } from "../../core/checker.ts";
import { causesIn } from "../../core/history/causes.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import { withBound } from "../tried-bound.ts";
import type { LeaseCheckerOptions, LeaseSignature } from "./lease.ts";
import { seconds } from "./lease-lifetime.ts";

type Done<F extends keyof LeaseSignature> = OperationOf<LeaseSignature, F> & { readonly type: "ok" };
/** An operation that names a lease. */
type Use = OperationOf<LeaseSignature, "keepalive" | "inspect" | "revoke" | "put">;

/** Counts the responses that have reported a living lease. */
interface Replies {
  checked: number;
  /** The responses that a fault or an election may have changed. */
  disturbed: number;
  /** Those for which no client can tell whether there was an election. */
  withoutTerm: number;
}

export function checkReplies(
  history: History<LeaseSignature>,
  options: LeaseCheckerOptions,
  findings: Findings,
): Replies {
  const replies = { checked: 0, disturbed: 0, withoutTerm: 0 };
  const causes = causesIn(history);
  const done = history.client.filter((each) => each.type === "ok");
  const stamped = done.filter((each) => each.f === "put" || each.f === "read");
  const ended = stamped.toSorted((a, b) => a.completeIndex - b.completeIndex);
  const uses = groupBy(
    history.client.filter((each): each is Use => each.f !== "grant" && "lease" in each.input),
    ({ input }) => input.lease,
  );
  for (const grant of done.filter((each) => each.f === "grant")) {
    const before = ended[lowerBound(ended, (each) => each.completeIndex < grant.invokeIndex) - 1];
    const own = (uses.get(grant.output.lease) ?? []).filter(({ type }) => type !== "fail");
    for (const inspect of own) {
      if (inspect.f !== "inspect" || inspect.type !== "ok" || inspect.output.ttl < 0) continue;
      const after = stamped[lowerBound(stamped, (each) => each.invokeIndex < inspect.completeIndex)];
      const earlier = own.filter(({ invokeIndex }) => invokeIndex < inspect.completeIndex);
      if (earlier.some(({ f, type }) => f === "revoke" || (f === "keepalive" && type === "info"))) continue;
      if (causes({ from: grant.invokeTime, until: inspect.completeTime }).length > 0) replies.disturbed++;
      else if (before === undefined || after === undefined) replies.withoutTerm++;
      else if (before.output.term !== after.output.term) replies.disturbed++;
      else {
        replies.checked++;
        checkReply(grant, earlier, inspect, options, findings);
      }
    }
  }
  return replies;
}

/** Names the responses that `checkReplies` has left out. */
export function withReplies(verdict: Verdict, replies: Replies | undefined): Verdict {
  if (replies === undefined) return verdict;
  const { checked, disturbed, withoutTerm } = replies;
  const calm =
    checked + withoutTerm === 0
      ? verdict
      : withBound(verdict, checked > 0, {
          what: "the remaining TTL that a lease reports",
          why: "no response before its grant and after its inspect has named the leader's term",
          remedy: "In a script, add a read before the grant.",
        });
  if (disturbed === 0) return calm;
  return withBound(calm, false, {
    what: "the remaining TTL that a lease reports after an election or a fault",
    why: "a new leader may start a lease's time afresh",
  });
}

function checkReply(
  grant: Done<"grant">,
  earlier: readonly Use[],
  inspect: Done<"inspect">,
  { clockSlack, expirySlack }: LeaseCheckerOptions,
  findings: Findings,
): void {
  const { lease, ttl } = grant.output;
  let [least, most] = [-Infinity, -Infinity];
  for (const each of [grant, ...earlier.filter((use) => use.f === "keepalive")]) {
    most = Math.max(most, each.completeTime + ttl * SECOND - inspect.invokeTime);
    if (each.completeIndex < inspect.invokeIndex && each.output?.ttl)
      least = Math.max(least, each.invokeTime + each.output.ttl * SECOND - inspect.completeTime);
  }
  const leftNs = inspect.output.ttl * SECOND;
  // A store rounds to whole seconds.
  const isShort = leftNs + SECOND + clockSlack < least;
  if (isShort || leftNs - SECOND > Math.max(0, most + expirySlack))
    findings.add(
      "wrong ttl",
      "lease: reports its state",
      [grant.completeIndex, inspect.completeIndex],
      () =>
        `${who(inspect)} was told that lease ${lease} had ${inspect.output.ttl} s left. By its TTL of ${ttl} s and its renewals, it had ${isShort ? `at least ${seconds(least)}` : `at most ${seconds(most)}`} left.`,
      { lease, leftNs },
    );
  // A lease that is about to expire may be losing its keys, and a leader may apply a put later than another node.
  if (least <= clockSlack) return;
  for (const put of earlier) {
    if (put.f !== "put" || put.type !== "ok" || inspect.output.keys.includes(put.input.key)) continue;
    if (put.completeTime + expirySlack / 2 < inspect.invokeTime)
      findings.add(
        "key not listed",
        "lease: reports its state",
        [put.completeIndex, inspect.completeIndex],
        () =>
          `${who(put)} had put ${put.input.key} under lease ${lease}, but the keys that ${who(inspect)} got for that lease lack it.`,
        { lease, key: put.input.key },
      );
  }
}
