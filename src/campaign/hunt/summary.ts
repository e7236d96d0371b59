/** The results of a hunt, as plain data. */

import { z } from "zod";
import type { SwarmHints } from "../../../core/plan/hints.ts";
import { describeUnmet, unmetAssertions } from "../../../core/result/assertions/summary.ts";
import { byName, ScopeSchema } from "../../../core/result/schemas.ts";
import { DEFINITION } from "../../../core/runner/interfaces.ts";
import { AssertionSummary } from "../../../core/runtime/assertions.ts";
import { counted } from "../../../reports/html/format.ts";
import { Finding } from "../../findings/finding.ts";
import { MILESTONES } from "../explore/scripts/drawn/reached.ts";
import { ExploreCoverage } from "../explore/summary.ts";
import { linesOf, UnreachedLines } from "../observation/unreached.ts";
import { INTERRUPTED, whyIncomplete } from "../scope.ts";
import { applies, LeftOut } from "../space/space.ts";
import { Accounts, unused, withUses } from "./accounts.ts";
import { isMostlyUnknown, roundsNeeded, SCRIPTED } from "./evidence.ts";
import { budgetFor, secondsToVerdict } from "./forecast.ts";
import type { Hunter } from "./hunter.ts";
import { BrokenTrials, CheckerTally, Rerun } from "./ledger.ts";
import { scopeOfHunt } from "./scope.ts";
import { awaitsOvertaking } from "./strategies/commits.ts";

const CoveredFields = z.object({
  covered: z.array(z.string()).readonly(),
  missed: z.array(z.string()).readonly(),
});
export interface Covered extends Readonly<z.infer<typeof CoveredFields>> {}
export const Covered: z.ZodType<Covered> = CoveredFields;

const HuntCoverageFields = z.object({
  workloads: Covered,
  /** A fault is covered if it took effect. */
  faults: Covered,
  /** A function, named as "workload f", is covered if it succeeded. */
  functions: Covered,
  /** The operations of `defineWorkload` that succeeded in no trial, each with an error, or "" if it never ran. */
  unsuccessful: z.record(z.string(), z.string()).readonly().exactOptional(),
  /** The coverage points that the system declares. */
  points: Covered,
  /** For each covered point of `points`, the number of runs that reached it. Missing if they were not counted. */
  pointRuns: z.record(z.string(), z.number()).readonly().exactOptional(),
  /** What the scripts of a store have brought about, such as "a snapshot", if that was recorded. */
  milestones: z.array(z.string()).readonly().exactOptional(),
  /** How many assertions were seen, and a sentence for each that no trial satisfied, such as a `sometimes`. */
  assertions: z.object({ count: z.number(), unmet: z.array(z.string()).readonly() }).readonly(),
  /** Combinations of a workload and a fault that took effect under it. */
  pairs: z.object({ covered: z.number(), of: z.number() }).readonly(),
  /** Workloads that were run but never decided, with the latest reason. */
  undecided: z.array(z.object({ workload: z.string(), reason: z.string() }).readonly()).readonly(),
  leftOut: z.array(LeftOut).readonly(),
  features: z.number(),
  /**
   * The number of the last trial that reached a new feature, which is a behaviour that the hunt had not seen before. If
   * that trial is near the end, a longer hunt would probably cover more.
   */
  lastGrowth: z.number(),
  /** Samples of how coverage grew. Each has the number of a trial, and how many features the hunt had seen by then. */
  growth: z.array(z.object({ trial: z.number(), features: z.number() }).readonly()).readonly(),
  /** The lines of the guests' own code that never ran. */
  unreachedLines: z.array(UnreachedLines).readonly(),
});
/** What a hunt has covered. Only trials and cases that the checkers decided count. */
export interface HuntCoverage extends Readonly<z.infer<typeof HuntCoverageFields>> {}
export const HuntCoverage: z.ZodType<HuntCoverage> = HuntCoverageFields;

