/** The scope of a suite: that of its trials, cell by cell, and the cells and trials that did not run. */
import { mergeScopes, type Scope } from "../../../core/scope.ts";
import { DRAWN_SCRIPTS } from "../hunt/strategies/exploring.ts";
import { amount, cutShort, omitted, scopeOfTrial, undecided, unmet, within } from "../scope.ts";
import type { CellSummary } from "./summary.ts";
import type { Trial } from "./trial.ts";

export function scopeOfSuite(
  cells: readonly CellSummary[],
  byCell: ReadonlyMap<string, readonly Trial[]>,
  isInterrupted: boolean,
): Scope {
  const sum = (of: (cell: CellSummary) => number): number => cells.reduce((all, cell) => all + of(cell), 0);
  const [unknown, broken] = [sum((cell) => cell.unknown), sum((cell) => cell.broken)];
  const unrun = cells.filter(({ state }) => state === "not run").map(({ id }) => id);
  const left = sum(({ id, planned }) => planned - (byCell.get(id)?.length ?? planned));
  const ofTrials = [...byCell].map(([id, trials]) => {
    const scope = scopeOfCell(trials);
    return cells.length > 1 ? within(id, scope, ["checker", "operation", "fault"]) : scope;
  });
  return mergeScopes([
    {
      notTried: [
        ...cutShort([...unrun, ...amount(left, "further trial")], isInterrupted ? "interruption" : "budget"),
        ...cells.flatMap(({ id, impossible }) =>
          impossible === undefined ? [] : omitted([id], impossible, "faultline doctor"),
        ),
      ],
    },
    ...ofTrials,
    { notCompared: undecided("trial", unknown, broken), notTried: unmet([...byCell.values()].flat()) },
  ]);
}

/** Only the last round of a search counts, since it may have reached what earlier ones missed. */
function scopeOfCell(trials: readonly Trial[]): Scope {
  const rounds = trials.filter(({ search }) => search !== undefined).sort((a, b) => a.elapsed - b.elapsed);
  const ofSearches = new Map(rounds.map(({ search, scope }) => [search, scope]));
  const others = trials.filter(({ search }) => search === undefined);
  const scope = mergeScopes([
    ...ofSearches.values(),
    ...others.map((trial) => scopeOfTrial({ ...trial, validity: trial.status })),
  ]);
  const hasDrawn = scope.checked.some(({ kind, what }) => kind === "case" && what === "drawn");
  return { ...scope, notTried: scope.notTried.filter(({ what }) => !hasDrawn || what !== DRAWN_SCRIPTS) };
}
