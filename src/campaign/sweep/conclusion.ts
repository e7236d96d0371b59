/** The conclusion of a sweep. Its first failure is stored and shrunk. */

import { dirname } from "node:path";
import type { Validity } from "../../../core/checker.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { describeUnmet, mergeAssertions, unmetAssertions } from "../../../core/result/assertions/summary.ts";
import type { Failure } from "../../../core/result/failure.ts";
import { remedyForIdle } from "../../../core/result/idle-faults.ts";
import { unsuccessfulInAll } from "../../../core/result/unsuccessful.ts";
import { ineffectiveFaults } from "../../../core/result.ts";
import { Cutoff } from "../../../core/runtime/cutoff.ts";
import { mergeScopes, routine, type Scope as VerdictScope } from "../../../core/scope.ts";
import { whyScriptIsVacuous } from "../../../core/script/step-scope.ts";
import { sitesOf } from "../../../systems/raftkv/coverage-points.ts";
import { raftkv } from "../../../systems/raftkv/system.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { areAccepted, hasAccepted, type Review, reviewFindings, type Scope } from "../../findings/review.ts";
import { isInterrupted, shrinkIn } from "../../findings/session.ts";
import { Sightings } from "../../findings/sightings.ts";
import { signatureOf } from "../../findings/violation.ts";
import { isDeterministic } from "../../registry.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { type Frame, frameOf } from "../../run/resolve.ts";
import { isShrinkable, type ShrunkRun } from "../../run/shrunk-run.ts";
import { type RunSummary, runAndStore, type StoredRun } from "../../run/stored-run.ts";
import { type PairCoverage, type PairRun, pairCoverage } from "../../search/pairs.ts";
import { unlessOverdue } from "../executor/kept-failure.ts";
import { amount, cutShort, omitted, scopeOfTrial, undecided, unmet, whyIncomplete } from "../scope.ts";
import type { Session } from "../session.ts";
import { unreachedSites } from "./coverage.ts";
import type { SeedResult } from "./trial.ts";

/** The result of a seed, with the plan that it ran, and what that was shrunk to. */
export type Tried = SeedResult & { readonly input: PlanInput; readonly shrunk?: ShrunkRun | undefined };

/** The result of {@link sweep}. */
export interface SweepSummary {
  /** The verdict of all seeds; "unknown" if none was run, or none failed before an interruption. */
  readonly validity: Validity;
  /** True if a fault never took effect, or an assertion or a required coverage point was never reached. */
  readonly vacuous: boolean;
  /** Why it is vacuous. */
  readonly reason?: string | undefined;
  readonly scope: VerdictScope;
  readonly place: string;
  readonly seeds: { readonly [validity in Validity]: number };
  readonly operations: number;
  readonly succeeded: number;
  /** The total duration of all histories, which is virtual time in the simulator. */
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** The failing seeds by their first failure, the most frequent first. */
  readonly findings: readonly { readonly failure: Failure; readonly seeds: readonly number[] }[];
  /** The findings grouped by cause, each marked as new, ongoing or accepted. */
  readonly tracked: readonly TrackedFinding[];
  /** Coverage points that no seed reached. */
  readonly unreached: readonly string[];
  readonly coverage: SweepCoverage;
  /** The first run that was not valid, and what it shrank to. */
  readonly run?: RunSummary;
  readonly shrunk?: StoredRun;
}

interface SweepCoverage {
  /** Valid runs in which a fault never took effect. */
  readonly vacuousRuns: number;
  /** Faults that seeds drew, but that were never injected. */
  readonly neverInjected: readonly string[];
  /** The operations that succeeded in no run, each with an error, or "" if it never ran. */
  readonly unsuccessful?: { readonly [f: string]: string } | undefined;
  /** How many coverage points there are: only the simulated built-in store has any. */
  readonly points: number;
  /** How many `sometimes` assertions there are, and how many were true. */
  readonly sometimes: { readonly count: number; readonly met: number };
  readonly pairs?: Omit<PairCoverage, "excused"> | undefined;
}

