/**
 * A value that only grows, read together with the store's time stamp, a revision: the later, the greater, for every
 * read and whoever made it. After Jepsen's monotonic test of FaunaDB
 * (jepsen-io/faunadb, src/jepsen/faunadb/monotonic.clj).
 *
 * It holds for reads that may be stale and for reads of the past: both must be true of the revision they name. A
 * linearizable operation must moreover not name an older revision than any that had ended before it began.
 */
import type { Checker } from "../../core/checker.ts";
import type { OperationOf } from "../../core/history/history.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { visitPrecedents } from "../precedence.ts";

/** A revision, and the value there. */
export type Stamped = readonly [revision: number, value: number];

export type MonotonicSignature = {
  /** Adds one. */
  inc: { in: null; out: Stamped };
  read: { in: null; out: Stamped };
  /** The value at a revision of the past. */
  "read-at": { in: number; out: Stamped };
};

export interface MonotonicOptions {
  /** False if reads may be stale. */
  readonly linearizable: boolean;
  /** The value before the first increment, if it is known. No value may then exceed what the increments have added. */
  readonly initial?: number;
}

type Seen = OperationOf<MonotonicSignature, "inc" | "read" | "read-at"> & { readonly type: "ok" };

export function monotonic({ linearizable, initial }: MonotonicOptions): Checker<MonotonicSignature> {
  return {
    name: "monotonic",
    check(history) {
      const findings = new Findings();
      const seen = history.client.filter((operation): operation is Seen => operation.type === "ok");
      const increments = seen.filter(({ f }) => f === "inc");
      checkGrowth(seen, findings);
      checkRealTime(
        seen.filter(({ f }) => f === "inc" || (linearizable && f === "read")),
        findings,
      );
      if (initial !== undefined) checkBound(seen, history.byFunction("inc"), initial, findings);
      return findings.verdict("monotonic", seen.length, "operations", {
        unexercised: increments.length === 0 ? "no increment succeeded, so nothing could go back" : undefined,
        evidence: { increments: increments.length, reads: seen.length - increments.length },
      });
    },
  };
}

/** In the order of revisions, values never fall, and every increment makes one that was not there before. */
function checkGrowth(seen: readonly Seen[], findings: Findings): void {
  // An increment comes before the reads of its own revision.
  const inOrder = [...seen].sort(
    (a, b) => a.output[0] - b.output[0] || Number(b.f === "inc") - Number(a.f === "inc"),
  );
  let earlier: Seen | undefined;
  for (const later of inOrder) {
    const before = earlier;
    earlier = later;
    if (before === undefined) continue;
    const [revision, value] = later.output;
    const [priorRevision, priorValue] = before.output;
    const witness = [before.completeIndex, later.completeIndex];
    if (revision === priorRevision && (value !== priorValue || later.f === "inc"))
      findings.add(
        "one revision, two values",
        "monotonic: one history",
        witness,
        () =>
          `${described(before)} ${priorValue} at revision ${revision}, and ${described(later)} ${value} at the same.`,
        { revision, ...(value !== priorValue && { value, otherValue: priorValue }) },
      );
    else if (value < priorValue)
      findings.add(
        "value went back",
        "monotonic: values grow",
        witness,
        () =>
          `${described(before)} ${priorValue} at revision ${priorRevision}, but ${described(later)} only ${value} at the later revision ${revision}.`,
        { value, earlierValue: priorValue },
      );
    else if (later.f === "inc" && value === priorValue)
      findings.add(
        "lost update",
        "monotonic: every increment counts",
        witness,
        () =>
          `${described(before)} ${priorValue} at revision ${priorRevision}, and ${described(later)} the same at the later revision ${revision}, although it added one.`,
        { repeated: value },
      );
  }
}

function checkBound(
  seen: readonly Seen[],
  increments: readonly OperationOf<MonotonicSignature, "inc">[],
  initial: number,
  findings: Findings,
): void {
  const possible = increments.filter(({ type }) => type !== "fail");
  for (const each of seen) {
    const [, value] = each.output;
    const count = lowerBound(possible, ({ invokeIndex }) => invokeIndex < each.completeIndex);
    if (value > initial + count || value < initial + Number(each.f === "inc"))
      findings.add(
        "value never written",
        "monotonic: every increment counts",
        [each.completeIndex],
        () =>
          `${described(each)} ${value}, but the value began at ${initial}, and ${count} increments had begun and did not fail.`,
        { value },
      );
  }
}

function checkRealTime(operations: readonly Seen[], findings: Findings): void {
  visitPrecedents(
    operations,
    ({ output: [revision] }) => revision,
    (later, earlier) => {
      const [revision, value] = later.output;
      const [priorRevision, priorValue] = earlier.output;
      if (revision >= priorRevision) return;
      findings.add(
        later.f === "inc" ? "revision did not grow" : "stale read",
        "monotonic: linearizability",
        [earlier.completeIndex, later.invokeIndex, later.completeIndex],
        () =>
          `${described(earlier)} ${priorValue} at revision ${priorRevision}, and had ended before ${who(later)} began; yet ${described(later)} ${value} at the earlier revision ${revision}.`,
        { revision, earlierRevision: priorRevision },
      );
    },
  );
}

function described(operation: Seen): string {
  return `${who(operation)} ${operation.f === "inc" ? "made it" : "read"}`;
}
