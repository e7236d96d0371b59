/** What a run says in its scope if it does not end by reading. */
import type { Signature } from "../history/op.ts";
import { CONCLUDE, concludes, type Plan } from "../plan.ts";
import type { Omissions } from "../scope.ts";
import type { Workload } from "../workload.ts";

const WHAT = "the final state";

/** A case has reads of its own. */
export function scopeOfFinalReads(
  { script, exploredCase }: Plan,
  workload: Workload<Signature, never>,
): Omissions {
  const operations = workload.operations?.();
  if (exploredCase !== undefined || operations?.every(({ isRead }) => isRead)) return {};
  if ((workload.quiet ?? workload.final ?? workload.readBack) === undefined) {
    const remedy = operations
      ? "Give the workload a `final` check, or a `model` with a read."
      : "Define `final` in the workload.";
    return {
      notCompared: [
        { what: WHAT, why: "the workload does not read it back, so a lost write may go unnoticed", remedy },
      ],
    };
  }
  if (script === undefined || concludes(script)) return {};
  const remedy = `End the script with a call of \`${CONCLUDE}\`.`;
  return { notCompared: [{ what: WHAT, why: "the script ends without the final reads", remedy }] };
}