export const HuntSummaryFields = z.object({
  system: z.string(),
  place: z.string(),
  seed: z.number(),
  /** It is "broken" if nothing was found but a trial could not be run, and "unknown" if too little was checked. */
  validity: z.enum(["valid", "invalid", "unknown", "broken"]),
  /** Why the validity is unknown. */
  reason: z.string().exactOptional(),
  scope: ScopeSchema,
  trials: byName(["valid", "invalid", "unknown", "broken"], z.number()),
  /** The checked rounds. A trial has several if its boot is costly. Missing if they were not counted. */
  rounds: z.number().exactOptional(),
  operations: z.number(),
  /** The total duration of all histories, which is virtual time in the simulator. */
  seconds: z.number(),
  findings: z.array(Finding).readonly(),
  /** On a real backend, whether each new violation occurred again when its plan ran on a fresh cluster. */
  reruns: z.array(Rerun).readonly().exactOptional(),
  broken: z.array(BrokenTrials).readonly(),
  /** For each checker, the number of trials in which it gave each verdict. */
  checkers: z.array(z.object({ ...CheckerTally.shape, checker: z.string() }).readonly()).readonly(),
  assertions: z.array(AssertionSummary).readonly(),
  coverage: HuntCoverage,
  /**
   * The runs, CPU time and findings of each strategy, and how often each operation and fault was used. Unlike `trials`,
   * they include all explored cases. Missing if they were not recorded.
   */
  accounts: Accounts.exactOptional(),
  /** The cases with which the hunt of a service began. Only those that failed are among its `trials`. */
  explored: ExploreCoverage.exactOptional(),
});
/** The verdict and the statistics of a hunt. */
export interface HuntSummary extends Readonly<z.infer<typeof HuntSummaryFields>> {}
export const HuntSummary: z.ZodType<HuntSummary> = HuntSummaryFields;

const GROWTH_POINTS = 100;

/** What ended a hunt before its last trial: its budget in seconds, or an interruption. */
export type Ending = number | "interrupted" | undefined;

