/**
 * The search that tests a fix. Three kinds of run take turns: dense random runs with the bug's own faults, variations of its
 * script, and the cases of `explore`. The caller decides how long the search lasts and which violation ends it. The search
 * writes no record of a finding, and leaves the corpus alone.
 */
import type { PlanInput } from "../../../core/plan.ts";
import { injectionsOf } from "../../../core/result.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Searched, SearchRequest } from "../../findings/search.ts";
import { type Sighting, sightingsOf } from "../../findings/sightings.ts";
import { kindOf } from "../../findings/violation.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import { type Campaign, conduct, type Engine } from "../engine.ts";
import { asBreakdown } from "../executor/executor.ts";
import { planOfFinding, scriptTrial } from "../explore/scripts/trial.ts";
import { isStore } from "../hunt/dense.ts";
import { type HuntResult, huntTrial } from "../hunt/trial.ts";
import { workOf } from "../observation/cost.ts";
import type { Observation } from "../observation/observation.ts";
import { Interrupted, type Tally } from "../progress.ts";
import type { Session } from "../session.ts";
import { type Space, spaceOf } from "../space/space.ts";
import { NearCases } from "./near-cases.ts";
import { RandomRuns, spaceAround } from "./random-runs.ts";
import { variedScripts } from "./varied-scripts.ts";

/** The kinds get equal shares of the work. A kind that has no further run leaves its share to the others. */
const KINDS = ["random", "varied", "listed"] as const;
type Kind = (typeof KINDS)[number];
/** If this many runs at the start all break, the others would too. */
const HOPELESS = 5;

/** After an interruption, it resolves to what it has found so far. Rejects with UsageError if no plan can be run. */
export async function search(request: SearchRequest, given: Session): Promise<Searched> {
  const session = { ...given, queue: undefined, confirm: async () => {} };
  return conduct(new Search(request, session), session).catch((error: unknown) => {
    if (error instanceof Interrupted && error.outcome !== undefined) return error.outcome as Searched;
    throw error;
  });
}

class Search implements Campaign<never, Searched> {
  readonly plans: readonly PlanInput[];
  readonly budget: number | undefined;
  readonly #request: SearchRequest;
  readonly #space: Space;
  readonly #varied: Iterator<PlanInput, undefined>;
  readonly #randomRuns: RandomRuns;
  readonly #cases: NearCases;
  /** For each kind that has further runs, its work so far, and its runs that are under way. */
  readonly #accounts = new Map<Kind, { charged: number; running: number }>();
  readonly #counts = { cases: 0, trials: 0, valid: 0, invalid: 0, unknown: 0, broken: 0 };
  readonly #passed = { cases: 0, trials: 0 };
  readonly #injections = new Map<string, number>();
  /** The kinds of violation for which a run is stored. A real run cannot be made again, so each that fails is stored. */
  readonly #known = new Set<string>();
  readonly #served = new Set<string>();
  readonly #unreviewed: Sighting[] = [];
  /** For each function, the runs in which it was called in vain. */
  readonly #inVain = new Map<string, number>();
  #begun = 0;
  #work = 1;
  #lastProblem: string | undefined;
  #refusal: string | undefined;
  #failing: Sighting | undefined;
  #review: Promise<void> = Promise.resolve();

  constructor(request: SearchRequest, { project }: Session) {
    const { input, plan, original, seed, budget, cases } = request;
    this.plans = [input];
    this.budget = budget;
    this.#request = request;
    this.#space = cases === "only" ? spaceOf(input, project) : spaceAround(plan, input, project);
    this.#varied = variedScripts(plan, this.#space, this.#served, seededRandom(seed));
    this.#randomRuns = new RandomRuns(plan, this.#space, seed, original);
    this.#cases = new NearCases(plan, this.#space, seed, cases === "only");
    for (const kind of KINDS)
      if (cases !== "only" || kind === "listed") this.#accounts.set(kind, { charged: 0, running: 0 });
  }

  get tally(): Tally {
    const { cases, trials, invalid, broken } = this.#counts;
    return { done: cases + trials, planned: undefined, invalid, broken };
  }

