/** A misspelt name under `known` excuses nothing, and so gets a warning. */

import { suggestion } from "../../../../core/plan/names.ts";
import { ASSERTIONS } from "../../../../core/result/assertions/verdict.ts";
import { wordingOf } from "../../../../reports/explain/glossary.ts";
import { BOOKKEEPING, BUILT_IN_CHECKERS } from "../../../../reports/scope/guarantees.ts";
import type { Registry } from "../../../registry.ts";
import type { Suite } from "../suite.ts";
import type { SuiteSummary } from "../summary.ts";

/** Only the runs tell which checkers of its own a project has. Such a checker may give its anomalies any names. */
export function unmatchedNames(
  { matrices }: Suite,
  { cells, findings }: SuiteSummary,
  project: Registry,
): string[] {
  const ran = cells.flatMap(({ tested }) => tested?.checkers ?? []);
  const checkers = [...new Set([...ran, ...project.checkers.map(({ name }) => name), ...BUILT_IN_CHECKERS])];
  const isNamed = (anomaly: string): boolean =>
    wordingOf(anomaly) !== undefined || project.systems.some(({ explain }) => explain?.anomalies?.[anomaly]);
  const problemOf = (name: string, hasRun: boolean): string | undefined => {
    const [, checker = "", anomaly] = /^(.*?): (.*)$/s.exec(name) ?? [];
    if (findings.some(({ signature }) => signature === name)) return undefined;
    if (anomaly === undefined)
      return 'is no signature; write it as "checker: anomaly", as --verbose prints it';
    if (!checkers.includes(checker)) {
      const advice = suggestion(checker, checkers);
      return hasRun ? `names no checker that has run${advice.endsWith("?") ? `; ${advice}` : ""}` : undefined;
    }
    const isOpen =
      !BUILT_IN_CHECKERS.includes(checker) ||
      BOOKKEEPING.has(checker) ||
      checker === ASSERTIONS ||
      checker.endsWith("invariants");
    return isOpen || isNamed(anomaly)
      ? undefined
      : `names no anomaly of ${checker}; --verbose prints the signature of each finding`;
  };
  return matrices.flatMap(({ name: matrix, known }) => {
    const hasRun = cells.some((cell) => cell.matrix === matrix && cell.valid + cell.invalid > 0);
    return known.flatMap((name) => {
      const problem = problemOf(name, hasRun);
      return problem === undefined ? [] : `${matrix}: known: "${name}" ${problem}`;
    });
  });
}
