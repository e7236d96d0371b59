/**
 * Groups failing trials by bug. A trial that a known pattern explains belongs to that finding. One of the rest is
 * shrunk, which gives a new pattern, and so on until all are explained. The simulator is behind `Lab`, so this file
 * runs nothing.
 */

import { UNCLASSIFIED } from "../../checkers/classes.ts";
import { isOutside } from "../../core/plan/case.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Bug, Reduction } from "./finding.ts";
import {
  areApart,
  couldShrinkTo,
  explains,
  isEqual,
  isExact,
  isOfKind,
  isSubset,
  needsAlike,
  type Pattern,
  patternOf,
  seemsApart,
} from "./pattern.ts";
import type { SameBug } from "./review/same-bug.ts";
import type { Sighting } from "./sightings.ts";
import type { Simulator } from "./simulator.ts";
import { cutsPower, isBeyond, mayJoin, withGraceful } from "./strength.ts";
import { NO_TRAITS } from "./traits.ts";
import { areSynonyms, isInvariant, kindOf, namesSite } from "./violation.ts";

export type Lab = Pick<Simulator, "shrink" | "without" | "withOnly" | "hasOwnFunctions"> &
  Pick<SameBug, "remaining">;

/** How many cases of each kind are shrunk. Later ones are grouped as on real backends. */
const MOST_SHRUNK = 4;
/** For each finding: the plans that are run without one of its functions, and the cases with more faults that are shrunk. */
const PROBED = 4;
const SPOT_CHECKS = 2;

/** Adds their cases to the `known` bugs, and returns them followed by the new ones. */
export async function group(cases: readonly Sighting[], known: readonly Bug[], lab: Lab): Promise<Bug[]> {
  const grouping = new Grouping(cases, known, lab);
  await grouping.explainAll();
  for (const each of [...grouping.bugs]) {
    await grouping.tryOtherFunctions(each);
    if (each.acceptance) await grouping.tryMoreFaults(each);
    if (each.acceptance) await grouping.tryWithoutNeeds(each);
  }
  // The example needs no more than the others. A real run cannot be made again, so one that was stored comes next.
  const rank = ({ traits, stored }: Sighting): number => (cutsPower(traits) ? 2 : 0) + (stored ? 0 : 1);
  for (const bug of grouping.bugs) {
    if (bug.reduction === undefined) bug.cases.sort((a, b) => rank(a) - rank(b));
    bug.patterns = withGraceful(bug);
  }
  return grouping.bugs;
}

/** The operations that meet the fault in a case of exploring. */
function exploredIn({ plans: [plan] }: Sighting): string[] {
  return plan.exploredCase?.during?.flatMap((step) => (isOutside(step) ? [] : step.f)) ?? [];
}

/** Whether its patterns may name needs that further shrinking would have removed. An explored case is minimal. */
function isLoose({ record, reduction, cases }: Bug): boolean {
  if ((record?.plans?.[0] ?? cases[0]?.plans[0])?.exploredCase !== undefined) return false;
  return (record ?? reduction)?.isProven !== true;
}

class Grouping {
  readonly bugs: Bug[];
  readonly #cases: readonly Sighting[];
  readonly #lab: Lab;
  readonly #shrunk: string[] = [];

