/** A sweep as a campaign: seed after seed of one plan, until one fails or all have passed. */

import { dirname } from "node:path";
import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { withoutDrawnSteps } from "../../../core/script/step-scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { hasAccepted, type Scope, scopeOf } from "../../findings/review.ts";
import { isDeterministic, type Registry } from "../../registry.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import { placeIn, requireRunnable, resolve, withDefaults } from "../../run/resolve.ts";
import type { PairRun } from "../../search/pairs.ts";
import { type Shard, shareOf } from "../../settings/shard.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Campaign, Engine } from "../engine.ts";
import type { RunNames } from "../executor/moved-run.ts";
import { Draft } from "../hunt/draft.ts";
import { Hunter } from "../hunt/hunter.ts";
import { type CampaignKind, type Origin, originOfAll } from "../lifecycle.ts";
import type { Tally } from "../progress.ts";
import type { Session } from "../session.ts";
import { type Sighted, sightedIn } from "../sighted.ts";
import { spaceOf } from "../space/space.ts";
import { concludeSweep, type SweepEvent, type SweepSummary, type Tried } from "./conclusion.ts";
import { mutations } from "./mutations.ts";
import { planPairs, RUNS_PER_PAIR } from "./pairs.ts";
import { Attempt, sweepTrial } from "./trial.ts";

const validity = z.enum(["valid", "invalid", "unknown"]);

const SweepFields = z.object({
  first: z.number().int().min(0),
  count: z.number().int().min(1),
  /** The budget in seconds. */
  budget: z.number().positive().optional(),
  /** After one of these results, no later seeds are started. */
  stopsAt: z.array(validity).readonly(),
  /** It looks for one planted bug, so it also stops at a finding that is accepted. */
  isAimed: z.boolean().optional(),
  /** Whether to store every run, since real runs cannot be repeated. */
  keep: z.boolean().optional(),
  /** Whether to vary plans that reached rare states. A seed's plan then depends on the seeds before it. */
  guided: z.boolean().optional(),
  /** If so, the sweep makes these runs for each pair of faults, `count` in all, instead of the seeds of one plan. */
  runsPerPair: z.number().int().min(1).optional(),
  requireSites: z.boolean().optional(),
});
export type SweepSettings = z.infer<typeof SweepFields> & { readonly input: PlanInput };

export interface SweepChoices {
  /** How many seeds are run. The default is 200, no limit with `budget`, and 6 for each pair with `pairs`. */
  readonly seeds?: number | undefined;
  /** The first seed; 0 by default. */
  readonly first?: number | undefined;
  /** Seconds after which all runs end. */
  readonly budget?: number | undefined;
  /** If true, the sweep continues after the first seed that is not valid. */
  readonly keepGoing?: boolean | undefined;
  /** If true, plans that reached rare states are mutated. */
  readonly guided?: boolean | undefined;
  /** If true, every pair of faults gets short runs. */
  readonly pairs?: boolean | undefined;
  /** The sweep is vacuous unless every coverage point is reached. */
  readonly requireSites?: boolean | undefined;
}

const entryWith = (plan: z.ZodType<PlanInput>) =>
  Attempt.unwrap().extend({
    input: plan,
    /** How a guided sweep drew the input. */
    draft: Draft.exactOptional(),
    seconds: z.number(),
    cpuSeconds: z.number(),
  });
type Entry = Readonly<z.infer<ReturnType<typeof entryWith>>>;

export const SEEDS = 200;
/** The count of a sweep that only its budget ends. */
const UNLIMITED = 1_000_000_000;
/** Seeds per task: enough to hide the cost of handing it over, few enough to stop soon. */
const CHUNK = 4;

