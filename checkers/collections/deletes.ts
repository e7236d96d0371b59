/** The deletes of a set. Histories of sets that only grow have none. */
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Signature } from "../../core/history/op.ts";
import { type Findings, who } from "../findings.ts";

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
 * A read must lack an element whose delete was acknowledged before the read began, if every add of the element had been
 * acknowledged before the delete began.
 *
 * If reads are not fresh, the node that deletes may not have heard of the add, and then rightly deletes nothing. So a
 * delete counts there only if its node had acknowledged the add itself.
 */
export function checkDeleted<S extends Signature>(
  history: History<S>,
  reads: readonly (Operation & { readonly output: readonly number[] })[],
  isFresh: boolean,
  findings: Findings,
): void {
  const deletes = effective(history, "delete").filter(({ type }) => type === "ok");
  if (deletes.length === 0) return;
  const adds = groupBy(effective(history, "add"), ({ input }) => input);
  const follows = (deletion: Operation, add: Operation): boolean =>
    add.type === "ok" && add.completeIndex < deletion.invokeIndex && (isFresh || add.node === deletion.node);
  const binding = groupBy(
    deletes.filter((each) => adds.get(each.input)?.every((add) => follows(each, add))),
    ({ input }) => input,
  );
  for (const read of reads)
    for (const element of read.output) {
      const deletion = binding.get(element)?.find(({ completeIndex }) => completeIndex < read.invokeIndex);
      if (deletion === undefined) continue;
      binding.delete(element);
      findings.add(
        "deleted element",
        "set: a deleted element stays deleted",
        [deletion.completeIndex, read.invokeIndex, read.completeIndex],
        () =>
          `Element ${element} was deleted by ${who(deletion)} before ${who(read)} began a read that has it.`,
        { element },
      );
    }
}
