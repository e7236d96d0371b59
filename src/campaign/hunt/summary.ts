/** The results of a hunt, as plain data. */

import type { Validity } from "../../../core/checker.ts";
import type { SwarmHints } from "../../../core/plan/hints.ts";
import { describeUnmet, unmetAssertions } from "../../../core/result/assertions/summary.ts";
import { DEFINITION } from "../../../core/runner/interfaces.ts";
import type { AssertionSummary } from "../../../core/runtime/assertions.ts";
import type { Scope } from "../../../core/scope.ts";
import type { Finding } from "../../findings/finding.ts";
import type { ExploreCoverage } from "../explore/summary.ts";
import { INTERRUPTED } from "../scope.ts";
import { loadOf } from "./draw.ts";
import type { Hunter } from "./hunter.ts";
import type { BrokenTrials, CheckerTally, Ledger } from "./ledger.ts";
import { scopeOfHunt } from "./scope.ts";
import { applies, type LeftOut } from "./space.ts";
import { linesOf, type UnreachedLines } from "./unreached.ts";

/** The verdict and the statistics of a hunt. */
export interface HuntSummary {
  readonly system: string;
  readonly place: string;
  readonly seed: number;
  /** It is "broken" if nothing was found but a trial could not be run, and "unknown" if too little was checked. */
  readonly validity: Validity | "broken";
  /** Why the validity is unknown. */
  readonly reason?: string;
  readonly scope: Scope;
  readonly trials: Readonly<Ledger["trials"]>;
  /** The checked rounds. A trial has several if its boot is costly. Missing in the hunts of earlier releases. */
  readonly rounds?: number;
  /** @deprecated No trial begins at a snapshot, so it is never set. */
  readonly snapshotTrials?: number;
  readonly operations: number;
  /** The total duration of all histories, which is virtual time in the simulator. */
  readonly seconds: number;
  readonly findings: readonly Finding[];
  readonly broken: readonly BrokenTrials[];
  /** For each checker, the number of trials in which it gave each verdict. */
  readonly checkers: readonly (CheckerTally & { readonly checker: string })[];
  readonly assertions: readonly AssertionSummary[];
  readonly coverage: HuntCoverage;
  /** The cases with which the hunt of a service began. Only those that failed are among its `trials`. */
  readonly explored?: ExploreCoverage;
}

/** What a hunt has covered. Only trials and cases that the checkers decided count. */
export interface HuntCoverage {
  readonly workloads: Covered;
  /** A fault is covered if it took effect. */
  readonly faults: Covered;
  /** A function, named as "workload f", is covered if it succeeded. */
  readonly functions: Covered;
  /** The operations of `defineWorkload` that succeeded in no trial, each with an error, or "" if it never ran. */
  readonly unsuccessful?: { readonly [f: string]: string };
  /** The coverage points that the system declares. */
  readonly points: Covered;
  /** How many assertions were seen, and a sentence for each that no trial satisfied, such as a `sometimes`. */
  readonly assertions: { readonly count: number; readonly unmet: readonly string[] };
  /** Combinations of a workload and a fault that took effect under it. */
  readonly pairs: { readonly covered: number; readonly of: number };
  /** Workloads that were run but never decided, with the latest reason. */
  readonly undecided: readonly { readonly workload: string; readonly reason: string }[];
  readonly leftOut: readonly LeftOut[];
  readonly features: number;
  /**
   * The number of the last trial that reached a new feature, which is a behaviour that the hunt had not seen before. If
   * that trial is near the end, a longer hunt would probably cover more.
   */
  readonly lastGrowth: number;
  /** Samples of how coverage grew. Each has the number of a trial, and how many features the hunt had seen by then. */
  readonly growth: readonly { readonly trial: number; readonly features: number }[];
  /** The lines of the guests' own code that never ran. */
  readonly unreachedLines: readonly UnreachedLines[];
}

export interface Covered {
  readonly covered: readonly string[];
  readonly missed: readonly string[];
}

const GROWTH_POINTS = 100;
/** The fewest checked rounds with which a hunt that its budget has ended is valid. */
const ENOUGH = { simulated: 10, real: 3 };
/** For the budget that is advised: its factor of safety, and the seconds that any hunt takes to start. */
const MARGIN = 1.5;
const STARTING = 4;

/** What ended a hunt before its last trial: its budget in seconds, or an interruption. */
export type Ending = number | "interrupted" | undefined;

export function summarize(hunter: Hunter, ending?: Ending): HuntSummary {
  const coverage = coverageOf(hunter);
  const { space, ledger, seed } = hunter;
  const { trials, operations, seconds, findings, broken, checkers, assertions } = ledger;
  return {
    system: space.system.name,
    place: space.place,
    seed,
    ...verdictOf(hunter, trials.invalid > 0, ending),
    scope: scopeOfHunt(hunter, coverage, ending),
    trials: { ...trials },
    rounds: ledger.rounds,
    operations,
    seconds,
    findings,
    broken,
    checkers: [...checkers]
      .map(([checker, tally]) => ({ checker, ...tally }))
      .sort((a, b) => (a.checker < b.checker ? -1 : 1)),
    assertions,
    coverage,
    ...(ledger.explored && { explored: ledger.explored }),
  };
}

