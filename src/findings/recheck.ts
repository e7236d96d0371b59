/** Answers whether a recorded finding is in this code. Nights, `repro` and `bisect` all ask here. */

import { cpuClock } from "../../cluster/cpu-time.ts";
import { type Plan, type PlanInput, parse } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { FinishedCase } from "../campaign/explore/source.ts";
import type { Cores } from "../campaign/recheck/cores.ts";
import { isDeterministic } from "../registry.ts";
import { reasonOf } from "../run/best-effort.ts";
import { CpuBudget } from "../run/cpu-budget.ts";
import { resolve } from "../run/resolve.ts";
import { isInterrupted, type Session } from "../run/session.ts";
import { runInMemory } from "../run/stored-run.ts";
import { trialNear } from "./near.ts";
import { neighboursOf } from "./neighbours.ts";
import { explains, isSubset, type Pattern } from "./pattern.ts";
import {
  type Lab,
  NO_PLAN,
  type Presence,
  presenceAfter,
  presenceOf,
  type Series,
  withNeighbours,
} from "./presence.ts";
import type { FindingRecord } from "./records.ts";
import { isTimed, type Reproducer, type StoredReproducer } from "./reproducer.ts";
import { withSettings } from "./settings.ts";
import { type Seen, type Sighting, seenIn, sightingsOf } from "./sightings.ts";
import { variationOf } from "./timings.ts";
import { NO_TRAITS } from "./traits.ts";

export interface Terms {
  /** The settings to run its plans with. */
  readonly given: PlanInput;
  /** The file that the record came from. */
  readonly source: string;
  /** The limits for all runs together. */
  readonly cpuSeconds?: number | undefined;
  readonly trials?: number | undefined;
  /** Chooses the seeds and timings. By default, each campaign that could not decide gets new ones. */
  readonly seed?: number | undefined;
  /** By default, a run stays in memory. */
  run?(plan: PlanInput): Promise<Run>;
  /** Called with the number of runs so far. */
  onRun?(runs: number): void;
}

export interface Rechecked extends Presence {
  /** What the failing plan showed. */
  readonly sighting?: Sighting | undefined;
  /** The run of that plan, unless a search of cases made it. */
  readonly run?: Run | undefined;
}

/** How many random trials are among the neighbours of a script. One that needs luck gets more. */
const NEAR_TRIALS = { usual: 2, lucky: 20 };
/** A costly system may reach its limit of CPU time before the last neighbour, but must have had so many. */
const LEAST_NEIGHBOURS = 6;
/** How many variations each campaign has to itself. */
const VARIATIONS = 100_000;
const SEEDS = 2 ** 31;

