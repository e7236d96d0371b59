/** What a violation depends on, as runs with one thing changed have shown. */

import type { FinishedRun } from "../../core/finished-run.ts";
import type { Operation } from "../../core/history/history.ts";
import { at, sentence, whose } from "../html/format.ts";
import { shown } from "../html/html.ts";

/** Of operations, only the one whose answer completed the proof: those before it merely set the stage. */
export function tellContrasts(
  { result }: Pick<FinishedRun, "result">,
  proof: readonly Operation[],
): string[] {
  if (result?.contrasts === undefined) return [];
  const { seeds, failing, cures, experiments = [] } = result.contrasts;
  const last = Math.max(...proof.map(({ completeIndex }) => completeIndex));
  const changes = cures.flatMap(({ change, operation: invoked, answer }) => {
    if (invoked === undefined) return `With ${change}, it never fails.`;
    const operation = proof.find(({ invokeIndex }) => invokeIndex === invoked);
    if (operation?.completeIndex !== last) return [];
    const isSame = JSON.stringify(answer) === JSON.stringify(operation.output);
    const answered = isSame
      ? ": the answer is the same as in this run, and right for that request"
      : `: that is answered ${shown(answer, 400)}`;
    // All that a watch is told is too much for a sentence.
    return `If ${whose(operation)} of ${at(operation.invokeTime)} is made ${change}, it never fails${answer === undefined || operation.f === "watch" ? "" : answered}.`;
  });
  const often = `Run with ${seeds} seeds, each of which gives it another timing, this script fails like this with ${failing === seeds ? "all" : failing} of them.`;
  const others = experiments.map(({ change, answer, found, conclusion }) => {
    // Its events are not those of this report.
    const why = found === undefined ? "" : ` ${sentence(found.replace(/ \(events? \d[^)]*\)/g, ""))}`;
    return `Another run, ${change}, ${found === undefined ? "breaks no promise" : "breaks a promise too"}: its last answer is ${shown(answer, 400)}.${conclusion === undefined ? why : ` So ${conclusion}.`}`;
  });
  const again =
    changes.length === 0 ? "" : " It was run with the same seeds again, with one thing changed at a time:";
  return [often + again, ...changes, ...others];
}
