/** Runs in the simulator the experiments that grouping and reviewing findings need. */

import type { Cause } from "../../core/cause.ts";
import type { Place } from "../../core/place.ts";
import { type Plan, type PlanInput, parse } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { reasonOf } from "../campaign/executor/executor.ts";
import { isInterrupted, type Session, shrinkIn } from "../campaign/session.ts";
import { builtins, isDeterministic } from "../registry.ts";
import { freshTest } from "../run/assemble.ts";
import { bestEffort } from "../run/best-effort.ts";
import { CpuBudget } from "../run/cpu-budget.ts";
import { runMasked } from "../run/masked-run.ts";
import { resolve, resolveAll } from "../run/resolve.ts";
import { runAndStore, runInMemory, storeCallSites } from "../run/stored-run.ts";
import type { FindingRecord } from "../store/finding-records.ts";
import type { Bug, Reduction } from "./finding.ts";
import { areApart, explains, type Pattern } from "./pattern.ts";
import { withSettings } from "./settings.ts";
import { locationOf, type Sighting, type StoredFinding, seenIn, sightingsOf } from "./sightings.ts";
import { effectOf, NO_TRAITS } from "./traits.ts";
import { kindOf, partsOf } from "./violation.ts";

type Recheck = Pick<Bug, "passes" | "failing" | "why">;

/** A script with at most this many calls counts as minimal. */
const FEW = 30;
/** A campaign shrinks at most this many runs. The next one goes on with the rest. */
const MOST_SHRUNK = 30;
/** Any change of the code changes the run of a seed, so one passing run proves little and several seeds are tried. */
const SEEDS = { case: 1, script: 10, drawn: 3 };
/** CPU-seconds for all findings together, unless the budget for shrinking one is larger. */
const LIMITS = { experiments: 60, callSites: 30 };
/** The same for each stored plan. A shared limit would let fixed findings hide one that still fails. */
const RECHECK = 60;

export class Simulator {
  readonly #session: Session;
  readonly #budget: number;
  readonly #experiments: CpuBudget;
  readonly #callSites: CpuBudget;
  /** The directories that have got their call sites. Several findings may share one. */
  readonly #traced = new Set<string>();
  /** The causes that earlier campaigns found for the stored plans that still fail. */
  readonly #causes = new WeakMap<PlanInput, Cause | undefined>();
  #shrunk = 0;

