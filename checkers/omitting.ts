import type { Checker } from "../core/checker.ts";
import type { Signature } from "../core/history/op.ts";
import type { Omission } from "../core/scope.ts";

/** The same checker, whose verdicts say that it leaves something out. */
export function omitting<S extends Signature>(checker: Checker<S>, omission: Omission): Checker<S> {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
    },
  };
}
