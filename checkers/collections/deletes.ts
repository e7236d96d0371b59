/** The deletes of a set. Histories of sets that only grow have none. */
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Signature } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import { type Findings, who } from "../findings.ts";
import { type Bit, type BitWrite, linearizableBit, regularBit } from "./bit.ts";

type Read = Operation & { readonly output: readonly number[] };
type Level = "linearizable" | "regular" | "eventual";

const BITS: { readonly [level in Level]: (writes: readonly BitWrite[]) => Bit } = {
  linearizable: linearizableBit,
  regular: (writes) => regularBit(writes, () => true),
  // A node that has not heard of an add rightly deletes nothing. So a write is sure to replace only those of its node.
  eventual: (writes) => regularBit(writes, (later, earlier) => later.node === earlier.node),
};

function effective<S extends Signature>(history: History<S>, f: string): Operation[] {
  return (history as unknown as History).byFunction(f).filter(({ type }) => type !== "fail");
}

/** For each element, the first of its deletes that did not fail. */
export function firstDeletes<S extends Signature>(history: History<S>): Map<number, Operation> {
  return new Map(
    effective(history, "delete")
      .toReversed()
      .map((each) => [each.input as number, each]),
  );
}

/**
 * Checks each deleted element as a register of one bit, which its adds set and its deletes clear. What goes wrong before
 * an element's first delete, or without any add, is left to set.ts.
 */
export function checkDeleted<S extends Signature>(
  history: History<S>,
  reads: readonly Read[],
  level: Level,
  findings: Findings,
): void {
  const deletes = groupBy(effective(history, "delete"), ({ input }) => input as number);
  if (deletes.size === 0) return;
  const adds = groupBy(effective(history, "add"), ({ input }) => input);
  const isUnfinished = history.columns.unfinished === true;
  let open = [...deletes].map(([element, own]) => {
    const writes = [...own, ...(adds.get(element) ?? [])].map((by) => ({ by, value: by.f === "add" }));
    const from = Math.max(...[own, adds.get(element)].map((all) => all?.[0]?.invokeIndex ?? Infinity));
    return { element, writes, from, allows: BITS[level](writes) };
  });
  for (const read of reads.toSorted((a, b) => a.completeIndex - b.completeIndex)) {
    const values = new Set(read.output);
    open = open.filter(({ element, writes, from, allows }) => {
      if (allows(read, values.has(element))) return true;
      if (read.completeIndex > from) report(element, read, writes, reads, level, isUnfinished, findings);
      return false;
    });
  }
}

/** Under `eventual`, the last reads may keep an element that one node has added and another has deleted. */
export function ignoredDeletes<S extends Signature>(history: History<S>, last: readonly Read[]): Omission[] {
  const deletes = effective(history, "delete").filter(({ type }) => type === "ok");
  if (deletes.length === 0) return [];
  const kept = new Set(last.flatMap(({ output }) => output));
  const added = new Map(effective(history, "add").map((add) => [add.input, add.invokeIndex]));
  const { length } = deletes.filter(
    ({ input, invokeIndex }) => kept.has(input as number) && (added.get(input) ?? Infinity) < invokeIndex,
  );
  if (length === 0) return [];
  return [
    {
      what: "deletes on another node than that of their add",
      why: "consistency is eventual",
      detail: `${length} of ${deletes.length} acknowledged deletes had no effect in the end`,
    },
  ];
}

function report(
  element: number,
  read: Read,
  writes: readonly BitWrite[],
  reads: readonly Read[],
  level: Level,
  isUnfinished: boolean,
  findings: Findings,
): void {
  const has = read.output.includes(element);
  const differs = (other: Read): boolean => other.output.includes(element) !== has;
  const precedes = ({ type, completeIndex }: Operation): boolean =>
    type === "ok" && completeIndex < read.invokeIndex;
  const returns = (): boolean =>
    reads.some((other) => other.invokeIndex > read.completeIndex && differs(other));
  const freshness = level === "regular" ? "set: regular reads" : "set: linearizability";
  const [name, guarantee] = has
    ? ["deleted element", "set: a deleted element stays deleted"]
    : level !== "eventual" && returns()
      ? ["stale read", freshness]
      : ["lost element", isUnfinished ? freshness : "set: nothing acknowledged is lost"];
  findings.addLazily(name, guarantee, () => {
    const write = writes.findLast(({ by, value }) => value !== has && precedes(by))?.by;
    // If the writes alone allow the result, an earlier read has ruled it out.
    const isRuledOut = level === "linearizable" && BITS.regular(writes)(read, has);
    const seen = isRuledOut ? reads.findLast((other) => precedes(other) && differs(other)) : undefined;
    const earlier = seen && seen.completeIndex > (write?.invokeIndex ?? -1) ? seen : (write ?? read);
    const [saw, wrote] = has ? ["found deleted", "deleted"] : ["read", "added"];
    return {
      witness: [earlier.completeIndex, read.invokeIndex, read.completeIndex],
      explanation: `Element ${element} was ${earlier === write ? wrote : saw} by ${who(earlier)} before ${who(read)} began a read that ${has ? "has" : "lacks"} it.`,
      facts: { element, ...(isUnfinished && name === "lost element" && { mayReturn: true }) },
    };
  });
}