export function summarize(hunter: Hunter, ending?: Ending): HuntSummary {
  const coverage = coverageOf(hunter);
  const { space, ledger, seed } = hunter;
  const { trials, operations, seconds, findings, broken, checkers, assertions } = ledger;
  ledger.accountant.add(unused(space.faults));
  const { accounts } = ledger.accountant;
  return {
    system: space.system.name,
    place: space.place,
    seed,
    ...verdictOf(hunter, trials.invalid > 0, ending),
    scope: withUses(scopeOfHunt(hunter, coverage, ending), accounts),
    trials: { ...trials },
    rounds: ledger.rounds,
    operations,
    seconds,
    findings,
    ...(ledger.reruns.length > 0 && { reruns: [...ledger.reruns] }),
    broken,
    checkers: [...checkers]
      .map(([checker, tally]) => ({ checker, ...tally }))
      .sort((a, b) => (a.checker < b.checker ? -1 : 1)),
    assertions,
    coverage,
    ...(accounts && { accounts }),
    ...(ledger.explored && { explored: ledger.explored.coverage }),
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
  const reason = whyTooShort(hunter, ending) ?? whyUnknown(hunter, coverageOf(hunter), ending);
  return reason === undefined ? { validity: "valid" } : { validity: "unknown", reason };
}

/** More time does not help runs that cannot be decided. */
function whyTooShort({ space, ledger }: Hunter, budget: number | undefined): string | undefined {
  const { rounds, scripts, total, trials } = ledger;
  const enough = roundsNeeded(scripts, space.deterministic);
  // One or two undecided runs say little about a store whose scripts are decided.
  const isHopeless = isMostlyUnknown(trials.unknown, total) && (scripts === 0 || total >= SCRIPTED.rounds);
  if (budget === undefined || rounds >= enough || isHopeless) return undefined;
  const flag = budgetFor(Math.max(budget, secondsToVerdict({ space, ledger }, budget)));
  const kind = ledger.explored ? "random" : "test";
  const beside = scripts > 0 ? ` beside ${counted(scripts, "script")}` : "";
  return total === 0
    ? `the time ran out before the first ${ledger.explored ? "random " : ""}run had finished; try ${flag} or more`
    : `the time ran out after ${rounds} of the ${enough} checked ${kind} runs that a verdict needs${beside}; use ${flag}`;
}

function whyUnknown(
  hunter: Hunter,
  { faults, undecided }: HuntCoverage,
  budget: number | undefined,
): string | undefined {
  const { space, ledger } = hunter;
  const more = budget === undefined ? "raise --trials" : `try ${budgetFor(2 * budget)} or more`;
  if (ledger.total === 0) return `no run was finished; ${more}`;
  // The trials that do not call a defective function pass, and say nothing about what that function was to test.
  const defect = [...ledger.workloads.values()]
    .flatMap(({ scope }) => scope.notCompared)
    .find(({ kind, what }) => kind === "checker" && what === DEFINITION);
  if (defect !== undefined) return defect.detail;
  const incomplete = whyIncomplete([...ledger.workloads.values(), { scope: ledger.explored?.scope }]);
  if (incomplete !== undefined) return incomplete;
  const decided = ledger.trials.valid + ledger.trials.invalid;
  if (decided === 0) return `no run reached a verdict: ${undecided[0]?.reason}`;
  if (isMostlyUnknown(ledger.trials.unknown, ledger.total))
    return `only ${decided} of ${ledger.total} runs reached a verdict; choose gentler faults with --faults, or raise --duration`;
  if (faults.missed.length > 0 && (space.namedFaults || faults.covered.length === 0))
    return `${space.namedFaults ? `${faults.missed.join(", ")} never` : "no fault"} took effect; ${more}`;
  if (budget !== undefined && awaitsOvertaking(hunter))
    return `the time ran out before a write and a read had overtaken a slow commit; ${more}`;
  return undefined;
}

export function coverageOf({ space, ledger, features, growth, unreached }: Hunter): HuntCoverage {
  const tallies = [...ledger.workloads];
  const workloads = space.workloads.map(({ name }) => name);
  const effective = tallies.flatMap(([, { faults }]) =>
    [...faults].filter(([, tally]) => tally.effective > 0).map(([fault]) => fault),
  );
  const pairs = new Set([
    ...tallies.flatMap(([workload, { faults }]) =>
      [...faults].flatMap(([fault, tally]) => (tally.effective > 0 ? `${workload} ${fault}` : [])),
    ),
    ...[...ledger.exploredWorkloads].flatMap(([workload, faults]) =>
      space.faults.flatMap(({ name }) => (faults.has(name) ? `${workload} ${name}` : [])),
    ),
  ]).size;
  const successes = new Map(
    tallies.flatMap(([workload, tally]) =>
      [...tally.successes].map(([f, count]) => [`${workload} ${f}`, count]),
    ),
  );
  const injected = new Set([...effective, ...ledger.exploredFaults]);
  for (const { kind, name, workload, count } of ledger.accountant.accounts?.uses ?? [])
    if (kind === "operation") successes.set(`${workload} ${name}`, count);
    else if (count > 0) injected.add(name);
  const { swarm, simulation } = space.system;
  const declared: NonNullable<SwarmHints["points"]> = space.deterministic
    ? (swarm?.points ?? simulation?.events ?? [])
    : [];
  const reachable = declared.filter(
    (point) => point.workloads?.some((each) => workloads.includes(each)) ?? true,
  );
  return {
    workloads: split(
      workloads,
      (name) => (ledger.workloads.get(name)?.checked ?? 0) > 0 || ledger.exploredWorkloads.has(name),
    ),
    faults: split(
      space.faults.map(({ name }) => name),
      (name) => injected.has(name),
    ),
    functions: split([...successes.keys()].sort(), (name) => successes.get(name) !== 0),
    points: split(
      reachable.map(({ name }) => name),
      (name) => ledger.points.has(name),
    ),
    pointRuns: Object.fromEntries(
      [...ledger.points].filter(([point]) => reachable.some(({ name }) => name === point)).sort(),
    ),
    milestones: MILESTONES.filter((each) => ledger.explored?.reached?.includes(each)),
    unsuccessful: Object.fromEntries(
      tallies.flatMap(([workload, { unsuccessful = {} }]) =>
        Object.entries(unsuccessful).filter(([f]) => !successes.get(`${workload} ${f}`)),
      ),
    ),
    assertions: {
      count: ledger.assertions.length,
      unmet: unmetAssertions(ledger.assertions).map(describeUnmet),
    },
    pairs: {
      covered: pairs,
      of: Math.max(
        pairs,
        workloads.flatMap((name) => space.faults.filter((fault) => applies(space, fault, name))).length,
      ),
    },
    undecided: tallies.flatMap(([workload, { checked, undecided: reason }]) =>
      checked === 0 && reason !== undefined ? [{ workload, reason }] : [],
    ),
    leftOut: space.leftOut,
    features: features.size,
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
