/**
 * Checks transactions by their dependencies on each other, as Elle does (Kingsbury and Alvaro, VLDB 2020): the results
 * show who read and overwrote whose writes, and a cycle of such dependencies violates the guarantees of some
 * consistency models. The time is nearly linear in the size of the history. For registers, a search of limited length then
 * tries the orders of versions that the results leave open.
 */
import { type Anomaly, Budget, type Checker, type Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { withRoles } from "../findings.ts";
import { type Analysis, analyseLists, analysisOf } from "./analysis.ts";
import {
  type BoundedModel,
  boundedModels,
  consistencyModels,
  consistencyName,
  type Visibility,
} from "./bounded-models.ts";
import { listVisibility } from "./list-visibility.ts";
import { models, ruledOutBy, strongest, timed, weakest } from "./models.ts";
import { type Settled, settled } from "./open-orders.ts";
import { Registers } from "./registers.ts";
import type { TransactionSignature } from "./transaction.ts";
import { weakIsolationChecker } from "./weak-isolation.ts";

export interface TransactionCheckerOptions {
  /** The consistency model that is guaranteed; `strict-serializable` if not given. */
  readonly model?: string;
}

/**
 * Makes a checker of transactions that read lists and append to them.
 *
 * @example
 * const checker = listAppendChecker({ model: "serializable" });
 */
export function listAppendChecker(options: TransactionCheckerOptions = {}): Checker<TransactionSignature> {
  return checker("list-append", studyLists, listVisibility, options);
}

/**
 * Makes a checker of transactions that read and write registers.
 *
 * @example
 * const checker = rwRegisterChecker({ model: "snapshot-isolation" });
 */
export function rwRegisterChecker(options: TransactionCheckerOptions = {}): Checker<TransactionSignature> {
  return checker("rw-register", studyRegisters, registerVisibility, options);
}

/** Analyses a history once, and returns what is known of it with regard to each model. */
type Study = (history: History<TransactionSignature>, budget: Budget) => (model: string) => Settled;

const studyLists: Study = (history, budget) => {
  const analysis = analyseLists(history, budget);
  return () => analysis;
};

const studyRegisters: Study = (history, budget) => {
  const registers = new Registers(history);
  const analysis = analysisOf(registers, budget);
  return (model) => settled(registers, analysis, model, budget);
};

function registerVisibility(history: History<TransactionSignature>, visibility: Visibility): Verdict {
  const check = (sessions: boolean): Verdict =>
    weakIsolationChecker({ ...visibility, sessions }).check(history, new Budget(0));
  // What holds with sessions holds without, and takes much less memory to decide.
  const withSessions = check(true);
  return visibility.sessions || withSessions.validity === "valid" ? withSessions : check(false);
}

function checker(
  name: string,
  study: Study,
  visible: (history: History<TransactionSignature>, visibility: Visibility) => Verdict,
  { model: promised = "strict-serializable" }: TransactionCheckerOptions,
): Checker<TransactionSignature> {
  const model = consistencyName(promised);
  const names = consistencyModels.map((known) => known.name);
  if (!names.includes(model))
    throw new RangeError(`there is no consistency model ${promised}; there are ${names.join(", ")}`);
  const bounded = boundedModels.find((known) => known.name === model);
  const guarantee = model.replaceAll("-", " ").replace(/serializable$/, "serializability");
  return {
    name,
    check(history, budget) {
      const analysisFor = study(history, budget);
      const against = (other: string): Verdict =>
        verdictFor(name, other, analysisFor(other), history.columns.untimed ?? false);
      const verdict =
        bounded === undefined
          ? against(model)
          : betweenBounds(bounded, analysisFor(model), against, (visibility) => visible(history, visibility));
      return { ...verdict, guarantee };
    },
  };
}

function betweenBounds(
  { name: model, includes, impliedBy, visibility, isExact }: BoundedModel,
  analysis: Analysis,
  against: (model: string) => Verdict,
  visible: (visibility: Visibility) => Verdict,
): Verdict {
  const lower = against(includes);
  if (lower.validity === "invalid") return { ...lower, reason: `not ${model}, as it is ${lower.reason}` };
  const seen = visibility && visible(visibility);
  // From read atomic on, a transaction reads from one snapshot and its own writes.
  const hasSnapshots = visibility !== undefined && visibility.level !== "read-committed";
  const internal = hasSnapshots ? analysis.anomalies.filter(({ name }) => name === "internal") : [];
  const anomalies = [
    ...internal.map(anomalyOf),
    ...(seen?.anomalies ?? []).filter(({ name }) => name !== "internal"),
  ].map((anomaly) => ({ ...anomaly, guarantee: model }));
  if (anomalies.length > 0) {
    const found = [...new Set(anomalies.map(({ name }) => name))].join(", ");
    const evidence = { ...Object(lower.evidence), cycles: [], ...Object(seen?.evidence) };
    return { ...lower, validity: "invalid", reason: `not ${model}: found ${found}`, anomalies, evidence };
  }
  if (lower.validity === "unknown") return lower;
  const { notCompared: _, ...holds } = { ...lower, reason: proved(lower.checker, lower.checked, model) };
  if (isExact && seen?.validity === "valid") return holds;
  const { validity, notCompared } = impliedBy === includes ? lower : against(impliedBy);
  if (validity === "valid") return { ...holds, ...(notCompared && { notCompared }) };
  const reason = `${model} is undecided: ${isExact ? seen?.reason : `the history is ${includes}, which is weaker, and not shown to be ${impliedBy}, which is stronger`}`;
  return { ...lower, validity: "unknown", reason };
}

function anomalyOf({ name, witness, explanation, facts }: Analysis["anomalies"][number]): Anomaly {
  return {
    name,
    guarantee: weakest(ruledOutBy(name)).join(", "),
    explanation,
    witness: [...new Set(witness)].sort((a, b) => a - b),
    ...(facts && { facts: withRoles(facts, witness) }),
  };
}

function verdictFor(checkerName: string, model: string, analysis: Settled, untimed: boolean): Verdict {
  const { ruledOut, counts, committed, notCompared, unproved } = analysis;
  const undecided = (name: string): boolean => untimed && timed.has(name);
  const surviving = new Set(
    models.map(({ name }) => name).filter((name) => !ruledOut.has(name) && !undecided(name)),
  );
  // A doubt means that some keys were left out, or that nothing was tested.
  const isProved = (name: string): boolean => analysis.doubt === undefined && !unproved?.has(name);
  const holds = strongest(new Set([...surviving].filter(isProved)));
  const open = strongest(surviving).filter((name) => !isProved(name));
  const best = holds.length === 0 ? "no consistency model at all" : holds.join(" and ");
  const doubt =
    analysis.doubt ??
    (undecided(model)
      ? `${proved(checkerName, committed, best)}; the history has no real-time order, so it is unknown whether they are ${model}`
      : undefined);
  const anomalies = analysis.anomalies.filter(({ name }) => ruledOutBy(name).has(model)).map(anomalyOf);
  const evidence: { [field: string]: Json } = {
    committed,
    strongestModels: holds,
    ...(open.length > 0 && { undecidedModels: open }),
    weakestRuledOut: weakest(ruledOut),
    anomalies: Object.fromEntries(counts),
    cycles: analysis.anomalies.flatMap(({ name, cycle }) => (cycle === undefined ? [] : [{ name, cycle }])),
  };
  const verdict = {
    checker: checkerName,
    checked: committed,
    anomalies,
    evidence,
    ...(notCompared && { notCompared }),
  };
  const found = [...counts].map(([name, count]) => `${name} (${count})`).join(", ");
  const left = holds.length === 0 && open.length > 0 ? "" : `; what is left is ${best}`;
  const unchecked = open.length === 0 ? "" : `; not checked: ${open.join(", ")}`;
  if (ruledOut.has(model))
    return {
      ...verdict,
      validity: "invalid",
      reason: `not ${model}: found ${found}${left}${unchecked}`,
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
    reason: `${proved(checkerName, committed, best)}${besides}${isProved(model) ? "" : `; no violation of ${model} was found`}`,
  };
}

/** Of registers the order of versions is known in part only: what nobody can tell apart contradicts nothing. */
function proved(checkerName: string, committed: number, best: string): string {
  return checkerName === "list-append"
    ? `${committed} committed transactions are ${best}`
    : `nothing in ${committed} committed transactions contradicts ${best}`;
}