export type SweepEvent =
  /** The summary before a failure is run again. */
  | { readonly kind: "swept"; readonly summary: SweepSummary }
  | { readonly kind: "kept"; readonly run: RunSummary; readonly checkers: readonly string[] };

interface Swept {
  readonly scope: Scope;
  readonly requireSites: boolean;
  readonly pairs: readonly PairRun[] | undefined;
  /** The results in the order of their seeds. */
  readonly results: readonly Tried[];
  /** How many planned seeds did not run, and whether a result was the reason. */
  readonly left: number;
  readonly hasStopped: boolean;
  readonly cpuSeconds: number;
}

export async function concludeSweep(swept: Swept, session: Session<SweepEvent>): Promise<SweepSummary> {
  const { scope, pairs, results, cpuSeconds } = swept;
  const { project, store, shrinkBudget } = session;
  const sum = (of: (result: Tried) => number): number => results.reduce((all, each) => all + of(each), 0);
  const count = (validity: Validity): number => sum((result) => Number(result.validity === validity));
  const frame = frameOf({ ...scope.given, swarm: false, faults: [] }, project);
  const { plan } = frame;
  const { excused, ...ofPairs } = pairCoverage(pairs ?? [], pairs === undefined ? [] : results);
  const early = hasAccepted(scope) ? await review(swept, plan, session) : undefined;
  const worst =
    results.find(({ validity, seed }) => validity === "invalid" && !areAccepted(early?.shownBy.get(seed))) ??
    results.find(({ validity, seed }) => validity === "unknown" && !excused.has(seed));
  const { reason, unreached, coverage } = coverageOf(swept, frame);
  const summary: SweepSummary = {
    validity: worst?.validity ?? (results.length === 0 || isInterrupted(session) ? "unknown" : "valid"),
    vacuous: reason !== undefined,
    reason,
    scope: scopeOfSweep(swept, unreached, ofPairs, isInterrupted(session)),
    place: plan.place,
    seeds: { valid: count("valid"), invalid: count("invalid"), unknown: count("unknown") },
    operations: sum(({ counts }) => counts.operations),
    succeeded: sum(({ counts }) => counts.succeeded ?? 0),
    seconds: sum(({ counts }) => counts.virtualSeconds),
    cpuSeconds,
    findings: byFailure(results),
    tracked: early?.findings ?? [],
    unreached,
    coverage: { ...coverage, pairs: pairs && ofPairs },
  };
  session.notify({ kind: "swept", summary });
  if (worst === undefined) return summary;
  const mayRepeat = isDeterministic(plan) && !worst.kept?.result.cutShort && !isInterrupted(session);
  const elsewhere = mayRepeat ? undefined : worst.kept;
  const shrinks = shrinkBudget !== 0 && early === undefined;
  const cutoff = new Cutoff();
  const repeat = (signal: AbortSignal) => runAndStore(worst.input, project, store, { shrinks, signal });
  const here = elsewhere
    ? undefined
    : await unlessOverdue(cutoff, repeat).finally(cutoff.follow(session.signal));
  const run = here ?? worst.kept;
  if (run === undefined)
    return { ...summary, tracked: (early ?? (await review(swept, plan, session)))?.findings ?? [] };
  session.notify({ kind: "kept", run, checkers: worst.found });
  if (early !== undefined) return { ...summary, run };
  const isShrunk = here !== undefined && isShrinkable(here) && shrinkBudget !== 0 && !isInterrupted(session);
  const shrunk = isShrunk
    ? await shrinkIn(session, here.plan, { budget: shrinkBudget, original: here, failed: here })
    : undefined;
  const all = results.map((each) => (each === worst ? { ...each, kept: run, shrunk } : each));
  const tracked = (await review({ ...swept, results: all }, plan, session))?.findings ?? [];
  return { ...summary, tracked, run, ...(shrunk && { shrunk }) };
}