  next(engine: Engine<never>): Promise<void> | undefined {
    const { done, broken } = this.tally;
    if (this.#failing !== undefined || (broken === done && done >= HOPELESS)) return undefined;
    if (this.#request.isOver({ ...engine.spent(), runs: this.#begun })) return undefined;
    const areCasesDue = this.#request.cases !== undefined && this.#cases.doubt !== undefined;
    const turns = [...this.#accounts].map(([kind, account]) => {
      const charge = account.charged + (account.running * this.#work) / (done + 1);
      return { kind, account, order: kind === "listed" && areCasesDue ? -1 : charge };
    });
    for (const { kind, account } of turns.sort((a, b) => a.order - b.order)) {
      const running = this.#begin(kind, engine);
      if (running === undefined) this.#accounts.delete(kind);
      else {
        account.running++;
        return running.finally(() => account.running--).then(() => this.#reviewSightings());
      }
    }
    return undefined;
  }

  /** The search has no journal. */
  absorb(): void {}

  async conclude(spent: Spent): Promise<Searched> {
    const { cases, trials, valid, invalid, broken } = this.#counts;
    if (this.#refusal !== undefined && broken === cases + trials) throw new UsageError(this.#refusal);
    const { faults, namedFaults, system } = this.#space;
    const ownFaults = this.#randomRuns.ownFaults.map(({ name }) => name);
    const listed = namedFaults || system.swarm?.faults ? faults.map(({ name }) => name) : ownFaults;
    const { scriptSteps, script = [] } = this.#request.plan;
    // The fix of a service may well be to refuse a request.
    const steps = isStore(this.#space) ? (scriptSteps ?? script) : [];
    const called = new Set(steps.flatMap(({ f }) => f ?? []));
    return {
      unserved: [...called].filter((f) => (this.#inVain.get(f) ?? 0) > 1 && !this.#served.has(f)),
      ...{ cases, trials, valid, invalid, ...spent, ownFaults },
      passed: this.#passed,
      faults: [...this.#injections.keys()].sort(),
      injections: Object.fromEntries(this.#injections),
      untriedFaults: listed.filter((name) => !this.#injections.has(name)),
      hasNamedFaults: namedFaults,
      lastProblem: this.#lastProblem,
      doubt: this.#cases.doubt,
      failing: this.#failing,
    };
  }

  #begin(kind: Kind, engine: Engine<never>): Promise<void> | undefined {
    const known = [...this.#known];
    if (kind === "listed")
      return this.#cases.next(engine, known, {
        onBegin: () => this.#begun++,
        onEnd: ({ plan, result }) => this.#finish(kind, plan, result),
      });
    if (kind === "varied") {
      const plan = this.#varied.next().value;
      if (plan === undefined) return undefined;
      this.#begun++;
      const running = engine.executor.run(scriptTrial, { plan, known }).catch(asBreakdown);
      return running.then((result) => this.#finish(kind, planOfFinding(plan, result), result));
    }
    const task = { ...this.#randomRuns.next(engine.remaining(), this.#cases.essentialNodes), known };
    this.#begun++;
    const running = engine.executor.run(huntTrial, task).catch(asBreakdown);
    return running.then((result) => this.#finish(kind, this.#randomRuns.absorb(task, result), result));
  }

  #finish(kind: Kind, plan: PlanInput, result: HuntResult): void {
    const group = kind === "random" ? "trials" : "cases";
    this.#counts[group]++;
    this.#counts[result.validity]++;
    const work = result.validity === "broken" ? this.#work / this.tally.done : workOf(result.counts);
    const account = this.#accounts.get(kind);
    this.#work += work;
    if (account) account.charged += work;
    if (result.validity !== "broken") this.#countCalls(result);
    if (result.validity !== "valid") this.#lastProblem = result.summary;
    if (result.validity === "broken") {
      if (result.refused) this.#refusal ??= result.summary;
    } else if (result.validity === "invalid") {
      this.#unreviewed.push(...sightingsOf(result, plan).map((each) => ({ ...each, stored: result.stored })));
      if (this.#space.deterministic) for (const each of result.violations) this.#known.add(kindOf(each));
    } else if (result.validity === "valid") this.#countPass(group, result);
  }

  #countCalls({ successes }: Observation): void {
    for (const [f, count] of Object.entries(successes))
      if (count > 0) this.#served.add(f);
      else this.#inVain.set(f, (this.#inVain.get(f) ?? 0) + 1);
  }

  #countPass(group: keyof Searched["passed"], { faults }: Observation): void {
    const hits = faults.filter((each) => each.hits > 0 && injectionsOf(each) > 0);
    for (const each of hits)
      this.#injections.set(each.fault, (this.#injections.get(each.fault) ?? 0) + injectionsOf(each));
    // A run in which no fault took effect says something only about a bug that needs none.
    const needsFault = this.#request.plan.faults.length > 0 && this.#space.faults.length > 0;
    if (hits.length === 0 && needsFault) this.#lastProblem ??= "no fault took effect";
    else this.#passed[group]++;
  }

  #reviewSightings(): Promise<void> {
    this.#review = this.#review.then(async () => {
      const fresh = this.#unreviewed.splice(0);
      if (fresh.length > 0) this.#failing ??= await this.#request.firstWanted(fresh);
    });
    return this.#review;
  }
}
