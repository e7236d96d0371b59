/** A checker of one object, lifted to histories of many: every key is checked alone. */
import { Budget, type Checker, type Excused, type Verdict } from "../core/checker.ts";
import type { Json, Signature } from "../core/history/op.ts";
import { worst } from "../core/result/compose.ts";
import { mergeScopes } from "../core/scope.ts";

/**
 * Makes a checker that checks each key separately. That is sound for linearizability and for properties that are
 * defined per key, but not for transactional isolation or sequential consistency. Operations without a key are not
 * checked.
 *
 * @example
 * declare const ofOneKey: Checker;
 * const ofAllKeys = independent(ofOneKey);
 */
export function independent<S extends Signature>(checker: Checker<S>): Checker<S> {
  return {
    name: checker.name,
    check(history, budget) {
      const keys = history.keys();
      const verdicts = keys.map((key, i) => {
        const share = new Budget(Math.floor(budget.left / (keys.length - i)));
        const verdict = checker.check(history.forKey(key), share);
        budget.spend(share.total - share.left);
        return verdict;
      });
      return merge(checker.name, keys, verdicts);
    },
  };
}

function merge(name: string, keys: readonly string[], verdicts: readonly Verdict[]): Verdict {
  const validity = worst(verdicts.map((verdict) => verdict.validity));
  const decisive = keys.filter((_, i) => verdicts[i]?.validity === validity);
  const first = verdicts.find((verdict) => verdict.validity === validity);
  const evidence: { [key: string]: Json } = {};
  keys.forEach((key, i) => {
    const verdict = verdicts[i] as Verdict;
    if (verdict.validity === "valid") return;
    evidence[key] = { validity: verdict.validity, reason: verdict.reason };
  });
  const omissions = verdicts.map(({ notCompared = [] }) => ({ notCompared }));
  const { notCompared } = mergeScopes(omissions);
  const excused = summed(verdicts.flatMap((verdict) => verdict.excused ?? []));
  return {
    checker: name,
    validity,
    reason:
      first === undefined
        ? "no operation names a key"
        : validity === "valid"
          ? `${keys.length} keys: ${first.reason}${keys.length > 1 ? ", and so on" : ""}`
          : `${decisive.length} of ${keys.length} keys: key ${decisive[0]}: ${first.reason}`,
    checked: verdicts.reduce((sum, verdict) => sum + verdict.checked, 0),
    anomalies: verdicts.flatMap((verdict) => verdict.anomalies),
    ...(notCompared.length > 0 && { notCompared }),
    ...(excused.length > 0 && { excused }),
    ...(Object.keys(evidence).length > 0 ? { evidence } : {}),
  };
}

/** One count for each guarantee, over all keys. */
function summed(all: readonly Excused[]): Excused[] {
  const sums = new Map<string, Excused>();
  for (const each of all) {
    const known = sums.get(each.guarantee);
    const causes = { ...known?.causes };
    for (const [cause, count] of Object.entries(each.causes)) causes[cause] = (causes[cause] ?? 0) + count;
    sums.set(each.guarantee, { ...known, ...each, checked: (known?.checked ?? 0) + each.checked, causes });
  }
  return [...sums.values()];
}