function scopeOfSweep(
  { results, left, hasStopped }: Swept,
  unreached: readonly string[],
  { apart, unknown }: Pick<PairCoverage, "apart" | "unknown">,
  wasInterrupted: boolean,
): VerdictScope {
  const end = wasInterrupted ? "interruption" : hasStopped ? "finding" : "budget";
  const named = (pairs: typeof apart): string[] => pairs.map((pair) => pair.join("+"));
  return mergeScopes([
    { notTried: cutShort(wasInterrupted && left <= 0 ? ["further seeds"] : amount(left, "seed"), end) },
    ...results.map(scopeOfTrial),
    {
      notCompared: [
        ...undecided("run", results.filter(({ validity }) => validity === "unknown").length),
        ...omitted(named(unknown), "pairs of faults without a valid run"),
      ],
      notTried: [
        ...unmet(results),
        ...omitted(named(apart), "pairs of faults that never both took effect in a valid run"),
        ...routine(omitted(unreached, "coverage points never reached")),
      ],
    },
  ]);
}

function byFailure(results: readonly Tried[]): SweepSummary["findings"] {
  const failing = results.flatMap(({ seed, failure }) => (failure ? { seed, failure } : []));
  return [...groupBy(failing, ({ failure }) => signatureOf(failure)).values()]
    .map((same) => ({ failure: same[0]?.failure as Failure, seeds: same.map(({ seed }) => seed) }))
    .sort((a, b) => b.seeds.length - a.seeds.length);
}

/** Returns undefined if the review fails, and then no finding counts as accepted. */
async function review({ scope, results }: Swept, plan: Plan, session: Session): Promise<Review | undefined> {
  const sightings = new Sightings();
  for (const result of results) {
    const { seed, input, kept, shrunk } = result;
    const { violations, traits, duration } = result;
    const stored = kept && { directory: dirname(kept.report), report: kept.report, repeat: kept.repeat };
    sightings.add(seed, input.workload ?? plan.workload, input, {
      violations,
      traits,
      duration,
      stored,
      shrunk,
    });
  }
  if (sightings.all.length === 0) return undefined;
  const rateOf: Scope["rateOf"] = ({ length }) => ({ failed: length, runs: results.length });
  const lengthOf: Scope["lengthOf"] = () => ({ cases: 0, trials: results.length });
  return bestEffort("the findings", () =>
    reviewFindings(sightings.all, { ...scope, rateOf, lengthOf }, session),
  );
}

function coverageOf(
  { scope: { given: input }, requireSites, pairs, results }: Swept,
  { plan, system }: Frame,
): Pick<SweepSummary, "reason" | "unreached" | "coverage"> {
  // The faults of a pair are requested, not random.
  const ineffective = ineffectiveFaults(results, pairs === undefined ? input : { faults: input.faults });
  const hasPoints = system === raftkv && isDeterministic(plan);
  const unreached = hasPoints ? unreachedSites(plan.workload, results).map(({ name }) => name) : [];
  const assertions = mergeAssertions(results.map((result) => result.assertions));
  const missed = unmetAssertions(assertions).map(describeUnmet);
  const sometimes = assertions.filter(({ kind }) => kind === "sometimes");
  const reason =
    whyIncomplete(results) ??
    [
      ineffective.length > 0 &&
        (whyScriptIsVacuous(results, input) ??
          `${ineffective.join(", ")} never took effect in any run; ${remedyForIdle(ineffective, "raise --trials or --duration")}`),
      missed.length > 0 && `${missed.join("; ")} in any run; raise --trials, or add faults that lead there`,
      requireSites &&
        (unreached.length > 0 || !hasPoints) &&
        "not every coverage point was reached; raise --trials",
    ].find((line) => line !== false);
  const coverage = {
    vacuousRuns: results.filter(({ validity, vacuous }) => validity === "valid" && vacuous).length,
    neverInjected: ineffectiveFaults(results, {}).filter((fault) => !ineffective.includes(fault)),
    unsuccessful: unsuccessfulInAll(results.map((result) => result.unsuccessful)),
    points: hasPoints ? sitesOf(plan.workload).length : 0,
    sometimes: { count: sometimes.length, met: sometimes.filter(({ passed }) => passed > 0).length },
  };
  return { reason, unreached, coverage };
}
