/** Runs in the simulator the experiments that grouping and reviewing findings need. */

import { cpuClock } from "../../cluster/cpu-time.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Place } from "../../core/place.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Cause } from "../../core/result/cause.ts";
import type { Run } from "../../core/runner/run.ts";
import { playOf } from "../../core/script/play.ts";
import { builtins, isDeterministic } from "../registry.ts";
import { freshTest } from "../run/assemble.ts";
import { bestEffort } from "../run/best-effort.ts";
import { CpuBudget } from "../run/cpu-budget.ts";
import { runMasked } from "../run/masked-run.ts";
import { resolve, resolveAll } from "../run/resolve.ts";
import { runAndStore, runInMemory, type StoredRun, storeCallSites } from "../run/stored-run.ts";
import { compare } from "../search/shrink/comparison.ts";
import { commitOf } from "../store/commit.ts";
import { ACCEPTED, type Acceptance } from "./accepted.ts";
import { Attribution } from "./attribution.ts";
import type { Reduction } from "./finding.ts";
import { LaterScripts, type RealRun } from "./later-scripts.ts";
import { areApart, type Pattern } from "./pattern.ts";
import { type Lab, rateOf } from "./presence.ts";
import { huntedPlanOf, questionOf } from "./question.ts";
import {
  limitAfter,
  type Rechecked,
  readPlan,
  recheck,
  showing,
  type Terms,
  withConditions,
} from "./recheck.ts";
import { type FindingRecord, reproducersIn } from "./records.ts";
import { isTimed, passesNeeded, type Rate, type Reproducer } from "./reproducer.ts";
import { smallScriptFor } from "./script.ts";
import { isInterrupted, type ReviewSession, shrinkIn } from "./session.ts";
import type { KnownBug } from "./set/bug-set.ts";
import { locationOf, type Sighting, type StoredFinding, seenIn, sightingsOf } from "./sightings.ts";
import { declaredEffect } from "./traits.ts";
import { kindOf, partsOf } from "./violation.ts";

/** A script with at most this many calls counts as minimal. */
const FEW = 30;
/** A campaign shrinks at most this many runs. The next one goes on with the rest. */
const MOST_SHRUNK = 30;
/** A rate is measured until so many runs have failed, or so many were made. */
const MEASURING = { cheap: { enough: 8, most: 200 }, costly: { enough: 3, most: 24 } };
/** A reproducer that needs at most this many passes is good enough. */
const FEW_PASSES = 150;
/** About how many runs of a script one whole trial costs. */
const TRIAL_COST = 10;
/** CPU-seconds for all findings together, unless the budget for shrinking one is larger. Each `rate` has its own. */
const LIMITS = { experiments: 60, callSites: 30, rate: 20 };
/** CPU-seconds for the small scripts of all findings that were not shrunk to one. An interruption waits for them. */
const GUESSING_SECONDS = 8;
/** CPU-seconds for the passes of one finding's script. A script without any pass by then gets as much again. */
const RECHECK = 60;
/** The limits for measuring the script of one accepted bug. */
const ACCEPTED_RATE = { runs: 16, seconds: 3 };

export class Simulator {
  readonly #session: ReviewSession;
  readonly #budget: number;
  readonly #experiments: CpuBudget;
  readonly #callSites: CpuBudget;
  readonly #guesses = new CpuBudget(GUESSING_SECONDS);
  /** The directories that have got their call sites. Several findings may share one. */
  readonly #traced = new Set<string>();
  /** The causes that earlier campaigns found for the stored plans that still fail. */
  readonly #causes = new WeakMap<PlanInput, Cause | undefined>();
  #shrunk = 0;

  /** `budget` is in CPU-seconds for each run that is shrunk; with 0, grouping gets no experiments. */
  constructor(session: ReviewSession, budget: number) {
    this.#session = session;
    this.#budget = budget;
    this.#experiments = new CpuBudget(Math.max(budget, LIMITS.experiments), session.signal);
    this.#callSites = new CpuBudget(Math.max(budget, LIMITS.callSites), session.signal);
  }

