/**
 * A script chooses its calls, and a short one cannot exercise every checker of its workload. One write shows whether that
 * write is lost, but never whether two writes are out of order.
 */
import type { Checker, Verdict } from "../checker.ts";
import type { Plan } from "../plan.ts";
import { playOf } from "../script/play.ts";

/**
 * If one of the workload's `own` checkers has checked the script, those that it gave nothing to check do not keep it from
 * passing. They count as having checked nothing, so the scope lists them as omissions.
 */
export function withinScript(
  verdicts: readonly Verdict[],
  plan: Plan,
  own: readonly Pick<Checker, "name">[],
): readonly Verdict[] {
  const play = playOf(plan);
  const isSpelledOut =
    play.kind === "calls" || (play.kind === "steps" && !play.steps.some(({ load }) => load));
  const ofWorkload = verdicts.filter(({ checker }) => own.some(({ name }) => name === checker));
  if (!isSpelledOut || !ofWorkload.some(({ validity, checked }) => validity === "valid" && checked > 0))
    return verdicts;
  return verdicts.map((each) =>
    each.isUnexercised && each.validity === "unknown" && ofWorkload.includes(each)
      ? { ...each, validity: "valid", checked: 0 }
      : each,
  );
}