/** Simulated plans are drawn by each seed, unless they say `swarm: false`. Throws UsageError. */
export function sweepSettings(asked: PlanInput, choices: SweepChoices, project: Registry): SweepSettings {
  const { first = 0, budget, keepGoing, guided, pairs, requireSites } = choices;
  if (guided && asked.swarm === false)
    throw new UsageError("--guided needs swarm testing: leave --no-swarm out");
  if (guided && pairs) throw new UsageError("--guided picks its own faults: leave --pairs out");
  const whole = withDefaults({ ...asked, faults: [] }, project);
  const isSimulated = isDeterministic(whole);
  const input = { ...asked, swarm: (guided ? asked : whole).swarm ?? isSimulated };
  requireRunnable(input, project);
  const count = choices.seeds ?? (pairs ? RUNS_PER_PAIR : budget === undefined ? SEEDS : UNLIMITED);
  // A short run with dense faults may leave too little to check: the other runs of its pair are still worth making.
  const stopsAt = keepGoing ? [] : pairs ? (["invalid"] as const) : (["invalid", "unknown"] as const);
  const runsPerPair = pairs ? count : undefined;
  const settings = {
    input,
    first,
    count,
    budget,
    stopsAt,
    keep: !isSimulated,
    guided,
    runsPerPair,
    requireSites,
  };
  return { ...settings, count: pairsOf(settings, project)?.length ?? count };
}

export const sweeps: CampaignKind<SweepSettings, Entry, SweepSummary, SweepEvent> = {
  command: "sweep",
  settings: (directory, gate) =>
    directory.settings(SweepFields.extend({ input: gate.schema(directory.path) })),
  entry: entryWith,
  open(settings, session, origin) {
    RunDirectory.requireWritable(session.store);
    requireRunnable(settings.input, session.project);
    return new Sweep(settings, session, pairsOf(settings, session.project), origin);
  },
  join(settings, session, shards) {
    const pairs = pairsOf(settings, session.project);
    if (pairs !== undefined && pairs.length !== settings.count)
      throw new UsageError(
        "this machine supports other faults than the machines of the shards; merge on one of those",
      );
    for (const part of settings.budget === undefined ? shards : []) {
      const sweep = new Sweep(settings, session, pairs, part);
      part.replay(sweep);
      if (!sweep.isComplete) throw part.incomplete();
    }
    return new Sweep(settings, session, pairs, originOfAll(shards));
  },
};

function pairsOf(
  { input, first, runsPerPair }: SweepSettings,
  project: Registry,
): readonly PairRun[] | undefined {
  return runsPerPair === undefined ? undefined : planPairs(input, { first, count: runsPerPair }, project);
}

class Sweep implements Campaign<Entry, SweepSummary | undefined> {
  readonly plans: readonly PlanInput[];
  readonly mayEndAtOnce: boolean;
  readonly budget: number | undefined;
  readonly #settings: SweepSettings;
  readonly #scope: Scope;
  readonly #session: Session<SweepEvent>;
  readonly #pairs: readonly PairRun[] | undefined;
  readonly #shard: Shard;
  readonly #hunter: Hunter | undefined;
  readonly #tried = new Map<number, Tried>();
  readonly #due = this.#dueSeeds();
  /** No seed from this one on is begun. */
  #end: number;
  #invalid = 0;

  constructor(
    settings: SweepSettings,
    session: Session<SweepEvent>,
    pairs: readonly PairRun[] | undefined,
    origin: Origin,
  ) {
    const { input, budget, guided, first, count } = settings;
    this.plans = [input];
    this.mayEndAtOnce =
      settings.isAimed === true && isDeterministic({ place: placeIn(input, session.project) });
    this.budget = budget;
    const { system, place, workload, duration } = resolve(
      { ...input, swarm: false, faults: [] },
      session.project,
    );
    this.#scope = scopeOf(system, place, input, origin);
    const goesOn = hasAccepted(this.#scope) && !settings.isAimed;
    this.#settings = {
      ...settings,
      stopsAt: settings.stopsAt.filter((each) => each !== "invalid" || !goesOn),
    };
    this.#session = session;
    this.#pairs = pairs;
    this.#shard = origin.shard;
    this.#hunter =
      guided && !input.script
        ? new Hunter(spaceOf({ ...input, workload, duration }, session.project), first)
        : undefined;
    this.#hunter?.scheduler.strategies.set("random", mutations(this.#hunter));
    this.#end = first + count;
  }