  hasOwnFunctions(plan: PlanInput): boolean {
    return !builtins.workloads.includes(resolveAll(plan, this.#session.project).workload);
  }

  /** Undefined if it cannot be shrunk. Violations that are foreign do not count on the way. */
  async shrink(failing: Sighting, isForeign: (other: Sighting) => boolean): Promise<Reduction | undefined> {
    // A case is minimal as it is.
    if (failing.plans[0].exploredCase !== undefined) return undefined;
    const hasNoTime = this.#budget === 0 || isInterrupted(this.#session);
    const { given } = failing;
    const own = (evidence: Sighting): boolean => kindOf(evidence.violation) === kindOf(failing.violation);
    // A run or a sweep has shrunk only one of its violations.
    const ready = [failing.shrunk].find((run) => run && evidenceIn(run, run.plan, given).some(own));
    if (ready === undefined && (hasNoTime || ++this.#shrunk > MOST_SHRUNK)) return undefined;
    const { project } = this.#session;
    const plan = resolve(failing.plans[0], project);
    const foreignIn = (run: Run): Sighting[] => evidenceIn(run, plan, given).filter(isForeign);
    const ignored = (run: Run) =>
      partsOf(
        run,
        foreignIn(run).map(({ violation }) => violation),
      );
    const failed = failing.stored ? undefined : await this.#store(failing.plans[0], true);
    const original = failed ? locationOf(failed) : failing.stored;
    const shrunk =
      ready ??
      (await bestEffort("the shrunk run", () =>
        shrinkIn(this.#session, plan, { budget: this.#budget, ignored, original, failed }),
      ));
    if (shrunk === undefined) return undefined;
    const shows = evidenceIn(shrunk, shrunk.plan, given);
    if (shows.every((each) => !own(each) && areApart(failing, each))) return undefined;
    const [first = failing, ...others] = [...shows.filter(own), ...shows.filter((each) => !own(each))];
    const isMinimal = ((shrunk.plan.scriptSteps ?? shrunk.plan.script)?.length ?? Infinity) <= FEW;
    const isProven = isMinimal && shrunk.result.cause?.faults.every(({ isNeeded }) => isNeeded) === true;
    return { original, shrunk, shows: [first, ...others], isMinimal, isProven };
  }

  /** A small script in place of a trial whose shrinking was interrupted, or had too little time. */
  async guess(trial: PlanInput, patterns: readonly Pattern[]): Promise<PlanInput | undefined> {
    const { project } = this.#session;
    if (this.#budget === 0) return undefined;
    return bestEffort("the script of a finding", () =>
      smallScriptFor(trial, patterns, project, this.#guesses),
    );
  }

  async store(plan: PlanInput): Promise<StoredFinding | undefined> {
    const stored = await this.#store(plan, false);
    return stored && locationOf(stored);
  }

  async #store(plan: PlanInput, shrinks: boolean): Promise<StoredRun | undefined> {
    if (isInterrupted(this.#session)) return undefined;
    const { project, store } = this.#session;
    const cause = this.#causes.get(plan);
    return bestEffort("the run of a finding", () => runAndStore(plan, project, store, { cause, shrinks }));
  }

  async addCallSites(stored: StoredFinding, plan: PlanInput): Promise<void> {
    // A case is stored with them.
    if (plan.exploredCase !== undefined || this.#traced.has(stored.directory) || isInterrupted(this.#session))
      return;
    this.#traced.add(stored.directory);
    const { project } = this.#session;
    await storeCallSites(stored, resolveAll(plan, project), project, this.#callSites);
  }

  /** What its plan shows with only those of its faults that have these effects. */
  async withOnly({ plans: [whole], given }: Sighting, effects: readonly string[]): Promise<Sighting[]> {
    const isKept = (name: string): boolean =>
      [name, declaredEffect(name, this.#session.project.faults)].some(
        (each) => each && effects.includes(each),
      );
    const change = { faults: whole.faults?.filter(isKept) };
    return this.#budget === 0 ? [] : this.#experiment(whole, change, given, effects.includes("power"));
  }

  /** What the plan shows if it never calls `f`. Only a defined workload takes the weight of an operation as an option. */
  async without(whole: PlanInput, f: string, given: PlanInput): Promise<Sighting[]> {
    const change = { workloadOptions: { ...whole.workloadOptions, [f]: 0 } };
    return this.#budget === 0 ? [] : this.#experiment(whole, change, given);
  }

  /** Shows nothing if the changed plan cannot be run, or not in time. Without `losesPower`, a kill replaces each power loss. */
  async #experiment(
    from: PlanInput,
    change: PlanInput,
    given: PlanInput,
    losesPower = true,
  ): Promise<Sighting[]> {
    if (playOf(from).kind === "case") return [];
    let shown: Sighting[] = [];
    const ownSeed = async (plan: PlanInput): Promise<boolean> => {
      const test = await freshTest(resolveAll(plan, this.#session.project));
      const place = losesPower ? test.place : killingOnly(test.place);
      const finished = await this.#experiments.spend((signal) =>
        runMasked({ ...test, place }, { record() {}, messages: false, signal }),
      );
      shown = evidenceIn(finished, plan, given);
      return shown.length > 0;
    };
    // The plan itself is known to fail with its own seed, so it gets no run.
    await compare({ from, to: { ...from, ...change } }, ownSeed, { without: { runs: 1 } });
    return shown;
  }

  /** Runs the scripts of a bug. By default, a rare bug gets fewer passes than it needs if those would take too long. */
  async recheck(bug: KnownBug, given: Terms): Promise<Rechecked> {
    const [{ record }, spent] = [bug, cpuClock()];
    const { cpuSeconds: seconds = Math.max(this.#budget, RECHECK) } = given;
    const terms = { ...given, cpuSeconds: seconds + RECHECK, isTimeUp: () => spent() >= seconds };
    const rechecked = await recheck(record, terms, this.#session);
    const { sighting, run } = rechecked;
    if (
      sighting &&
      run &&
      record.experiments &&
      isTimed(sighting.plans[0]) === isTimed(record.plans[0] ?? {})
    )
      this.#causes.set(sighting.plans[0], causeFor(run, record.experiments));
    return this.withFurtherScripts(bug, terms, rechecked);
  }

  /**
   * Adds what the further scripts of a bug show to the result of its `own` script. Each runs at least once. The hunts of
   * `repro` find them in the simulator, even for the bug of a real backend. For a system that the simulator cannot run,
   * they need `runReal`, and wait without it.
   */
  async withFurtherScripts(
    bug: Pick<KnownBug, "record" | "further">,
    terms: Terms,
    own: Rechecked,
    runReal?: RealRun,
  ): Promise<Rechecked> {
    const { record, further } = bug;
    if (own.state === "there" || further.length === 0 || record.plans.length === 0) return own;
    const all = await bestEffort(`the further scripts of ${record.id}`, () =>
      this.#further(bug, terms, own, runReal),
    );
    return all ?? { ...own, state: "unknown", why: "an error has kept its further scripts from running" };
  }

  async #further(
    { record, further }: Pick<KnownBug, "record" | "further">,
    terms: Terms,
    own: Rechecked,
    runReal: RealRun | undefined,
  ): Promise<Rechecked> {
    const session = this.#session;
    const question = questionOf(record, terms, true, session);
    const hunted = huntedPlanOf(question, session.project);
    if (!isDeterministic(hunted) && runReal === undefined) return { ...own, counted: 0 };
    const attribution = new Attribution(question, hunted, session);
    const keepsTimings = reproducersIn(record).some((each) => each.keepsTimings);
    const scripts = new LaterScripts(record.id, session, further, keepsTimings);
    let limit: string | undefined;
    const { sighting, run, problem } = await scripts.test(
      hunted,
      attribution,
      (made, variation) => {
        limit ??= limitAfter(own.runs + made, terms, session);
        return limit === undefined && (variation === 0 || !terms.isTimeUp?.());
      },
      runReal,
    );
    const under = (each: Sighting): Sighting => ({ ...each, given: terms.given });
    if (sighting !== undefined && attribution.isOwn(sighting))
      return {
        ...own,
        state: "there",
        why: undefined,
        foundIn: "an earlier hunt",
        failing: sighting.plans[0],
        sighting: under(sighting),
        run,
      };
    // A violation of another name gets a finding of its own, so that this bug's acceptance does not cover it.
    const others = [sighting ?? [], ...attribution.explained.values()].flat().map(under);
    const otherSightings = [...(own.otherSightings ?? []), ...others];
    const why = sighting
      ? `a further script fails in another way: ${sighting.violation.summary}`
      : (problem ?? limit);
    return { ...own, otherSightings, ...(why && { state: "unknown", why: own.why ?? why }) };
  }

  /** How often the script of an accepted bug fails now. */
  async rateOfAccepted(
    { plan: stored, rate }: Acceptance,
    patterns: readonly Pattern[],
    given: PlanInput,
  ): Promise<Rate | undefined> {
    const terms = { given, source: ACCEPTED };
    const plan =
      stored &&
      unlessThrown(() => readPlan(withConditions(stored, { patterns: [...patterns] }), terms, this.#session));
    const lab = this.#lab(ACCEPTED_RATE.seconds, patterns, given, rate?.keepsTimings);
    return plan && rateOf(plan, lab, ACCEPTED_RATE.runs, ACCEPTED_RATE.runs);
  }

  #lab(
    seconds: number,
    patterns: readonly Pattern[],
    given: PlanInput,
    keepsTimings: boolean | undefined,
  ): Lab {
    const { project, signal } = this.#session;
    const budget = new CpuBudget(seconds, signal);
    return {
      keepsTimings,
      run: (varied) => budget.spend((its) => runInMemory(varied, project, undefined, { signal: its })),
      shows: (run, varied) => showing(patterns, evidenceIn(run, varied, given)) !== undefined,
    };
  }

  /**
   * Measures the plans in turn until one fails often, and returns those that failed, the best first. One that has a rate
   * keeps it unless its own runs give a better. A sweep shrinks before its review, which then has no budget of its own.
   */
  async reproducers(
    candidates: readonly Reproducer[],
    patterns: readonly Pattern[],
    given: PlanInput,
    isShrunk: boolean,
  ): Promise<Reproducer[]> {
    const { project, shrinkBudget = LIMITS.rate } = this.#session;
    const seconds = Math.min(this.#budget || (isShrunk ? shrinkBudget : 0), LIMITS.rate);
    const measured: Reproducer[] = [];
    for (const candidate of candidates) {
      const { plan, keepsTimings } = candidate;
      const lab = this.#lab(seconds, patterns, given, keepsTimings);
      const isCheap = plan.script !== undefined && !resolveAll(plan, project).costly;
      const { enough, most } = MEASURING[isCheap ? "cheap" : "costly"];
      const isNeeded = measured.every((each) => passesNeeded(each) > FEW_PASSES);
      const rate = isNeeded ? await rateOf(plan, lab, enough, most) : { failed: 0, runs: 0 };
      const known = { ...candidate, runs: candidate.runs + rate.runs };
      if (rate.failed > 0)
        measured.push({
          plan,
          ...rate,
          ...(keepsTimings && { keepsTimings }),
          commit: commitOf(project, { files: {} }),
        });
      else if (known.failed > 0) measured.push(known);
    }
    const costOf = (each: Reproducer): number => passesNeeded(each) * (each.plan.script ? 1 : TRIAL_COST);
    const [first] = measured;
    const isGood = first !== undefined && passesNeeded(first) <= FEW_PASSES;
    return isGood ? measured : measured.sort((a, b) => costOf(a) - costOf(b));
  }
}

/** The moments and the lines of a cause hold only for the very run that it was found on. */
function causeFor({ result }: Run, { cause, traceHash }: NonNullable<FindingRecord["experiments"]>): Cause {
  const { futures: _futures, suspects: _suspects, ...ofFaults } = cause;
  return result.traceHash === traceHash ? cause : ofFaults;
}

function evidenceIn(finished: Run, plan: PlanInput, given: PlanInput): Sighting[] {
  return sightingsOf(seenIn(finished), plan, given);
}

function killingOnly<Api>(place: Place<Api>): Place<Api> {
  return {
    ...place,
    async boot(plan, watch, needs) {
      const stage = await place.boot(plan, watch, needs);
      const { power, processes } = stage.cluster.can;
      if (power !== undefined && processes !== undefined) power.off = (node) => processes.kill(node);
      return stage;
    },
  };
}
