/**
 * Sequential consistency, seen through one pair of eyes: keys are written one after another, and read in the opposite
 * order. Once a read has found a key, the reads after it must find all keys that had been acknowledged before that one
 * was written. After Jepsen's sequential test of CockroachDB (jepsen-io/jepsen, cockroachdb/src/jepsen/cockroach/sequential.clj).
 */
import type { Checker } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";

export type SequentialSignature = {
  /** A part of a key, from 1 on. */
  write: { in: number; out: number };
  /** What was found of each part, the last part first; null for nothing. */
  read: { in: null; out: readonly Json[] };
};

type Write = OperationOf<SequentialSignature, "write">;

export const sequential: Checker<SequentialSignature> = {
  name: "sequential",
  check(history) {
    const findings = new Findings();
    const counts = { sawNothing: 0, sawSome: 0, sawAll: 0 };
    const writes = writesByPart(history);
    for (const read of history.byFunction("read")) {
      if (read.type !== "ok") continue;
      const found = read.output.findIndex((value) => value !== null);
      if (found === -1) counts.sawNothing++;
      else if (found === 0) counts.sawAll++;
      else counts.sawSome++;
      const known = writes.get(read.key);
      const { length } = read.output;
      const stray = read.output.findIndex((value, i) => value !== null && known?.has(length - i) === false);
      const unwritten = length - stray;
      if (stray !== -1)
        findings.add(
          "value never written",
          "sequential consistency",
          [read.completeIndex],
          () =>
            `${who(read)} found part ${unwritten} of key ${read.key ?? "?"}, but no write of that part took effect.`,
          { key: read.key, value: unwritten },
        );
      const pair = outOfOrder(read.output, known);
      if (pair === undefined) continue;
      const [missing, present] = pair;
      const earlier = known?.get(missing);
      const proof =
        earlier === undefined
          ? []
          : [earlier.invokeIndex, earlier.completeIndex, known?.get(present)?.invokeIndex ?? -1];
      findings.add(
        "writes out of order",
        "sequential consistency",
        [...proof, read.completeIndex],
        () =>
          `${who(read)} found part ${present} of key ${read.key ?? "?"} and, reading on, no part ${missing}, which ${earlier === undefined ? "was written before it" : `had been acknowledged to ${who(earlier)} before part ${present} was written`}.`,
        { key: read.key, element: missing, laterElement: present },
      );
    }
    const reads = counts.sawNothing + counts.sawSome + counts.sawAll;
    return findings.verdict("sequential", reads, "reads", {
      unexercised: reads === counts.sawNothing ? "no read found anything, so no order could show" : undefined,
      evidence: counts,
    });
  },
};

/** By key and part; of a part that was written more than once, the first that may have taken effect. */
function writesByPart(history: History<SequentialSignature>): Map<string | undefined, Map<number, Write>> {
  const keys = new Map<string | undefined, Map<number, Write>>();
  for (const write of history.byFunction("write")) {
    const parts = keys.get(write.key) ?? new Map<number, Write>();
    keys.set(write.key, parts);
    if (write.type !== "fail" && !parts.has(write.input)) parts.set(write.input, write);
  }
  return keys;
}

/**
 * A part that was not found and one that was found before that, if the first was surely written earlier. A history that
 * does not say when parts were written, as Jepsen's do not, is taken to have written them in order.
 */
function outOfOrder(
  output: readonly Json[],
  writes: ReadonlyMap<number, Write> | undefined,
): readonly [missing: number, present: number] | undefined {
  const isOrdered = (earlier: number, later: number): boolean => {
    if (writes === undefined) return true;
    const [first, second] = [writes.get(earlier), writes.get(later)];
    return first?.type === "ok" && second !== undefined && first.completeIndex < second.invokeIndex;
  };
  for (const [i, value] of output.entries()) {
    if (value === null) continue;
    const present = output.length - i;
    for (let j = output.indexOf(null, i); j !== -1; j = output.indexOf(null, j + 1))
      if (isOrdered(output.length - j, present)) return [output.length - j, present];
  }
  return undefined;
}
