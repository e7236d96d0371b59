/**
 * The search that tests a fix. It begins with the listed cases of `explore`, and goes on as an ordinary hunt. The caller
 * decides how long it lasts and which violation ends it. It writes no record of a finding, and leaves the corpus alone.
 */
import type { PlanInput } from "../../../core/plan.ts";
import { hitsOf } from "../../../core/result.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Effort } from "../../findings/hunt-length.ts";
import { type Sighting, Sightings } from "../../findings/sightings.ts";
import { kindOf } from "../../findings/violation.ts";
import type { Registry } from "../../registry.ts";
import type { Session } from "../../run/session.ts";
import { WHOLE } from "../../settings/shard.ts";
import { type Campaign, conduct, type Engine, type Spent } from "../engine.ts";
import { type CaseEntry, Explorer } from "../explore/explorer.ts";
import { type CaseSource, caseSourceOf } from "../explore/source.ts";
import { Hunt } from "../hunt/campaign.ts";
import { type Space, spaceOf } from "../hunt/space.ts";
import type { HuntResult } from "../hunt/trial.ts";
import type { Tally } from "../progress.ts";
import { Interrupted } from "../progress.ts";

interface SearchRequest {
  /** What all plans have in common. Its `faults` are those that the user has named, if any. */
  readonly input: PlanInput;
  /** Those of the named faults that the bug needs. */
  readonly needed?: readonly string[];
  readonly seed: number;
  /** In seconds. Running trials are given up after it. */
  readonly budget?: number | undefined;
  /** The most runs that are expected, for the display of progress. */
  readonly plannedRuns?: number;
  /** The listed cases get half of the search, or this many runs if that is more. */
  readonly leastCases: number;
  /** If set, only the listed cases of a service that have these operations run. */
  readonly operations?: readonly string[] | undefined;
  /** If set, the search ends with the listed cases, which then have only the faults of `input`. */
  readonly hasOnlyCases?: boolean;
  /** How far the search is, counting the runs that have begun. No further run begins at 1. */
  progressAfter(effort: Effort): number;
  /** Gets each new sighting once, and resolves to the one that ends the search. Two calls never overlap. */
  firstWanted(sightings: readonly Sighting[]): Promise<Sighting | undefined>;
}

export interface Searched {
  /** The finished runs, by their kind and by their verdict. The others had no verdict. */
  readonly cases: number;
  readonly trials: number;
  readonly valid: number;
  readonly invalid: number;
  readonly cpuSeconds: number;
  /** The faults that took effect in a valid run. */
  readonly faults: readonly string[];
  /** The faults that the system lists in `swarm.faults`, or that the user has named, and that took effect in no valid run. */
  readonly untriedFaults: readonly string[];
  /** True if only the named faults were drawn, because the system does not declare which faults it survives. */
  readonly hasNamedFaults: boolean;
  /** The summary of the last run that was not valid. */
  readonly lastProblem?: string | undefined;
  /** Why the listed cases alone do not rule a bug out, if so. */
  readonly doubt?: string | undefined;
  readonly failing?: Sighting | undefined;
}

type HuntEntry = Parameters<Hunt["absorb"]>[0];

/** After an interruption, it resolves to what it has found so far. Rejects with UsageError if no plan can be run. */
export function search(request: SearchRequest, given: Session): Promise<Searched> {
  const session = { ...given, queue: undefined, confirm: async () => {} };
  return conduct(new Search(request, session), session).catch((error: unknown) => {
    if (error instanceof Interrupted && error.outcome !== undefined) return error.outcome as Searched;
    throw error;
  });
}

/**
 * The faults of the search are all that the system is meant to survive.
 *
 * If the system declares its faults, those that the user named were only a focus. Of the named faults, the search then
 * adds only those that the bug needs, since the user has called the failure under them a bug. If the system declares
 * nothing, the named faults are all that anybody has said it survives, so they are a limit.
 */
function spaceFor({ input, needed = [], hasOnlyCases }: SearchRequest, project: Registry): Space {
  const { faults: named, ...open } = input;
  if (named === undefined) return spaceOf(open, project);
  const narrow = spaceOf(input, project);
  const { swarm, defaults } = narrow.system;
  if (hasOnlyCases || (swarm?.faults ?? swarm?.allFaultsExcept ?? defaults?.faults) === undefined)
    return narrow;
  const space = spaceOf(open, project);
  const added = narrow.faults.filter(
    ({ name }) => needed.includes(name) && space.faults.every((fault) => fault.name !== name),
  );
  return { ...space, faults: [...space.faults, ...added] };
}

class Search implements Campaign<HuntEntry, Searched> {
  readonly plans: readonly PlanInput[];
  readonly budget: number | undefined;
  readonly #request: SearchRequest;
  readonly #space: Space;
  readonly #cases: CaseSource | undefined;
  readonly #hunt: Hunt | undefined;
  readonly #ofCases = new Sightings();
  readonly #reviewed = new Set<Sighting>();
  readonly #counts = { cases: 0, trials: 0, valid: 0, invalid: 0, unknown: 0, broken: 0 };
  readonly #faults = new Set<string>();
  #begun = 0;
  #areCasesOver = false;
  #lastProblem: string | undefined;
  #refusal: string | undefined;
  #failing: Sighting | undefined;
  #review: Promise<void> = Promise.resolve();

