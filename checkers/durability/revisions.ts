/** The durability of writes that expire, such as keys under leases: the store's revision must not have gone back. */

import type { Checker } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Signature } from "../../core/history/op.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import { Findings, who } from "../findings.ts";
import { lastHeal } from "./losses.ts";

/** The results of both functions have a `revision`, and `read` is linearizable. */
export function revisionDurability<S extends Signature>(
  write: keyof S & string,
  read: keyof S & string,
): Checker<S> {
  const partsOf = (typed: History<S>) => {
    const history = typed as unknown as History;
    const healed = lastHeal(history)?.index ?? Number.POSITIVE_INFINITY;
    const served = (f: string) => history.byFunction(f).filter(({ type }) => type === "ok");
    return {
      writes: served(write).filter(({ completeIndex }) => completeIndex < healed),
      final: served(read).find(({ invokeIndex }) => invokeIndex > healed),
    };
  };
  return {
    name: DURABILITY,
    appliesTo(history) {
      const { writes, final } = partsOf(history);
      return writes.length > 0 && final !== undefined;
    },
    check(history) {
      const findings = new Findings();
      const { writes, final } = partsOf(history);
      const lost = final && writes.findLast((each) => revisionOf(each) > revisionOf(final));
      if (final && lost)
        findings.add(
          "lost write",
          DURABILITY,
          [lost.completeIndex, final.invokeIndex, final.completeIndex],
          () =>
            `A ${write} by ${who(lost)} was acknowledged at revision ${revisionOf(lost)}, but after the faults ${who(final)} found the store at revision ${revisionOf(final)}.`,
          { revision: revisionOf(final), earlierRevision: revisionOf(lost) },
        );
      return findings.verdict(DURABILITY, final ? writes.length : 0, "acknowledged writes");
    },
  };
}

function revisionOf({ output = null }: Operation): number {
  return Number(fields(output).revision);
}