  constructor(cases: readonly Sighting[], known: readonly Bug[], lab: Lab) {
    this.bugs = [...known];
    // The pattern of a case with few settings and faults explains the most others.
    this.#cases = cases.toSorted(
      (a, b) => a.settings.length - b.settings.length || a.traits.faults.length - b.traits.faults.length,
    );
    this.#lab = lab;
  }

  async explainAll(): Promise<void> {
    // What is known comes first, so that a new symptom finds its bug in the same trial.
    const known = this.#cases.filter((each) => this.#explaining(each));
    for (const failing of new Set([...known, ...this.#cases])) {
      const explaining = this.#explaining(failing);
      if (explaining === undefined) this.#add(failing, await this.#shrink(failing));
      else if (explaining.cases.push(failing) === 1 && explaining.isRough)
        await this.#refine(explaining, failing);
    }
  }

  /** A rough finding stands for the bug of its first case. */
  async #refine(rough: Bug, failing: Sighting): Promise<void> {
    const reduction = await this.#shrink(failing);
    rough.reduction = reduction;
    if (reduction?.isMinimal !== true) return;
    const others = rough.patterns.filter((each) => !isOfKind(each, failing.violation));
    rough.patterns = [...this.#learnable(rough, this.#patternsOf(failing, reduction)), ...others];
  }

  /** An accepted finding gains no symptoms. */
  #learnable({ acceptance }: Bug, patterns: readonly [Pattern, ...Pattern[]]): readonly Pattern[] {
    return patterns.filter((each) => !acceptance || kindOf(each) === kindOf(patterns[0]));
  }

  /**
   * Nearly every trial calls every function, so the pattern of one function's bug also explains the failures of
   * another. Running plans without that function separates them.
   */
  async tryOtherFunctions({ cases }: Bug): Promise<void> {
    const trials = cases.flatMap((failing) => failing.plans.map((plan) => ({ failing, plan })));
    for (const { failing, plan } of trials.slice(0, PROBED)) await this.#leaveOut(failing, plan);
  }

  async #leaveOut(failing: Sighting, plan: PlanInput): Promise<void> {
    const { functions = [] } =
      this.#explaining(failing)?.patterns.find((each) => explains(each, failing)) ?? {};
    if (isSubset(failing.traits.functions, functions)) return;
    for (const f of functions)
      for (const evidence of await this.#lab.without(plan, f, failing.given)) {
        if (kindOf(evidence.violation) !== kindOf(failing.violation) || this.#explaining(evidence)) continue;
        const other = { ...evidence, workload: failing.workload, trials: failing.trials.slice(0, 1) };
        this.#add(other, await this.#shrink(other));
        await this.#leaveOut(other, other.plans[0]);
      }
  }

  /** A pattern also explains the trials of a bug that needs one more fault. Shrinking some of them shows that. */
  async tryMoreFaults({ cases, patterns }: Bug): Promise<void> {
    const hasMore = ({ violation: { failure }, traits }: Sighting): boolean =>
      !namesSite(failure) &&
      !isInvariant(failure) &&
      patterns.every(({ faults }) => !isSubset(traits.faults, faults));
    const frequent = cases.filter(hasMore).sort((a, b) => b.trials.length - a.trials.length);
    for (const failing of frequent.slice(0, SPOT_CHECKS)) {
      const pattern = patterns.find((each) => explains(each, failing));
      if (pattern === undefined) continue;
      const fewer = await this.#lab.withOnly(failing, pattern.faults);
      if (fewer.some((evidence) => explains(pattern, evidence))) continue;
      const shrunk = await this.#shrink(failing);
      if (shrunk?.isMinimal !== true) continue;
      // A script may keep a fault that only makes its failure likelier.
      const tested = shrunk.shrunk.result.cause?.faults ?? [];
      if (tested.length > 0 && tested.every(({ without }) => without.failed > 0)) continue;
      const { faults } = this.#patternOf(shrunk.shows[0], failing);
      if (patterns.some((each) => isSubset(faults, each.faults))) continue;
      cases.splice(cases.indexOf(failing), 1);
      this.#add(failing, shrunk);
    }
  }

  /** A failure that remains without what the accepted bug needs is another bug. */
  async tryWithoutNeeds(bug: Bug): Promise<void> {
    const { acceptance, record } = bug;
    // Where nothing was measured, a power loss at least must not stand for a kill.
    for (const need of acceptance?.severity?.needs ??
      (record?.patterns.every(cutsPower) ? [["power"]] : [])) {
      const remaining = await this.#lab.remaining(bug, need);
      if (remaining === undefined) bug.untested = [...(bug.untested ?? []), need];
      for (const other of remaining ?? [])
        if (!record?.patterns.some((its) => explains(its, other)) && !this.#explaining(other, bug))
          this.#add(other, await this.#shrink(other), bug);
    }
  }

  /**
   * A finding whose plans pass may be fixed, so a case that looks like it is examined again, unless its signature
   * names the place in the code.
   */
  #explaining(evidence: Sighting, except?: Bug): Bug | undefined {
    const explaining = this.bugs.filter((bug) => {
      const { passes, acceptance, patterns, cases } = bug;
      return (
        bug !== except &&
        (!passes || namesSite(evidence.violation.failure) || (!acceptance && cases.length > 0)) &&
        patterns.some((its) => explains(its, evidence) && !isBeyond(bug, its, evidence, this.#cases))
      );
    });
    const rank = ({ isRough, acceptance }: Bug): number => (isRough ? 2 : 0) + (acceptance ? 1 : 0);
    return explaining.sort((a, b) => rank(a) - rank(b))[0];
  }

  /** The shrinker must not end at another bug, even one that is much easier to reach. */
  #shrink(failing: Sighting): Promise<Reduction | undefined> {
    const kind = kindOf(failing.violation);
    if (this.#shrunk.filter((each) => each === kind).length >= MOST_SHRUNK) return Promise.resolve(undefined);
    this.#shrunk.push(kind);
    // The run of a trial without traits could count as another bug's.
    const isAvoiding = failing.traits !== NO_TRAITS && this.#explaining(failing) === undefined;
    return this.#lab.shrink(failing, (evidence) =>
      kindOf(evidence.violation) === kind
        ? isAvoiding && this.#explaining(evidence) !== undefined
        : areApart(failing, evidence) ||
          this.#explaining(evidence) !== undefined ||
          this.#trialsOf(kindOf(evidence.violation)).length > 0,
    );
  }

  #add(failing: Sighting, reduction: Reduction | undefined, except?: Bug): void {
    const isMinimal = reduction?.isMinimal === true;
    const [pattern, ...symptoms] = isMinimal
      ? this.#patternsOf(failing, reduction)
      : [this.#commonPattern(failing)];
    // An acceptance covers only what its own patterns explain.
    const isCovered = (bug: Bug): boolean =>
      bug.record?.patterns.some(
        (its) => explains(its, failing) && !isBeyond(bug, its, failing, this.#cases),
      ) === true;
    const open = this.bugs.filter(
      (bug) =>
        bug !== except && (!bug.acceptance || (bug.isRough && isCovered(bug))) && mayJoin(bug, pattern),
    );
    const besides = (isMinimal && !isExact(failing) ? reduction.shows : []).filter(
      (each) => kindOf(each.violation) !== kindOf(pattern) && !isExact(each),
    );
    // Needs that were never proved cannot separate two bugs, so the patterns are compared as if both were shrunk as far.
    const comparable = (bug: Bug, its: Pattern): Pattern => {
      const couldMeet =
        (isLoose(bug) && couldShrinkTo(its, pattern)) ||
        (!reduction?.isProven && couldShrinkTo(pattern, its));
      return isMinimal && couldMeet && isEqual(its.settings, pattern.settings)
        ? { ...pattern, signature: its.signature, detail: its.detail, quote: its.quote }
        : its;
    };
    const isInTrial = (evidence: Sighting, other: Sighting): boolean =>
      kindOf(other.violation) === kindOf(evidence.violation) && isSubset(failing.trials, other.trials);
    const same =
      open.find((bug) =>
        bug.patterns.some((its) => this.#isSame(pattern, comparable(bug, its), failing, isMinimal)),
      ) ??
      // So short a run hardly has room for two bugs.
      open.find((each) => besides.some((evidence) => this.#explaining(evidence) === each)) ??
      open.find(({ cases }) => besides.some((evidence) => cases.some((its) => isInTrial(evidence, its)))) ??
      open.find((bug) =>
        bug.cases.some((other) =>
          bug.patterns.some(
            (its) =>
              explains(its, other) &&
              (isMinimal
                ? needsAlike(pattern, comparable(bug, its))
                : isEqual(pattern.settings, its.settings) && !seemsApart(its, failing)) &&
              this.#isSymptom(failing, other, isMinimal),
          ),
        ),
      );
    const target: Bug = same ?? { patterns: [], cases: [] };
    if (same === undefined) this.bugs.push(target);
    if (target.cases.length === 0) target.reduction = reduction;
    target.cases.push(failing);
    for (const each of this.#learnable(target, [pattern, ...symptoms]))
      if (target.patterns.every((other) => JSON.stringify(other) !== JSON.stringify(each)))
        target.patterns = [...target.patterns, each];
  }

  /** Other violations in a minimal run are taken for symptoms of the same bug. */
  #patternsOf(failing: Sighting, { shows }: Reduction): [Pattern, ...Pattern[]] {
    const symptoms = shows.filter(
      (evidence) =>
        kindOf(evidence.violation) !== kindOf(failing.violation) &&
        !areApart(failing, evidence) &&
        !this.#explaining(evidence),
    );
    const pattern = this.#patternOf({ ...shows[0], violation: failing.violation }, failing);
    // The shrinker may have found a shorter way, with a fault that the case lacks.
    const others = explains(pattern, failing) ? symptoms : [...symptoms, failing];
    return [pattern, ...others.map((evidence) => this.#patternOf(evidence, failing))];
  }

  #patternOf(evidence: Sighting, { plans }: Sighting): Pattern {
    return patternOf([evidence], this.#lab.hasOwnFunctions(plans[0]));
  }

  /** Without a minimal run, the pattern is what all unexplained cases that may be the same bug have in common. */
  #commonPattern(failing: Sighting): Pattern {
    const hasOwnFunctions = this.#lab.hasOwnFunctions(failing.plans[0]);
    const all: [Sighting, ...Sighting[]] = [failing];
    // Each case narrows the pattern, so that cases with nothing in common do not meet through a third.
    for (const other of this.#cases)
      if (
        kindOf(other.violation) === kindOf(failing.violation) &&
        isEqual(other.settings, failing.settings) &&
        isSubset(exploredIn(failing), other.traits.functions) &&
        !seemsApart(patternOf(all, hasOwnFunctions), other) &&
        !this.#explaining(other)
      )
        all.push(other);
    return patternOf(all, hasOwnFunctions);
  }

  /**
   * Whether two patterns are one bug. Checkers of several workloads see one bug under one name, and a wrong recovery
   * from a fault shows through every function. Needs alone separate two patterns only if shrinking has proved them.
   */
  #isSame(pattern: Pattern, other: Pattern, failing: Sighting, isMinimal: boolean): boolean {
    const { violation } = failing;
    // Two operations that each break a property alone have a bug each.
    const explored = other.functions.length > 0 ? exploredIn(failing) : [];
    if (explored.length > 0 && !explored.some((f) => other.functions.includes(f))) return false;
    if (!isMinimal && seemsApart(other, failing)) return false;
    const isOwn = isOfKind(other, violation);
    if (!isOwn && violation.detail !== undefined) return false;
    const checker = `${violation.failure.checker}: `;
    const isUnclassified = [pattern, other].some(({ signature }) => signature === checker + UNCLASSIFIED);
    if (!isOwn && isUnclassified && other.signature.startsWith(checker))
      return isMinimal && needsAlike(pattern, other);
    if (!isOwn && (pattern.functions.length > 0 || !areSynonyms(pattern.signature, other.signature)))
      return false;
    if (!isMinimal || isInvariant(violation.failure)) return isEqual(pattern.settings, other.settings);
    const functions = pattern.faults.length > 0 ? other.functions : pattern.functions;
    // One workload may need a further fault to show what another shows without.
    const isCovered =
      !isOwn && (isSubset(other.faults, pattern.faults) || isSubset(pattern.faults, other.faults));
    return needsAlike({ ...pattern, functions, ...(isCovered && { faults: other.faults }) }, other);
  }

  /**
   * Two names with the same needs are one bug if they came in the same trials; in one checker, and with needs that
   * shrinking has shown, if one never came without the other.
   */
  #isSymptom(a: Sighting, b: Sighting, isMinimal: boolean): boolean {
    if (isExact(a) || isExact(b)) return false;
    const [ofA, ofB] = [this.#trialsOf(kindOf(a.violation)), this.#trialsOf(kindOf(b.violation))];
    return isMinimal && a.violation.failure.checker === b.violation.failure.checker
      ? isSubset(ofA, ofB) || isSubset(ofB, ofA)
      : isEqual(ofA, ofB);
  }

  #trialsOf(kind: string): number[] {
    return this.#cases.flatMap(({ violation, trials }) => (kindOf(violation) === kind ? trials : []));
  }
}
