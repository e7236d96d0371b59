/**
 * What a history must contain before a violation can show. Settings such as one client or one key rule some violations
 * out, and a pass then must not claim their absence.
 */
import type { Checker, Excused, Verdict } from "../core/checker.ts";
import type { History, Operation } from "../core/history/history.ts";
import { IDLE, type Process, type Signature } from "../core/history/op.ts";
import { withBound } from "./tried-bound.ts";

export interface Precondition {
  /** What cannot go wrong without it. */
  readonly what: string;
  /** A clause that says what the run has lacked. */
  readonly why: string;
  /** A clause that says how to get it. */
  readonly remedy: string;
  /** True if the workload exists for `what`, so that a load without it is unknown. A script chooses what it tests. */
  readonly isEssential?: boolean;
  /** True if `what` is the guarantee under which a summary lists the checker. A summary then leaves it out. */
  readonly isListed?: boolean;
  isMet(history: History): boolean;
}

/** The same checker, whose passes name what the history gave no opportunity to go wrong. */
export function requiring<S extends Signature>(
  checker: Checker<S>,
  ...preconditions: readonly Precondition[]
): Checker<S> {
  return {
    ...checker,
    check: (history, budget) =>
      preconditions.reduce(
        (verdict, each) => within(each, verdict, history as unknown as History),
        checker.check(history, budget),
      ),
  };
}

function within(precondition: Precondition, verdict: Verdict, history: History): Verdict {
  if (verdict.validity !== "valid") return verdict;
  const { what, why, remedy, isEssential, isListed } = precondition;
  const isMet = precondition.isMet(history);
  if (!isMet && isEssential && endOfScript(history) < 0)
    return {
      ...verdict,
      validity: "unknown",
      reason: `${why}, so the run could not break "${what}"; ${remedy}`,
    };
  const sentence = `${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}.`;
  if (!isListed) return withBound(verdict, isMet, { what, why, remedy: sentence });
  const causes = isMet ? {} : { [why]: 1 };
  return counting(verdict, {
    guarantee: what,
    unit: "runs",
    checked: Number(isMet),
    causes,
    remedy: sentence,
  });
}

/** The checker's own count for the guarantee says more, and stays unless it claims what the run could not show. */
function counting(verdict: Verdict, count: Excused): Verdict {
  const isOwn = ({ guarantee }: Excused): boolean => guarantee === count.guarantee;
  const kept = (verdict.excused ?? []).filter(
    (each) => !isOwn(each) || count.checked > 0 || each.checked === 0,
  );
  return { ...verdict, excused: kept.some(isOwn) ? kept : [...kept, count] };
}

function endOfScript({ nemesis }: History): number {
  return nemesis.findLast(({ f }) => f === IDLE)?.index ?? -1;
}

/** An operation for which `isOne` holds must overlap another for which `isOther` holds. */
export function overlap(
  what: string,
  why: string,
  isOne: (operation: Operation) => boolean,
  isOther = isOne,
  remedy = "raise --concurrency or --rate",
): Precondition {
  const isMet = ({ client }: History): boolean => {
    let [oneUntil, otherUntil] = [-1, -1];
    return client.some((each) => {
      const [one, other] = [isOne(each), isOther(each)];
      if ((one && each.invokeIndex < otherUntil) || (other && each.invokeIndex < oneUntil)) return true;
      if (one) oneUntil = Math.max(oneUntil, each.completeIndex);
      if (other) otherUntil = Math.max(otherUntil, each.completeIndex);
      return false;
    });
  };
  return { what, why, remedy, isMet };
}

/**
 * A client must ask for a lock or a leadership, with the function `take`, while another client has it or is about
 * to get it. The holder has it until it calls `take` or one of `giveUp`.
 */
export function rival(what: string, take: string, ...giveUp: readonly string[]): Precondition {
  const isMet = (history: History): boolean => {
    const end = endOfScript(history);
    const grants = new Map<Process, Operation>();
    /** The end of the latest request of each client. */
    const requests = new Map<Process, number>();
    const isContested = ({ process, invokeIndex }: Operation): boolean =>
      [...requests].some(([other, until]) => other !== process && until > invokeIndex);
    for (const each of history.client) {
      if (each.f !== take && !giveUp.includes(each.f)) continue;
      const grant = grants.get(each.process);
      if (grant !== undefined && isContested(grant)) return true;
      grants.delete(each.process);
      if (each.f === take && each.type === "ok") grants.set(each.process, each);
      // The tries with which a run ends come too late to be rivals, unless they are refused.
      const isTry = each.f === "try" && (each.invokeIndex < end || Object(each.output).acquired === false);
      if (each.f === take || isTry) requests.set(each.process, each.completeIndex);
    }
    return [...grants.values()].some(isContested);
  };
  const how = giveUp.includes("try")
    ? `add the step { f: try } after an ${take}, which another client then calls`
    : `call ${take} on two nodes, as with on: n1 and on: n2, since the calls on one node come from one client`;
  const why = `no client called ${take} between another client's ${take} and ${giveUp[0]}`;
  return {
    what,
    why,
    remedy: `raise --concurrency or --duration; in a script, ${how}`,
    isEssential: true,
    isListed: true,
    isMet,
  };
}