/** If no finding `fails` the hunt, a trial that showed an accepted one counts as checked. */
export function verdictOf(
  hunter: Hunter,
  fails: boolean,
  ending?: Ending,
): Pick<HuntSummary, "validity" | "reason"> {
  if (fails) return { validity: "invalid" };
  if (hunter.ledger.trials.broken > 0) return { validity: "broken" };
  if (ending === "interrupted") return { validity: "unknown", reason: INTERRUPTED };
  const reason = whyTooShort(hunter, ending) ?? whyUnknown(hunter, coverageOf(hunter));
  return reason === undefined ? { validity: "valid" } : { validity: "unknown", reason };
}

/** Some of the plans that a hunt draws are too short or too harsh to decide. If over three quarters are, it has shown little. */
export function isMostlyUnknown(unknown: number, trials: number): boolean {
  return 4 * unknown > 3 * trials;
}

function whyTooShort({ space, ledger }: Hunter, budget: number | undefined): string | undefined {
  const { rounds, total, trials } = ledger;
  const enough = ENOUGH[space.deterministic ? "simulated" : "real"];
  // More time does not help trials that cannot be decided.
  if (budget === undefined || rounds >= enough || isMostlyUnknown(trials.unknown, total)) return undefined;
  const load = space.deterministic ? 0 : (space.fixed.duration ?? loadOf(space).short);
  const needed = MARGIN * enough * Math.max(load, Math.max(budget, STARTING) / Math.max(1, rounds));
  const flag = `--budget ${needed <= 50 ? `${10 * Math.ceil(needed / 10)}s` : `${Math.ceil(needed / 60)}m`}`;
  return total === 0
    ? `the time ran out before the first trial had finished; try ${flag} or more`
    : `the time ran out after ${rounds} of the ${enough} checked test runs that a verdict needs; use ${flag}`;
}

function whyUnknown({ space, ledger }: Hunter, { faults, undecided }: HuntCoverage): string | undefined {
  if (ledger.total === 0) return "no trial was finished; raise --budget";
  // The trials that do not call a defective function pass, and say nothing about what that function was to test.
  const defect = [...ledger.workloads.values()]
    .flatMap(({ scope }) => scope.notCompared)
    .find(({ kind, what }) => kind === "checker" && what === DEFINITION);
  if (defect !== undefined) return defect.detail;
  const decided = ledger.trials.valid + ledger.trials.invalid;
  if (decided === 0) return `no trial reached a verdict: ${undecided[0]?.reason}`;
  if (isMostlyUnknown(ledger.trials.unknown, ledger.total))
    return `only ${decided} of ${ledger.total} trials reached a verdict; choose gentler faults with --faults, or raise --duration`;
  if (faults.missed.length > 0 && (space.namedFaults || faults.covered.length === 0))
    return `${space.namedFaults ? `${faults.missed.join(", ")} never` : "no fault"} took effect; raise --budget`;
  return undefined;
}

function coverageOf({ space, ledger, corpus, growth, unreached }: Hunter): HuntCoverage {
  const tallies = [...ledger.workloads];
  const workloads = space.workloads.map(({ name }) => name);
  const effective = tallies.flatMap(([, { faults }]) =>
    [...faults].filter(([, tally]) => tally.effective > 0).map(([fault]) => fault),
  );
  const successes = new Map(
    tallies.flatMap(([workload, tally]) =>
      [...tally.successes].map(([f, count]) => [`${workload} ${f}`, count]),
    ),
  );
  const { swarm, simulation } = space.system;
  const declared: NonNullable<SwarmHints["points"]> = space.deterministic
    ? (swarm?.points ?? simulation?.events ?? [])
    : [];
  const reachable = declared.filter(
    (point) => point.workloads?.some((each) => workloads.includes(each)) ?? true,
  );
  return {
    workloads: split(workloads, (name) => (ledger.workloads.get(name)?.checked ?? 0) > 0),
    faults: split(
      space.faults.map(({ name }) => name),
      (name) => effective.includes(name) || ledger.exploredFaults.has(name),
    ),
    functions: split([...successes.keys()].sort(), (name) => successes.get(name) !== 0),
    points: split(
      reachable.map(({ name }) => name),
      (name) => ledger.points.has(name),
    ),
    unsuccessful: Object.assign({}, ...[...ledger.workloads.values()].map((each) => each.unsuccessful)),
    assertions: {
      count: ledger.assertions.length,
      unmet: unmetAssertions(ledger.assertions).map(describeUnmet),
    },
    pairs: {
      covered: effective.length,
      of: Math.max(
        effective.length,
        workloads.flatMap((name) => space.faults.filter((fault) => applies(space, fault, name))).length,
      ),
    },
    undecided: tallies.flatMap(([workload, { checked, undecided: reason }]) =>
      checked === 0 && reason !== undefined ? [{ workload, reason }] : [],
    ),
    leftOut: space.leftOut,
    features: corpus.features,
    lastGrowth: growth.at(-1)?.trial ?? 0,
    unreachedLines: linesOf(unreached),
    growth: growth.filter(
      (_, i) => i % Math.ceil(growth.length / GROWTH_POINTS) === 0 || i === growth.length - 1,
    ),
  };
}

function split(names: readonly string[], isCovered: (name: string) => boolean): Covered {
  return { covered: names.filter(isCovered), missed: names.filter((name) => !isCovered(name)) };
}
