/** The scope of a suite: that of its trials, cell by cell, and the cells and trials that did not run. */

import { FULL_SPEED } from "../../../cluster/simulator/network/brake.ts";
import { withRoutineFailures } from "../../../core/runner/run-scope.ts";
import { WRITES } from "../../../core/runner/stages/unwritten.ts";
import { mergeScopes, type Omission, routine, type Scope } from "../../../core/scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { counted } from "../../../reports/html/format.ts";
import { EXPLORING, withUses } from "../hunt/accounts.ts";
import { isMostlyUnknown, replacedByScripts, roundsNeeded } from "../hunt/evidence.ts";
import { hasDrawnScripts, scopeOfParts, unreachedCode } from "../hunt/scope.ts";
import { DRAWN_SCRIPTS } from "../hunt/strategies/exploring.ts";
import { linesOf, unreachedInBoth } from "../observation/unreached.ts";
import {
  amount,
  cutShort,
  located,
  MORE_TIME,
  omitted,
  scopeOfTrial,
  undecided,
  unmet,
  within,
} from "../scope.ts";
import { accountsOf } from "./accounts.ts";
import { type Cell, isSimulated } from "./suite.ts";
import type { CellSummary } from "./summary.ts";
import type { Trial } from "./trial.ts";

export function scopeOfSuite(
  cells: readonly CellSummary[],
  byCell: ReadonlyMap<string, readonly Trial[]>,
  isInterrupted: boolean,
  hunts: readonly Cell[] = [],
): Scope {
  const sum = (of: (cell: CellSummary) => number): number => sumOf(cells.map(of));
  const [unknown, broken] = [sum((cell) => cell.unknown), sum((cell) => cell.broken)];
  const unrun = cells.filter(({ state }) => state === "not run").map(({ id }) => id);
  const left = sum(({ id, planned }) => planned - (byCell.get(id)?.length ?? planned));
  const trials = [...byCell.values()].flat();
  const open = trials.find(({ status }) => status === "unknown");
  const reason = open && `in ${nameOfTest(open.cell)}, ${open.summary.split("\n", 1)[0]}`;
  const ofTrials = [...byCell].map(([id, own]): [string, Scope] => {
    const hunt = hunts.find((cell) => cell.id === id);
    const scope = hunt ? withRoutineMishaps(scopeOfCell(own), hunt) : scopeOfCell(own);
    return [
      nameOfTest(id),
      cells.length > 1 ? within(nameOfTest(id), scope, ["checker", "operation", "fault"]) : scope,
    ];
  });
  return mergeScopes([
    {
      notTried: [
        ...hunts.flatMap((hunt) => (isInterrupted ? [] : tooShort(hunt, byCell.get(hunt.id) ?? []))),
        ...cutShort([...unrun, ...amount(left, "further run")], isInterrupted ? "interruption" : "budget"),
        ...cells.flatMap(({ id, impossible }) =>
          impossible === undefined
            ? []
            : omitted([id], impossible, "Run `npx faultline doctor` to see what this machine lacks."),
        ),
      ],
    },
    ...located(ofTrials, ({ remark, isRequired = false }) => isRequired || remark !== undefined),
    {
      notCompared: [
        // A test that is inconclusive says so itself, and a hunt may leave a few runs undecided.
        ...routine(undecided("run", unknown, 0, reason)),
        ...undecided("run", 0, broken),
      ],
      notTried: unmet(trials),
    },
  ]);
}

/** The quotes keep a name such as "reads" from being read as part of the sentence. */
export function nameOfTest(id: string): string {
  return `the test "${id}"`;
}

/** What a hunt has checked, and how many rounds a verdict needs. Undefined if its length is not what it lacks. */
function evidenceOfHunt(hunt: Cell, trials: readonly Trial[]) {
  const stated = searchesIn(trials).flatMap(({ checkedRounds }) => checkedRounds ?? []);
  const count = (wanted: Trial["status"]): number => trials.filter(({ status }) => status === wanted).length;
  // A sitting that was killed has stated no rounds, but each of its valid trials had one.
  const rounds = Math.max(sumOf(stated), count("valid"));
  const scripts = sumOf(searchesIn(trials).map(({ checkedScripts = 0 }) => checkedScripts));
  const needed = roundsNeeded(scripts, isSimulated(hunt));
  if (stated.length === 0 || isMostlyUnknown(count("unknown"), trials.length)) return undefined;
  return { rounds, scripts, needed };
}

