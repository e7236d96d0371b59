/**
 * Mutual exclusion by any lock. A hold lasts from the completion of its acquire to the invocation of its release; with a
 * lease, at most until the lease may have expired, counted from the invocation of the acquire. No two holds overlap,
 * and fencing tokens, if there are any, grow.
 */
import type { Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Process } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";
import { begin, judgeTokens, overlaps, type Tenure } from "./lease-lifetime.ts";

export type HoldsSignature = {
  /** Fails if the lock is taken. Null where the lock has no token, or does not expire. */
  acquire: { in: null; out: { readonly token: number | null; readonly leaseMs: number | null } };
  release: { in: null; out: null };
};

export interface LockCheckerOptions {
  /** The share of each lease that is not relied on. */
  readonly clockDrift: number;
}

const FENCES = { name: "fencing token went back", guarantee: "fencing tokens grow", office: "lock" };

export function lockChecker({ clockDrift }: LockCheckerOptions): Checker<HoldsSignature> {
  return {
    name: "lock",
    check(history) {
      const findings = new Findings();
      const holds = holdsIn(history, clockDrift);
      // A lease that may have expired before the response arrived gave no hold.
      const certain = holds.filter(({ begun, guaranteedUntil }) => guaranteedUntil > begun.completeTime);
      for (const { earlier, news: later } of overlaps(certain, certain, () => true).early)
        findings.add(
          "two holders at once",
          "mutual exclusion",
          [earlier.begun.invokeIndex, earlier.begun.completeIndex, later.begun.completeIndex],
          () => {
            const lease = Number.isFinite(earlier.guaranteedUntil)
              ? ", and its lease cannot have expired"
              : "";
            return `${who(later.begun)} acquired the lock while ${who(earlier.begun)} held it: that one had not begun to release it${lease}.`;
          },
        );
      const fenced = holds.filter(({ token }) => token > 0);
      judgeTokens(fenced, findings, FENCES);
      return findings.verdict("lock", certain.length, "holds of the lock", {
        doubt:
          certain.length === 1 ? "the lock was held only once, so no two holds could overlap" : undefined,
        evidence: { holds: holds.length, withToken: fenced.length },
      });
    },
  };
}

function holdsIn(history: History<HoldsSignature>, clockDrift: number): Tenure[] {
  const holds: Tenure[] = [];
  const current = new Map<Process, Tenure>();
  for (const operation of history.client) {
    if (operation.f === "release") {
      const hold = current.get(operation.process);
      if (hold !== undefined) hold.endAsked = operation.invokeIndex;
      current.delete(operation.process);
    } else if (operation.type === "ok") {
      const { token, leaseMs } = operation.output;
      const ttl = leaseMs === null ? Number.POSITIVE_INFINITY : (leaseMs / 1000) * (1 - clockDrift);
      const hold = begin(operation, { token: token ?? 0, ttl, renewed: 0 }, 0);
      holds.push(hold);
      current.set(operation.process, hold);
    }
  }
  return holds;
}
