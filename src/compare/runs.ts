/** Two runs: verdicts, anomalies, how clients fared, what was exercised, and what their plans set. */

import { faultSpans } from "../../core/history/fault-spans.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { Scope } from "../../core/scope.ts";
import { exercised } from "../../reports/pages/coverage.ts";
import { type ViolationCount, violationCounts } from "../../reports/violation-counts.ts";
import { type Difference, namesIn, type Section, type Standing, scopeOfBoth } from "./comparison.ts";
import { compareFiguresOfRuns } from "./run-figures.ts";
import { differingSettings, SETTINGS } from "./settings.ts";

export const VERDICTS = "Verdicts";
export const ANOMALIES = "Anomalies";
export const WHOLE_RUN = "all together";

/** The better the later. */
const ORDER = ["invalid", "unknown", "unfinished", "vacuous", "valid"] as const;
type State = (typeof ORDER)[number];

export function compareRuns(a: FinishedRun, b: FinishedRun): readonly Section[] {
  const hasLoad = a.history.client.length > 0 && b.history.client.length > 0;
  return [
    { title: VERDICTS, differences: verdicts(a, b) },
    { title: ANOMALIES, differences: anomalies(a, b) },
    { title: "Clients", differences: hasLoad ? compareFiguresOfRuns(a, b) : [] },
    { title: "Exercised by one alone", differences: coverage(a, b) },
    { title: SETTINGS, differences: differingSettings(a.plan, b.plan) },
  ];
}

/** A checker that did not decide in one of the runs says nothing about their difference. */
export function scopeOfRuns(a: FinishedRun, b: FinishedRun): Scope {
  const decided = ({ result, history }: FinishedRun): string[] => [
    ...(result?.verdicts ?? []).flatMap(({ checker, validity }) =>
      validity === "unknown" ? [] : `the verdict of ${checker}`,
    ),
    ...(history.client.length > 0 ? ["the figures of clients"] : []),
  ];
  return scopeOfBoth("result of both runs", decided(a), decided(b));
}

function verdicts(a: FinishedRun, b: FinishedRun): readonly Difference[] {
  const [before, after] = [a, b].map(
    ({ result }) => new Map((result?.verdicts ?? []).map(({ checker, validity }) => [checker, validity])),
  ) as [Map<string, State>, Map<string, State>];
  const checkers = namesIn(before.keys(), after.keys()).map((name): Difference => {
    const [x, y] = [before.get(name), after.get(name)];
    return { name, a: x ?? "", b: y ?? "", standing: x && y ? order(x, y) : "other" };
  });
  const whole = {
    name: WHOLE_RUN,
    a: stateOf(a),
    b: stateOf(b),
    standing: order(stateOf(a), stateOf(b)),
  };
  return [whole, ...checkers.filter(({ standing }) => standing !== "same")];
}

function stateOf({ result }: FinishedRun): State {
  if (result === undefined) return "unfinished";
  return result.validity === "valid" && result.vacuous ? "vacuous" : result.validity;
}

function order(a: State, b: State): Standing {
  const change = ORDER.indexOf(b) - ORDER.indexOf(a);
  return change === 0 ? "same" : change < 0 ? "worse" : "better";
}

/**
 * Counts each kind. A higher count of a kind that both runs have is not significant, since one bug shows in many
 * operations. Lost writes come first, since they are the gravest and the easiest to understand.
 */
function anomalies(a: FinishedRun, b: FinishedRun): readonly Difference[] {
  const countsIn = ({ result }: FinishedRun) =>
    new Map<string, ViolationCount>(
      result?.verdicts.flatMap((verdict) =>
        violationCounts(verdict).map((each) => [`${verdict.checker}: ${each.name}`, each] as const),
      ),
    );
  const [before, after] = [countsIn(a), countsIn(b)];
  const isLoss = (name: string): number => Number(name.startsWith(`${DURABILITY}: `));
  return namesIn(before.keys(), after.keys())
    .toSorted((x, y) => isLoss(y) - isLoss(x))
    .map((name) => {
      const [x, y] = [before.get(name), after.get(name)];
      const bounds = { ...(x?.isLeast && { a: {} }), ...(y?.isLeast && { b: {} }) };
      return {
        name,
        a: x?.count ?? 0,
        b: y?.count ?? 0,
        standing: x === undefined ? "worse" : y === undefined ? "better" : "same",
        ...((bounds.a || bounds.b) && { bounds }),
      };
    });
}

function coverage(a: FinishedRun, b: FinishedRun): readonly Difference[] {
  const outcomes = ({ history }: FinishedRun): ReadonlySet<string> => {
    const { faults, rows } = exercised(history.client, faultSpans(history));
    const cells = rows.flatMap(({ f, cells }) =>
      cells.flatMap((counts, i) =>
        (["ok", "fail", "info"] as const)
          .filter((outcome) => counts[outcome] > 0)
          .map((outcome) => `${f} ${outcome} ${faults[i] === "" ? "without a fault" : `under ${faults[i]}`}`),
      ),
    );
    return new Set(cells);
  };
  const sites = ({ result }: FinishedRun): ReadonlySet<string> => new Set(Object.keys(result?.reached ?? {}));
  return [
    ...alone("operations, outcomes and faults", outcomes(a), outcomes(b)),
    ...alone("coverage points", sites(a), sites(b)),
  ];
}

/** What is in one set and not in the other. */
export function alone(name: string, a: ReadonlySet<string>, b: ReadonlySet<string>): readonly Difference[] {
  const [x, y] = [[...a].filter((each) => !b.has(each)), [...b].filter((each) => !a.has(each))];
  return x.length + y.length === 0 ? [] : [{ name, a: x.join(", "), b: y.join(", "), standing: "other" }];
}
