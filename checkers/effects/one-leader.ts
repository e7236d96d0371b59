/**
 * One leader at a time, by the effects that leaders have. That the effects of two terms interleave proves nothing: a
 * call may be delayed for any time. But a leader that names an effect as `after` checked its leadership after that
 * effect, so its term lasted from before its first effect until after that one.
 */
import type { Checker } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { Findings } from "../findings.ts";
import { shown } from "../properties/property.ts";

/** One period of leadership, by the ids of effects. */
export type Term = {
  readonly term: Json;
  /** Its first effect. */
  readonly first: number;
  /** The latest effect after which its leader still led; 0 if it named none. */
  readonly after: number;
};

/** Every operation returns all terms so far. */
export const oneLeader: Checker = {
  name: "one-leader",
  check(history) {
    const findings = new Findings();
    let checked = 0;
    for (const { type, output, invokeIndex, completeIndex } of history.client) {
      if (type !== "ok") continue;
      const terms = output as readonly Term[];
      checked = Math.max(checked, terms.filter(({ after }) => after > 0).length);
      const [older, newer] = overlapping(terms) ?? [];
      if (older === undefined || newer === undefined) continue;
      const [a, b] = [shown(older.term), shown(newer.term)];
      findings.add(
        "overlapping terms",
        "one leader at a time",
        [invokeIndex, completeIndex],
        () =>
          `term ${a} had effect ${older.first} and still led after effect ${older.after}, but term ${b} had effect ${newer.first} and led after effect ${newer.after}.`,
        { against: undefined, term: older.term, otherTerm: newer.term },
      );
      break;
    }
    const verdict = findings.verdict("one-leader", checked, "terms", {
      reads: history.client.filter(({ type }) => type === "ok"),
    });
    return checked > 0
      ? verdict
      : { ...verdict, reason: "no leader sent { term, after }, so nothing was tested" };
  },
};

/** Two terms of which each began before the other ended. `terms` are in the order of their first effects. */
function overlapping(terms: readonly Term[]): readonly [Term, Term] | undefined {
  for (const [i, newer] of terms.entries()) {
    const older = terms.slice(0, i).find(({ first, after }) => after >= newer.first && newer.after >= first);
    if (older !== undefined) return [older, newer];
  }
  return undefined;
}
