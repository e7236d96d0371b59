/** Takes steps out of a script by roles, so that the others still mean what they did. */
import type { Plan } from "../plan.ts";
import { ROLES, type Step, wordsOf } from "./steps.ts";

/**
 * The plan without the steps at some positions, and with only the faults that are left. A name whose step is gone becomes
 * the role that it stood for, so a script without its fault still makes all its calls.
 */
export function withoutSteps(plan: Plan, isGone: (step: Step, position: number) => boolean): Plan {
  const roles = new Map<string, string | undefined>();
  const healable = new Set<string>();
  const kept: Step[] = [];
  let isFaultGone = false;
  for (const [position, given] of (plan.scriptSteps ?? []).entries()) {
    const step = renamed(given, roles);
    const { fault, heal, as, until } = given;
    const isKept =
      step !== undefined && !isGone(given, position) && (heal === undefined || healable.has(heal));
    if (fault !== undefined) isFaultGone = !isKept;
    if (as !== undefined && isKept) roles.delete(as);
    else if (as !== undefined) roles.set(as, step && roleOf(step, kept));
    if (!isKept) continue;
    kept.push(until === "new-leader" && isFaultGone ? { ...step, until: "leader" } : step);
    if (fault !== undefined) for (const name of ["all", fault, as ?? fault]) healable.add(name);
  }
  return { ...plan, scriptSteps: kept, faults: plan.faults.filter((fault) => healable.has(fault)) };
}

/** Undefined for a fault whose nodes are no longer known. A call then goes to all nodes. */
function renamed(step: Step, roles: ReadonlyMap<string, string | undefined>): Step | undefined {
  const { target, on } = step;
  if (wordsOf(target ?? "").some((word) => roles.has(word) && roles.get(word) === undefined))
    return undefined;
  const replaced = (text: string): string =>
    text.replace(/[\w-]+/g, (word) => (roles.has(word) ? (roles.get(word) ?? "all") : word));
  return { ...step, ...(target && { target: replaced(target) }), ...(on && { on: replaced(on) }) };
}

/** What the name of a step stands for, unless its nodes are drawn. */
function roleOf({ target = "", until }: Step, earlier: readonly Step[]): string | undefined {
  if (until !== undefined) return until.endsWith("leader") ? "leader" : undefined;
  const [side = ""] = target.split("|");
  const known = [...ROLES, "followers", "all", ...earlier.map(({ as }) => as)];
  return wordsOf(side).every((word) => known.includes(word) || /^n\d+$/.test(word)) ? side : undefined;
}