  constructor(request: SearchRequest, session: Session) {
    const { input, seed, budget, hasOnlyCases } = request;
    this.plans = [input];
    this.budget = budget;
    this.#request = request;
    this.#space = spaceFor(request, session.project);
    // The listed cases have races, and those of a service hit any of its programs.
    const isNarrowed = input.concurrency === 1 || (input.target !== undefined && this.#space.system.services);
    this.#cases = isNarrowed && !hasOnlyCases ? undefined : caseSourceOf(this.#space, seed);
    // The hunt repeats some listed scripts, so it gets another seed.
    const settings = {
      input,
      seed: seed + 1,
      trials: Number.MAX_SAFE_INTEGER,
      keepGoing: true,
      corpus: false,
    };
    // Only the hunt's own conclusion would need the time of its start.
    const origin = { started: "", shard: WHOLE };
    this.#hunt = hasOnlyCases
      ? undefined
      : new Hunt(settings, { ...session, notify() {} }, this.#space, origin);
  }

  get tally(): Tally {
    const { cases, trials, invalid, broken } = this.#counts;
    return { done: cases + trials, planned: this.#request.plannedRuns, invalid, broken };
  }

  start(engine: Engine<HuntEntry>): void {
    this.#hunt?.start(engine);
    // The hunt of a service would open with the same cases once more.
    if (this.#cases instanceof Explorer) this.#hunt?.hunter.scheduler.strategies.delete("exploring");
  }

  next(engine: Engine<HuntEntry>): Promise<void> | undefined {
    const progress = this.#request.progressAfter({
      runs: this.#begun,
      cpuSeconds: engine.spent().cpuSeconds,
    });
    if (this.#failing !== undefined || progress >= 1) return undefined;
    const mayList = progress < 1 / 2 || this.#begun < this.#request.leastCases;
    const running = (mayList ? this.#nextCase(engine) : undefined) ?? this.#hunt?.next(engine);
    return running?.then(() => this.#reviewSightings());
  }

  absorb(entry: HuntEntry): void {
    this.#count(entry);
    this.#hunt?.absorb(entry);
  }

  async conclude({ cpuSeconds }: Spent): Promise<Searched> {
    const { cases, trials, valid, invalid, broken } = this.#counts;
    if (this.#refusal !== undefined && broken === cases + trials) throw new UsageError(this.#refusal);
    const { faults, namedFaults, system } = this.#space;
    const listed = namedFaults || system.swarm?.faults !== undefined ? faults : [];
    return {
      ...{ cases, trials, valid, invalid, cpuSeconds },
      faults: [...this.#faults].sort(),
      untriedFaults: listed.flatMap(({ name }) => (this.#faults.has(name) ? [] : name)),
      hasNamedFaults: this.#space.namedFaults,
      lastProblem: this.#lastProblem,
      doubt: this.#cases ? this.#cases.doubt() : "the system has no listed cases",
      failing: this.#failing,
    };
  }

  #nextCase(engine: Engine<HuntEntry>): Promise<void> | undefined {
    const [cases, { operations }] = [this.#cases, this.#request];
    if (cases === undefined || this.#areCasesOver) return undefined;
    if (cases instanceof Explorer && operations !== undefined)
      for (const [number, { event, f }] of cases.open)
        if (event !== undefined && !operations.includes(f)) cases.open.delete(number);
    const record = (entry: CaseEntry): void => {
      this.#count(entry);
      const { job, plan, result } = cases.absorb(entry) ?? {};
      if (job && plan && result?.validity === "invalid")
        this.#ofCases.add(this.tally.done, job.subject.workload, plan, result);
    };
    const known = this.#ofCases.all.map(({ violation }) => kindOf(violation));
    // A store has no doubt left once its listed scripts have run. Its drawn scripts are left to the hunt.
    const isDone = cases.finished.length > 0 && cases.doubt() === undefined;
    const running = isDone ? undefined : cases.next({ ...engine, record }, known);
    this.#areCasesOver = running === undefined;
    return running;
  }

  #count(entry: HuntEntry): void {
    if ("begun" in entry || "task" in entry) this.#begun++;
    else if ("case" in entry) this.#finish("cases", entry.outcome);
    else if ("result" in entry) this.#finish("trials", entry.result);
  }

  #finish(kind: "cases" | "trials", result: HuntResult): void {
    this.#counts[kind]++;
    this.#counts[result.validity]++;
    if (result.validity !== "valid") this.#lastProblem = result.summary;
    else for (const each of result.faults) if (hitsOf(each) > 0) this.#faults.add(each.fault);
    if (result.validity === "broken" && result.refused) this.#refusal ??= result.summary;
  }

  #reviewSightings(): Promise<void> {
    this.#review = this.#review.then(async () => {
      const all = [...this.#ofCases.all, ...(this.#hunt?.hunter.ledger.sightings.all ?? [])];
      const fresh = all.filter((each) => !this.#reviewed.has(each) && this.#reviewed.add(each));
      if (fresh.length > 0) this.#failing ??= await this.#request.firstWanted(fresh);
    });
    return this.#review;
  }
}