export async function recheck(record: FindingRecord, terms: Terms, session: Session): Promise<Rechecked> {
  const lab = new FindingLab(record, terms, session);
  let presence = NO_PLAN;
  try {
    if (record.plans[0] !== undefined) {
      const shrunk = lab.read(record.plans[0]);
      const reproducers = reproducersIn(record).map((each) => ({ ...each, plan: lab.read(each.plan) }));
      presence = await decide(shrunk, reproducers, lab);
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    presence = { ...presence, why: lab.limit() ?? `its plan cannot be run: ${reasonOf(error)}` };
  } finally {
    await lab.cores.close();
  }
  return { ...presence, runs: lab.runs, ...(presence.state === "there" && lab.shown) };
}

/** Earlier releases measured no rate. A case names its moment by a call, so its one failure counts. */
export function reproducersIn({ reproducers, plans }: FindingRecord): readonly StoredReproducer[] {
  const unmeasured = (plan: StoredReproducer["plan"]): StoredReproducer => {
    const runs = Number(plan.exploredCase !== undefined);
    return { plan, failed: runs, runs };
  };
  return reproducers ?? plans.map(unmeasured);
}

/** The stored plan with the settings of `given`. Throws UsageError, also if the gate refuses it. */
export function readPlan(
  stored: unknown,
  { given, source }: Pick<Terms, "given" | "source">,
  { gate, project }: Pick<Session, "gate" | "project">,
): Plan {
  const plan = withSettings(parse(gate.schema(source), stored, source), given);
  return resolve(given.place === undefined ? plan : { ...plan, place: given.place }, project);
}

async function decide(shrunk: Plan, reproducers: readonly Reproducer[], lab: FindingLab): Promise<Rechecked> {
  const [best] = reproducers;
  const isOther = JSON.stringify(best?.plan) !== JSON.stringify(shrunk);
  if (lab.keepsTimings) {
    // Any other plan may exceed what the scenario's author meant the system to survive, so none decides.
    const own = await presenceOf(reproducers, lab);
    if (own.state === "there" && isOther && isDeterministic(shrunk)) await lab.fails(shrunk);
    return own;
  }
  // The shrunk plan has the cause and the shortest report, so it gets the first chance.
  if (isOther && isDeterministic(shrunk) && (await lab.fails(shrunk)))
    return { ...presenceAfter(reproducers, 0), state: "there", why: undefined };
  const presence = await presenceOf(reproducers, lab);
  const { state, position = 0 } = presence;
  if (state === "there" || !isDeterministic(shrunk)) return presence;
  if (state === "gone") return lab.tryNeighbours(presence, shrunk, reproducers[position] as Reproducer);
  if (shrunk.script === undefined) return presence;
  const near = await lab.searchNear(shrunk);
  if (near.isFound) return { ...presence, state: "there", why: undefined };
  return near.explored ? { ...presence, state: "gone", why: undefined, explored: near.explored } : presence;
}

/**
 * Whether a script can pass without noticing that it has missed its moment. One at fixed times can, and so can one by
 * roles that mostly passed with the bug, since that depends on something which its steps do not control.
 */
function needsLuck({ plan, failed, runs }: Reproducer): boolean {
  return isTimed(plan) || 2 * failed <= runs;
}

class FindingLab implements Lab {
  readonly first: number;
  readonly signatures: readonly string[];
  readonly keepsTimings: boolean;
  readonly cores: Cores;
  runs = 0;
  shown: Pick<Rechecked, "sighting" | "run" | "failing"> | undefined;
  readonly #record: FindingRecord;
  readonly #terms: Terms;
  readonly #session: Session;
  readonly #spent = cpuClock();
  readonly #budget: CpuBudget;

  constructor(record: FindingRecord, terms: Terms, session: Session) {
    this.first = VARIATIONS * (((terms.seed ?? record.misses) % SEEDS) + 1);
    this.signatures = record.patterns.map(({ signature }) => signature);
    this.keepsTimings = reproducersIn(record).some((each) => each.keepsTimings);
    this.cores = new session.rechecking.Cores(session, this.signatures);
    this.#record = record;
    this.#terms = terms;
    this.#session = session;
    this.#budget = new CpuBudget(terms.cpuSeconds ?? Infinity, session.signal);
  }

  read(stored: unknown): Plan {
    return readPlan(stored, this.#terms, this.#session);
  }

  limit(): string | undefined {
    const { cpuSeconds = Infinity, trials = Infinity } = this.#terms;
    this.#terms.onRun?.(this.runs);
    if (isInterrupted(this.#session)) return "its runs were interrupted";
    if (this.runs >= trials) return "the limit of runs is reached; raise --trials";
    return this.#spent() >= cpuSeconds
      ? `its runs have reached the limit of ${cpuSeconds} CPU-seconds`
      : undefined;
  }

  async run(plan: PlanInput): Promise<Run> {
    const { project } = this.#session;
    const run = await this.#budget.spend(
      (signal) =>
        this.#terms.run?.(plan) ?? this.cores.timed(() => runInMemory(plan, project, undefined, { signal })),
    );
    this.runs++;
    return run;
  }

  async passing({ length, at }: Series): Promise<number> {
    const allowed = Math.min(length, (this.#terms.trials ?? Infinity) - this.runs);
    const passed = await this.cores.passing({ length: allowed, at }, () => this.limit() !== undefined);
    this.runs += passed;
    return passed;
  }

  shows(run: Run, plan: PlanInput): boolean {
    return this.#note(seenIn(run), plan, run);
  }

  async fails(plan: PlanInput): Promise<boolean> {
    return this.limit() === undefined && this.shows(await this.run(plan), plan);
  }

  async tryNeighbours(gone: Presence, shrunk: Plan, passed: Reproducer): Promise<Presence> {
    const { trials = Infinity } = this.#terms;
    if (shrunk.exploredCase !== undefined) return gone;
    const isScript = passed.plan.script !== undefined;
    const random = this.#trialsNear(
      shrunk,
      isScript ? NEAR_TRIALS[needsLuck(passed) ? "lucky" : "usual"] : 0,
    );
    const scripts = neighboursOf(isScript ? resolve(passed.plan, this.#session.project) : shrunk, this.first);
    const presence = await withNeighbours(gone, [...scripts, ...random], this);
    const { tried = 0, all = 0 } = presence.neighbours ?? {};
    const isEnough = tried >= Math.min(all, LEAST_NEIGHBOURS) || (this.runs >= trials && !needsLuck(passed));
    return presence.state === "there" || isEnough
      ? presence
      : { ...presence, state: "unknown", why: this.limit() };
  }

  #trialsNear(shrunk: Plan, length: number): PlanInput[] {
    const trial = trialNear(shrunk, this.#record.patterns[0] as Pattern, this.#session.project);
    return Array.from({ length }, (_, i) => variationOf(trial, this.first + i + 1));
  }

  /** For a reproducer that decides nothing. Only cases can rule a bug out, since they are all that there are. */
  async searchNear(shrunk: Plan): Promise<{ isFound: boolean; explored?: number }> {
    const isOfStore = shrunk.scriptSteps !== undefined && this.#record.by === "explore";
    if (shrunk.exploredCase !== undefined || isOfStore) {
      const before = this.runs;
      const shows = ({ plan, result }: FinishedCase): boolean =>
        result.validity !== "broken" && this.#note(result, plan, undefined);
      const limit = (cases: number): string | undefined => {
        this.runs = before + cases;
        return this.limit();
      };
      const { exploreNear } = this.#session.rechecking;
      const { cases, failing, doubt } = await exploreNear(shrunk, this.#terms.given, this.#session, {
        shows,
        limit,
      });
      return { isFound: failing !== undefined, ...(doubt === undefined && { explored: cases }) };
    }
    for (const trial of this.#trialsNear(shrunk, NEAR_TRIALS.lucky))
      if (await this.fails(trial)) return { isFound: true };
    return { isFound: false };
  }

  #note(seen: Seen | undefined, plan: PlanInput, run: Run | undefined): boolean {
    const { patterns, plans } = this.#record;
    const sighting = showing(patterns, sightingsOf(seen, plan, this.#terms.given));
    // A whole trial may call what the shrunk run does not need, and so fail by another bug of the same name.
    const isForeign = ({ traits }: Sighting): boolean =>
      plan.script === undefined &&
      plans[0]?.script !== undefined &&
      patterns.every(({ functions }) => functions.length > 0 && !isSubset(traits.functions, functions));
    if (sighting === undefined || isForeign(sighting)) return false;
    this.shown = { sighting, run, failing: plan };
    return true;
  }
}

/** The one of a run's sightings that is this finding. */
export function showing(patterns: readonly Pattern[], sightings: readonly Sighting[]): Sighting | undefined {
  return sightings.find((each) => {
    // A script that was shrunk only part of the way may lack some of what its trial had.
    const moot = { settings: [], ...(each.plans[0].script !== undefined && NO_TRAITS) };
    return patterns.some((its) => explains({ ...its, ...moot }, each));
  });
}
