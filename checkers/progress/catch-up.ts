/**
 * Whoever lags catches up without new traffic: while no fault is active, a node that follows one leader must not stay
 * at one revision for long if a write with a later one has been acknowledged. Any step forward starts the wait again, so
 * a long backlog is no stall.
 */
import type { Checker } from "../../core/checker.ts";
import type { OperationOf } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { Findings } from "../findings.ts";
import { calmSince } from "./calm.ts";
import type { QuietSignature } from "./signature.ts";

type Poll = OperationOf<QuietSignature, "poll"> & { readonly type: "ok" };
type Put = OperationOf<QuietSignature, "put"> & { readonly type: "ok" };

/** A wait counts only as far as polls cover it: this much for each, however long a stalled machine made it. */
const PER_POLL: Nanos = SECOND;

interface Lag {
  readonly first: Poll;
  readonly missed: Put;
  readonly calm: number;
  seen: Nanos;
  waited: Nanos;
}

export function catchUp(bound: Nanos): Checker<QuietSignature> {
  return {
    name: "catch-up",
    check(history) {
      const findings = new Findings();
      const calmAt = calmSince(history);
      const puts = history.byFunction("put").filter((put) => put.type === "ok");
      puts.sort((a, b) => a.completeIndex - b.completeIndex);
      const lags = new Map<NodeId | undefined, Lag>();
      let newest: Put | undefined;
      let next = 0;
      let checked = 0;
      let longest: Nanos = 0;
      for (const poll of history.byFunction("poll")) {
        if (poll.type !== "ok") continue;
        for (
          let put = puts[next];
          put !== undefined && put.completeIndex < poll.invokeIndex;
          put = puts[++next]
        )
          if (put.output.revision > (newest?.output.revision ?? 0)) newest = put;
        const calm = calmAt(poll.invokeIndex);
        if (newest === undefined || calm < 0 || calm !== calmAt(poll.completeIndex)) continue;
        checked++;
        const { revision, leader } = poll.output;
        const lag = lags.get(poll.node);
        if (revision >= newest.output.revision || leader === "0") lags.delete(poll.node);
        else if (lag === undefined || lag.calm !== calm || !isSame(lag.first, poll))
          lags.set(poll.node, { first: poll, missed: newest, calm, seen: poll.completeTime, waited: 0 });
        else if (poll.invokeTime > lag.seen && lag.waited <= bound) {
          lag.waited += Math.min(poll.invokeTime - lag.seen, PER_POLL);
          lag.seen = poll.invokeTime;
          longest = Math.max(longest, lag.waited);
          if (lag.waited > bound) report(lag, poll, findings);
        }
      }
      return findings.verdict("catch-up", checked, "polls without a fault in force", {
        evidence: { longestLagMs: Math.round(longest / 1e6) },
      });
    },
  };
}

function isSame({ output: a }: Poll, { output: b }: Poll): boolean {
  return a.revision === b.revision && a.term === b.term && a.leader === b.leader;
}

function report({ first, missed }: Lag, last: Poll, findings: Findings): void {
  const { revision, term } = last.output;
  const waited = ((last.invokeTime - first.completeTime) / SECOND).toFixed(1);
  findings.add(
    "lagging replica",
    "liveness: progress",
    [missed.completeIndex, first.completeIndex, last.completeIndex],
    () =>
      `A write was acknowledged with revision ${missed.output.revision}, and ${last.node} stayed at revision ${revision} for ${waited} s after it, with no fault in force and one leader in term ${term}.`,
    {
      replica: last.node,
      revision,
      missedRevision: missed.output.revision,
      elapsedNs: last.invokeTime - first.completeTime,
    },
  );
}