  /** `budget` is in CPU-seconds for each run that is shrunk; with 0, grouping gets no experiments. */
  constructor(session: Session, budget: number) {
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
    if (failing.shrunk === undefined && (hasNoTime || ++this.#shrunk > MOST_SHRUNK)) return undefined;
    const { given } = failing;
    const { project } = this.#session;
    const plan = resolve(failing.plans[0], project);
    const foreignIn = (run: Run): Sighting[] => evidenceIn(run, plan, given).filter(isForeign);
    const ignored = (run: Run) =>
      partsOf(
        run,
        foreignIn(run).map(({ violation }) => violation),
      );
    const original = failing.stored ?? (await this.store(failing.plans[0]));
    const shrunk =
      failing.shrunk ??
      (await bestEffort("the shrunk run", () =>
        shrinkIn(this.#session, plan, { budget: this.#budget, ignored, original, isReviewed: true }),
      ));
    if (shrunk === undefined) return undefined;
    const own = (evidence: Sighting): boolean => kindOf(evidence.violation) === kindOf(failing.violation);
    let shows = evidenceIn(shrunk, shrunk.plan, given);
    // A sweep shrinks its run for any one of its violations.
    if (shows.every((each) => !own(each) && areApart(failing, each))) return undefined;
    // A power loss is also a kill, and the kill alone may be enough.
    if (shows[0]?.traits.faults.includes("power")) {
      const killed = await this.#experiment(shrunk.plan, given, false);
      const wanted = kindOf((shows.find(own) ?? shows[0]).violation);
      if (killed.some(({ violation }) => kindOf(violation) === wanted)) shows = killed;
    }
    const [first = failing, ...others] = [...shows.filter(own), ...shows.filter((each) => !own(each))];
    const isMinimal = ((shrunk.plan.scriptSteps ?? shrunk.plan.script)?.length ?? Infinity) <= FEW;
    const isProven = isMinimal && shrunk.result.cause?.faults.every(({ isNeeded }) => isNeeded) === true;
    return { original, shrunk, shows: [first, ...others], isMinimal, isProven };
  }

  async store(plan: PlanInput): Promise<StoredFinding | undefined> {
    if (isInterrupted(this.#session)) return undefined;
    const { project, store } = this.#session;
    return bestEffort("the run of a finding", async () =>
      locationOf(await runAndStore(plan, project, store, { cause: this.#causes.get(plan) })),
    );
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
    if (this.#budget === 0 || whole.exploredCase !== undefined) return [];
    const isKept = (name: string): boolean =>
      effects.includes(name === "power" ? "kill" : (effectOf(name) ?? name));
    return this.#experiment(
      { ...whole, faults: whole.faults?.filter(isKept) },
      given,
      effects.includes("power"),
    );
  }

  /** What the plan shows if it never calls `f`. Only a defined workload takes the weight of an operation as an option. */
  async without(whole: PlanInput, f: string, given: PlanInput): Promise<Sighting[]> {
    if (this.#budget === 0 || whole.exploredCase !== undefined) return [];
    return this.#experiment({ ...whole, workloadOptions: { ...whole.workloadOptions, [f]: 0 } }, given);
  }

  /** Shows nothing if the plan cannot be run, or not in time. Without `losesPower`, a kill replaces each power loss. */
  async #experiment(plan: PlanInput, given: PlanInput, losesPower = true): Promise<Sighting[]> {
    try {
      const test = await freshTest(resolveAll(plan, this.#session.project));
      const place = losesPower ? test.place : killingOnly(test.place);
      const finished = await this.#experiments.spend((signal) =>
        runMasked({ ...test, place }, { record() {}, messages: false, signal }),
      );
      return evidenceIn(finished, plan, given);
    } catch (error) {
      if (error instanceof UsageError) return [];
      throw error;
    }
  }

  /**
   * The first plan decides. The whole trial's plan is run only if the shrunk one gives no verdict, and it counts only
   * if it passes, since any bug with the same signature could make it fail.
   */
  async recheck(
    { plans, patterns, experiments }: FindingRecord,
    given: PlanInput,
    source: string,
  ): Promise<Recheck> {
    const { project, gate } = this.#session;
    const read = (plan: unknown): Plan =>
      resolve(withSettings(parse(gate.schema(source), plan, source), given), project);
    const [first, second] = plans;
    if (first === undefined) return { why: "it has no stored plan" };
    try {
      const outcome = await this.#rerun(read(first), patterns, given, experiments);
      if (outcome.why === undefined || second === undefined) return outcome;
      return (await this.#rerun(read(second), patterns, given)).passes ? { passes: true } : outcome;
    } catch (error) {
      return { why: `its plan cannot be run: ${reasonOf(error)}` };
    }
  }

  /** A plan passes only if no seed shows the finding, and its own seed is valid twice with the same events. */
  async #rerun(
    stored: Plan,
    patterns: readonly Pattern[],
    given: PlanInput,
    experiments?: FindingRecord["experiments"],
  ): Promise<Recheck> {
    if (!isDeterministic(stored)) throw new UsageError("it is not simulated");
    const budget = new CpuBudget(Math.max(this.#budget, RECHECK), this.#session.signal);
    const run = (plan: Plan): Promise<Run> =>
      budget.spend((signal) => runInMemory(plan, this.#session.project, undefined, { signal }));
    // A script that was shrunk only part of the way may lack some of what its trial had.
    const moot = { settings: [], ...(stored.script !== undefined && NO_TRAITS) };
    let first: Run | undefined;
    for (
      let i = 0;
      i < SEEDS[stored.exploredCase ? "case" : stored.script === undefined ? "drawn" : "script"];
      i++
    ) {
      const plan = { ...stored, seed: (stored.seed + i) % Number.MAX_SAFE_INTEGER };
      const finished = await run(plan);
      const failing = evidenceIn(finished, plan, given).find((each) =>
        patterns.some((its) => explains({ ...its, ...moot }, each)),
      );
      if (failing) {
        this.#causes.set(failing.plans[0], experiments && causeFor(finished, experiments));
        return { failing };
      }
      first ??= finished;
    }
    const { result } = first as Run;
    if (result.validity === "invalid") return { why: `its plan fails in another way: ${result.summary}` };
    if (result.validity === "unknown") return { why: `its plan gives no verdict: ${result.summary}` };
    if (result.vacuous) return { why: "a fault of its plan has no effect any more" };
    const again = await run(stored);
    return again.result.traceHash === result.traceHash
      ? { passes: true }
      : { why: "its plan does not repeat" };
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
