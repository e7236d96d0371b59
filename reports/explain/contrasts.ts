/** What a violation depends on, as runs with one thing changed have shown. */

import type { Operation } from "../../core/history/history.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { at, whose } from "../html/format.ts";
import { shown } from "../html/html.ts";

/** Among the changed operations, only the one that completed the proof is mentioned. Earlier ones only prepare it. */
export function describeContrasts(
  { result }: Pick<FinishedRun, "result">,
  proof: readonly Operation[],
): string[] {
  if (result?.contrasts === undefined) return [];
  const { seeds, failing, cures, experiments = [] } = result.contrasts;
  const last = Math.max(...proof.map(({ completeIndex }) => completeIndex));
  const changes = cures.flatMap(({ change, operation: invoked }) => {
    if (invoked === undefined) return `With ${change}, it fails with none of them.`;
    const operation = proof.find(({ invokeIndex }) => invokeIndex === invoked);
    if (operation?.completeIndex !== last) return [];
    return `If ${whose(operation)} at ${at(operation.invokeTime)} is made ${change}, it fails with none of them.`;
  });
  const others = experiments.map(
    ({ change, answer, found, conclusion }) =>
      `Another run, ${change}, is ${found === undefined ? "valid" : "invalid too"}: its last result is ${shown(answer, 400)}.${conclusion === undefined ? "" : ` So ${conclusion}.`}`,
  );
  return [`This script fails in the same way with ${failing} of ${seeds} seeds.`, ...changes, ...others];
}
