/** A store may skip revisions or compact by itself. That excuses only the runs in which the store has done so. */
import type { Checker } from "../core/checker.ts";
import type { Signature } from "../core/history/op.ts";
import type { Omission } from "../core/scope.ts";

const REMEDY =
  "If your store never does that, add `--set workloadOptions.shared=false` to make it a violation.";

/**
 * Passes as `strict` does if it can. Otherwise `lenient` decides, and a pass says what was excused, in place of that
 * checker's routine omission of the same thing.
 */
export function excusingOnlyIfNeeded<S extends Signature>(
  strict: Checker<S>,
  lenient: Checker<S>,
  { what, why }: Pick<Omission, "what" | "why">,
): Checker<S> {
  return {
    ...lenient,
    check(history, budget) {
      const whole = strict.check(history, budget);
      if (whole.validity !== "invalid") return whole;
      const verdict = lenient.check(history, budget);
      if (verdict.validity !== "valid") return verdict;
      const others = (verdict.notCompared ?? []).filter((each) => each.what !== what);
      return { ...verdict, notCompared: [{ what, why, remedy: REMEDY }, ...others] };
    },
  };
}
