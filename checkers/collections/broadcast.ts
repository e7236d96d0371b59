/** Broadcast: every message reaches every node in the end, and within limits if there are any. */
import type { Checker } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import { asSet } from "../catalogue/translations.ts";
import type { Replicas } from "../convergence/replicas.ts";
import { Findings } from "../findings.ts";
import { type SetSignature, setChecker } from "./set.ts";

export type BroadcastSignature = {
  broadcast: { in: number; out: null };
  read: { in: null; out: readonly number[] };
};

/** Milliseconds from the acknowledgement of a message to the last read that lacked it. */
export interface LatencyLimits {
  readonly maxMedianLatencyMs?: number | undefined;
  readonly maxLatencyMs?: number | undefined;
}

export function broadcastChecker(replicas: Replicas<BroadcastSignature>): Checker<BroadcastSignature> {
  const set = setChecker({ linearizable: false, replicas: replicas as unknown as Replicas<SetSignature> });
  return asSet(set as unknown as Checker) as unknown as Checker<BroadcastSignature>;
}

/** Compares the stable latencies that a checker of sets measures with the limits. */
export function stableLatency(
  measuring: Checker,
  { maxMedianLatencyMs, maxLatencyMs }: LatencyLimits,
): Checker {
  return {
    name: "stable-latency",
    check(history, budget) {
      const { checked, evidence = null } = measuring.check(history, budget);
      const quantiles = fields(fields(evidence).stableLatencies ?? null);
      const findings = new Findings();
      const within: string[] = [];
      for (const [name, measured, limit] of [
        ["median", quantiles["0.5"], maxMedianLatencyMs],
        ["maximum", quantiles["1"], maxLatencyMs],
      ] as const) {
        // The median of the beginning of a history says nothing of the whole.
        if (limit === undefined || typeof measured !== "number" || history.columns.unfinished) continue;
        if (measured <= limit) within.push(`${name} ${measured} ms, limit ${limit} ms`);
        else
          findings.add(
            "high latency",
            "limit on stable latency",
            [],
            () => `The ${name} stable latency is ${measured} ms; the limit is ${limit} ms.`,
            { quantile: name, elapsedNs: measured * 1e6, limitNs: limit * 1e6 },
          );
      }
      const verdict = findings.verdict("stable-latency", checked, "messages", {
        doubt: within.length === 0 ? "the run did not finish" : undefined,
      });
      return verdict.validity === "valid" ? { ...verdict, reason: within.join("; ") } : verdict;
    },
  };
}