  get tally(): Tally {
    const { count } = this.#settings;
    const planned = count === UNLIMITED ? undefined : shareOf(count, this.#shard);
    return { done: this.#tried.size, planned, invalid: this.#invalid, broken: 0 };
  }

  get isComplete(): boolean {
    return this.#dueSeeds().next().done === true;
  }

  next({ executor, record, spent }: Engine<Entry>): Promise<void> | undefined {
    const { input, first, stopsAt, keep = false } = this.#settings;
    const due: Pick<Entry, "input" | "draft">[] = [];
    while (due.length < (keep || this.budget !== undefined ? 1 : CHUNK)) {
      const seed = this.#due.next().value;
      if (seed === undefined) break;
      const drawn = this.#hunter?.next();
      if (drawn !== undefined) due.push({ input: { ...drawn.plan, seed }, draft: drawn.draft });
      else due.push({ input: this.#pairs?.[seed - first]?.input ?? { ...input, seed } });
    }
    if (due.length === 0) return undefined;
    const task = { inputs: due.map((each) => each.input), stopsAt, guided: this.#hunter !== undefined, keep };
    return executor.run(sweepTrial, task).then((attempts) => {
      for (const [i, attempt] of attempts.entries()) record({ ...attempt, ...due[i]!, ...spent() });
    });
  }

  absorb({ input, result, draft, observed }: Entry): void {
    if (draft && observed) this.#hunter?.absorb({ plan: input, draft, known: [] }, observed);
    const scope = draft?.failoverRatio && result.scope && mergeScopes([withoutDrawnSteps(result.scope)]);
    this.#tried.set(result.seed, { ...result, ...(scope ? { scope } : {}), input });
    if (result.validity === "invalid") this.#invalid++;
    if (!this.#settings.stopsAt.includes(result.validity)) return;
    const index = this.#pairs?.findIndex((run) => run.input.seed === result.seed);
    this.#end = Math.min(this.#end, index === undefined ? result.seed : this.#settings.first + index);
  }

  sightingIn({ result }: Entry): Sighted | undefined {
    const sighted = sightedIn(result);
    return sighted && { ...sighted, report: result.kept?.report };
  }

  runsOf({ result: { kept, validity } }: Entry): readonly RunNames[] {
    return kept && validity !== "valid" ? [{ path: dirname(kept.report), repeat: kept.repeat }] : [];
  }

  /**
   * Simulated seeds after the failure that ends a sweep are left out: how many of them were running depends on the
   * number of jobs, workers or shards. Real runs all count, since they cannot be repeated.
   */
  async conclude({ cpuSeconds }: Spent): Promise<SweepSummary | undefined> {
    if (this.tally.planned === 0) return undefined;
    const { keep, stopsAt, requireSites = false } = this.#settings;
    const sorted = [...this.#tried.values()].sort((a, b) => a.seed - b.seed);
    const isCut = !keep && stopsAt.includes("invalid");
    const last = isCut ? sorted.findIndex(({ validity }) => validity === "invalid") : -1;
    const results = last < 0 ? sorted : sorted.slice(0, last + 1);
    const left = (this.tally.planned ?? 0) - results.length;
    const hasStopped = results.some(({ validity }) => stopsAt.includes(validity));
    return concludeSweep(
      { scope: this.#scope, requireSites, pairs: this.#pairs, results, left, hasStopped, cpuSeconds },
      this.#session,
    );
  }

  /** The runs of pairs are numbered like seeds, but have their own: those that would not draw the pair are skipped. */
  *#dueSeeds(): Generator<number, undefined> {
    const { first } = this.#settings;
    for (let seed = first + this.#shard.index - 1; seed < this.#end; seed += this.#shard.count)
      if (!this.#tried.has(this.#pairs?.[seed - first]?.input.seed ?? seed)) yield seed;
  }
}
