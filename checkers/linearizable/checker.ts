/**
 * Linearizability: every operation seems to take effect at one instant between its invocation and its completion.
 *
 * M. Herlihy and J. Wing, "Linearizability: A Correctness Condition for Concurrent Objects" (1990). The property is
 * *local* (section 3.2 there): a history is linearizable exactly if its part for each object is, so every key is
 * checked alone. How, is chosen per key by `decideObject`; the answer has three values.
 */
import type { Divisible } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Signature } from "../../core/history/op.ts";
import type { Model } from "./model.ts";
import { LinearizabilityCheck } from "./partial-check.ts";
import type { Claim, Translation } from "./parts.ts";

export type { Called } from "./model.ts";
export { asCalled, type ObjectCall, type Translation } from "./parts.ts";

/**
 * Makes a checker of objects that must be linearizable with respect to `model`. `revisionOf` speeds it up, but never
 * changes the verdict.
 *
 * @example
 * linearizable(register(0), asCalled<RegisterCall>).check(history, new Budget(1_000_000));
 */
export function linearizable<S extends Signature, State, In, Out>(
  model: Model<State, In, Out>,
  translate: Translation<S, In, Out>,
  revisionOf: Claim<S> = () => undefined,
): Divisible<S> {
  const partialCheckOf = (history: History<S>) =>
    new LinearizabilityCheck({ history, model, translate, revisionOf });
  return {
    name: "linearizable",
    check: (history, budget) => partialCheckOf(history).verdict(budget),
    linearizations: (history) => partialCheckOf(history).linearizations(),
    begin(history, patience) {
      const partial = partialCheckOf(history);
      partial.begin(patience);
      return partial;
    },
    settlement: (history, object, steps) => partialCheckOf(history).settlementOf(object, steps),
  };
}
