/** What is asked of the reads of a set or a counter that may lag behind: that everybody has caught up in the end. */

import { Budget, type Checker } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation, OperationOf } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import type { Replicas } from "../convergence/replicas.ts";
import type { Ledger } from "../durability/ledger.ts";
import { Findings } from "../findings.ts";

type Adding<Out extends Json> = {
  add: { in: number; out: null };
  read: { in: null; out: Out };
};
type Read<Out extends Json> = OperationOf<Adding<Out>, "read"> & { readonly type: "ok" };

/** For an object that `read` returns whole, and that every other function changes. */
export function wholeLedger<S extends Signature>(kind: "set" | "value"): Ledger<S> {
  return {
    ...(kind === "set" && {
      isSet: true,
      normalise: (elements) => [...new Set(elements as readonly number[])].sort((a, b) => a - b),
    }),
    entriesOf(history) {
      const client = history.client as readonly Operation[];
      return {
        // The argument of a write is no value of the whole, except as an element.
        writes: client.flatMap((by) =>
          by.f === "read" ? [] : { key: "", value: kind === "set" ? by.input : null, by },
        ),
        reads: client.flatMap((by) => (by.f === "read" ? { key: "", value: by.output, by } : [])),
      };
    },
  };
}

interface LastReads<Out extends Json> {
  /** The reads that must be complete, in the order of their invocation. */
  readonly due: readonly Read<Out>[];
  /** The reads that came before the deadline. If they are incomplete, the verdict is unknown. */
  readonly early: readonly Read<Out>[];
}

/**
 * The last of each node's final reads. The history of another tool has no `replicas`, since its deadline is unknown. Its
 * last reads are those after which their processes did nothing more, and that began when no write was in progress any more.
 */
export function lastReads<Out extends Json>(
  history: History<Adding<Out>>,
  replicas?: Replicas<Adding<Out>>,
): LastReads<Out> {
  if (replicas !== undefined) {
    const last = (replicas.finalReads(history)?.keys[0]?.last ?? []).map(({ by }) => by as Read<Out>);
    last.sort((a, b) => a.invokeIndex - b.invokeIndex);
    const due = last.filter((read) => replicas.isDue(history, read));
    return { due, early: last.filter((read) => !due.includes(read)) };
  }
  if (history.columns.unfinished) return { due: [], early: [] };
  const last = new Map(history.client.map(({ process, invokeIndex }) => [process, invokeIndex]));
  let end = -1;
  const deletes = (history as unknown as History).byFunction("delete");
  for (const { invokeIndex, completeIndex } of [...history.byFunction("add"), ...deletes])
    end = Math.max(end, Number.isFinite(completeIndex) ? completeIndex : invokeIndex);
  const due = history
    .byFunction("read")
    .filter((read) => read.type === "ok")
    .filter(({ process, invokeIndex }) => invokeIndex > end && last.get(process) === invokeIndex);
  return { due, early: [] };
}

/** The doubt about a run whose system could not be read after the healing. Earlier reads do not show what the last faults took. */
export function doubtOfEnd<Out extends Json>(history: History<Adding<Out>>): string | undefined {
  const healed = history.nemesis.findLast(({ f, type }) => f === "heal-all" && type !== "invoke");
  if (healed === undefined) return undefined;
  const reads = history.byFunction("read").filter(({ invokeIndex }) => invokeIndex > healed.index);
  const isUnreadable =
    reads.length === 0 ? "unserving" in fields(healed.value) : reads.every(({ type }) => type !== "ok");
  return isUnreadable ? "no final read succeeded, so a loss may have gone unseen" : undefined;
}

/** Lets `check` examine the early reads. If it objects, this returns the doubt, and the evidence that {@link mayBeStale} reads. */
export function doubtOfEarly<S extends Signature>(
  history: History<S>,
  replicas: Replicas<S> | undefined,
  check: (findings: Findings) => void,
): { readonly doubt?: string; readonly evidence?: { readonly mayBeStale: true } } {
  if (replicas === undefined) return {};
  const findings = new Findings();
  check(findings);
  const wrong = findings.anomalies[0]?.explanation.replace(/\.$/, "");
  if (wrong === undefined) return {};
  return { doubt: `${wrong}; but ${replicas.whyUndecided(history)}`, evidence: { mayBeStale: true } };
}

/** Whether the last reads are wrong by this checker of a set or a counter, but may yet become right. */
export function mayBeStale<S extends Signature>(checker: Checker<S>, history: History<S>): boolean {
  const { validity, evidence = null } = checker.check(history, new Budget(0));
  return validity === "unknown" && fields(evidence).mayBeStale === true;
}
