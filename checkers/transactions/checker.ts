/**
 * Checks transactions by their dependencies on each other, as Elle does (Kingsbury and Alvaro, VLDB 2020): the
 * answers tell who read and overwrote whose writes, and a cycle of such dependencies violates the guarantees of some
 * consistency models. Nothing is searched for: the time is nearly linear in the size of the history.
 */
import type { Budget, Checker, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { withRoles } from "../findings.ts";
import { type Analysis, analyseLists, analyseRegisters } from "./analysis.ts";
import { modelNamed, models, ruledOutBy, strongest, timed, weakest } from "./models.ts";
import type { TransactionSignature } from "./transaction.ts";

export interface TransactionCheckerOptions {
  /** The consistency model that is guaranteed; `strict-serializable` if not given. */
  readonly model?: string;
}

/** For lists that are appended to. */
export function listAppendChecker(options: TransactionCheckerOptions = {}): Checker<TransactionSignature> {
  return checker("list-append", analyseLists, options);
}

/** For registers that are written. */
export function rwRegisterChecker(options: TransactionCheckerOptions = {}): Checker<TransactionSignature> {
  return checker("rw-register", analyseRegisters, options);
}

function checker(
  name: string,
  analyse: (history: History<TransactionSignature>, budget: Budget) => Analysis,
  { model: promised = "strict-serializable" }: TransactionCheckerOptions,
): Checker<TransactionSignature> {
  const model = modelNamed(promised)?.name;
  if (model === undefined)
    throw new RangeError(
      `there is no consistency model ${promised}; there are ${models.map((m) => m.name).join(", ")}`,
    );
  return {
    name,
    check: (history, budget) =>
      judge(name, model, analyse(history, budget), history.columns.untimed ?? false),
  };
}

function judge(checkerName: string, model: string, analysis: Analysis, untimed: boolean): Verdict {
  const { ruledOut, counts, committed } = analysis;
  const undecided = (name: string): boolean => untimed && timed.has(name);
  const surviving = new Set(
    models.map(({ name }) => name).filter((name) => !ruledOut.has(name) && !undecided(name)),
  );
  const holds = strongest(surviving);
  const best = holds.length === 0 ? "no consistency model at all" : holds.join(" and ");
  const doubt =
    analysis.doubt ??
    (undecided(model)
      ? `${proved(checkerName, committed, best)}; the history has no real-time order, so it is unknown whether they are ${model}`
      : undefined);
  const anomalies = analysis.anomalies
    .filter(({ name }) => ruledOutBy(name).has(model))
    .map(({ name, witness, explanation, facts }) => ({
      name,
      guarantee: weakest(ruledOutBy(name)).join(", "),
      explanation,
      witness: [...new Set(witness)].sort((a, b) => a - b),
      ...(facts && { facts: withRoles(facts, witness) }),
    }));
  const evidence: { [field: string]: Json } = {
    committed,
    strongestModels: holds,
    weakestRuledOut: weakest(ruledOut),
    anomalies: Object.fromEntries(counts),
    cycles: analysis.anomalies.flatMap(({ name, cycle }) => (cycle === undefined ? [] : [{ name, cycle }])),
  };
  const verdict = { checker: checkerName, checked: committed, anomalies, evidence };
  const found = [...counts].map(([name, count]) => `${name} (${count})`).join(", ");
  if (ruledOut.has(model))
    return {
      ...verdict,
      validity: "invalid",
      reason: `not ${model}: found ${found}; what is left is ${best}`,
    };
  if (committed === 0)
    return {
      ...verdict,
      validity: "unknown",
      reason: "no transaction was committed, so there is nothing to check",
    };
  if (doubt !== undefined) return { ...verdict, validity: "unknown", reason: doubt };
  const besides = found === "" ? "" : `; found ${found}, which it allows`;
  return {
    ...verdict,
    validity: "valid",
    reason: `${proved(checkerName, committed, best)}${besides}`,
  };
}

/** Of registers the order of versions is known in part only: what nobody can tell apart contradicts nothing. */
function proved(checkerName: string, committed: number, best: string): string {
  return checkerName === "list-append"
    ? `${committed} committed transactions are ${best}`
    : `nothing in ${committed} committed transactions contradicts ${best}`;
}
