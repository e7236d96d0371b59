/** A guarantee whose evidence was mostly excused is not checked. This file is the only place that decides so. */
import type { Excused, Verdict } from "../checker.ts";
import type { Omission } from "../scope.ts";
import { sumOf } from "../statistics/sum.ts";

export const MOSTLY_EXCUSED = "most of the evidence was excused";

function isMostlyExcused({ checked, causes }: Excused): boolean {
  return sumOf(Object.values(causes)) > checked;
}

/** A clause such as "9 of 12 watches were excused: a fault hit their node (7), the run ended (2)". */
export function excusesClause({ checked, causes, unit }: Excused): string | undefined {
  const found = Object.entries(causes).filter(([, count]) => count > 0);
  const total = sumOf(found.map(([, count]) => count));
  if (total === 0) return undefined;
  const reasons = found
    .sort(([, a], [, b]) => b - a)
    .map(([cause, count]) => (found.length > 1 ? `${cause} (${count})` : cause));
  return `${total} of ${total + checked} ${unit} ${total === 1 ? "was" : "were"} excused: ${reasons.join(", ")}`;
}

/** A valid verdict claims only what is left beside its excuses. Applying this function twice changes nothing more. */
export function afterExcuses(verdict: Verdict): Verdict {
  const { validity, excused = [] } = verdict;
  if (validity !== "valid" || !excused.some(isMostlyExcused)) return verdict;
  const isLost = (all: readonly Excused[]): boolean => all.length > 0 && all.every(isMostlyExcused);
  const essential = excused.filter(({ isEssential }) => isEssential);
  if (isLost(essential))
    return { ...verdict, validity: "unknown", reason: essential.map(excusesClause).join("; ") };
  const whole = excused.filter(({ isWhole }) => isWhole);
  return isLost(whole) ? { ...verdict, checked: 0, reason: whole.map(excusesClause).join("; ") } : verdict;
}

/** The guarantees that a valid verdict has counted excuses for: those that it has checked, and the others as omissions. */
export function partsOf({ validity, excused = [] }: Verdict): { checked: string[]; omitted: Omission[] } {
  const counted = validity === "valid" ? excused : [];
  const omitted = counted.filter(isMostlyExcused).map(
    (each): Omission => ({
      kind: "checker",
      what: each.guarantee,
      why: MOSTLY_EXCUSED,
      detail: excusesClause(each) as string,
      ...(each.remedy !== undefined && { remedy: each.remedy }),
    }),
  );
  const checked = counted.filter((each) => each.checked > 0 && !isMostlyExcused(each));
  return { checked: checked.map(({ guarantee }) => guarantee), omitted };
}