export function isTooShort(hunt: Cell, trials: readonly Trial[]): boolean {
  const evidence = evidenceOfHunt(hunt, trials);
  return evidence !== undefined && evidence.rounds < evidence.needed;
}

/** A hunt that is too short leaves the night's verdict as it is, since a suite may ask for a few seeds only. */
function tooShort(hunt: Cell, trials: readonly Trial[]): Omission[] {
  const evidence = evidenceOfHunt(hunt, trials);
  if (evidence === undefined) return [];
  const { rounds, scripts, needed } = evidence;
  // The night's count of runs includes the cases, which a verdict does not count.
  const run = isSimulated(hunt) ? "random run" : "run";
  const hasSeedsLeft = trials.length < hunt.seeds.length;
  const steps = [
    ...(hasSeedsLeft ? [MORE_TIME] : []),
    ...(hasSeedsLeft && hunt.seeds.length >= needed ? [] : [`Give the matrix ${hunt.matrix} more seeds.`]),
  ];
  if (rounds >= needed)
    return replacedByScripts({ rounds, scripts }, steps.join(" "), ` in ${nameOfTest(hunt.id)}`);
  return omitted(
    [`${counted(needed - rounds, `more ${run}`)} of ${nameOfTest(hunt.id)}`],
    `the hunt was too short, since \`faultline hunt\` needs ${needed} checked ${run}s within its budget to call a system valid`,
    steps.join(" "),
  );
}

/**
 * On every night, a few of a hunt's runs find nothing to hit with a fault that the hunt drew by itself, acknowledge no
 * write, or are slowed by the simulator. If no run acknowledges a write, the omission of that operation says so.
 */
function withRoutineMishaps(scope: Scope, { plan }: Cell): Scope {
  const isMishap = ({ kind, what }: Omission): boolean =>
    (kind === "fault" && !plan.faults?.includes(what)) ||
    (kind === "checker" && what === WRITES) ||
    what.startsWith(FULL_SPEED);
  const marked = (all: readonly Omission[]): Omission[] =>
    all.flatMap((each) => (isMishap(each) ? routine([each]) : each));
  return withRoutineFailures({
    ...scope,
    notCompared: marked(scope.notCompared),
    notTried: marked(scope.notTried),
  });
}

/** The last trial of each search, which may have reached what earlier ones missed. */
function searchesIn(trials: readonly Trial[]): Trial[] {
  const rounds = trials.filter(({ search }) => search !== undefined).sort((a, b) => a.elapsed - b.elapsed);
  return [...new Map(rounds.map((trial) => [trial.search, trial])).values()];
}

/** A hunt in shards, or one that was resumed, has several searches, and has missed only what all of them have. */
export function scopeOfCell(trials: readonly Trial[]): Scope {
  const [searches, accounts] = [searchesIn(trials), accountsOf(trials)];
  const unreached = searches.map((trial) => trial.unreached ?? {}).reduce(unreachedInBoth, {});
  const hasCasesOfService = accounts?.strategies.some(({ strategy }) => strategy === EXPLORING) === true;
  const others = trials.filter(({ search }) => search === undefined);
  const [missed = [], ...missedToo] = searches.flatMap((trial) => (trial.missed ? [trial.missed] : []));
  const scope = mergeScopes([
    scopeOfParts(searches.flatMap(({ scope, reached }) => (scope ? { scope, reached } : []))),
    ...others.map((trial) => scopeOfTrial({ ...trial, validity: trial.status })),
    {
      notTried: missed.filter(({ what }) => missedToo.every((all) => all.some((each) => each.what === what))),
    },
    { notTried: unreachedCode(linesOf(unreached), hasCasesOfService) },
  ]);
  const names = hasDrawnScripts(scope) ? [DRAWN_SCRIPTS] : [];
  // A sitting that was killed has not said what it missed.
  const run = new Set(trials.flatMap(({ workload }) => (workload ? `workload ${workload}` : [])));
  const notTried = scope.notTried.filter(({ what }) => !names.includes(what) && !run.has(what));
  return withUses({ ...scope, notTried }, accounts);
}
