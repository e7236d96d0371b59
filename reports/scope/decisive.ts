/** Which caveats could change a reader's decision. The terminal and the first screen of a page show these, and count the others. */
import type { Omission, Omissions } from "../../core/scope.ts";
import { groupsOf } from "./words.ts";

/** An omission is decisive unless its source has marked it as routine, so a new kind of omission is never hidden by mistake. */
export function isDecisive({ isRequired, isRoutine, isFixed }: Omission): boolean {
  return isRequired === true || !(isRoutine || isFixed);
}

/** The omissions to show, and the number of other caveats. Omissions with the same reason are one caveat. */
export function caveatsOf({ notCompared = [], notTried = [] }: Omissions = {}): {
  readonly decisive: Required<Omissions>;
  readonly others: number;
} {
  return {
    decisive: { notCompared: notCompared.filter(isDecisive), notTried: notTried.filter(isDecisive) },
    others: [notCompared, notTried].flatMap((part) => groupsOf(part.filter((each) => !isDecisive(each))))
      .length,
  };
}
