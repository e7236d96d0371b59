/** A hunt as a campaign. Each trial is drawn from the results before it, so its task is recorded when it is begun. */

import { setMaxListeners } from "node:events";
import { z } from "zod";
import { lookUp } from "../../../core/plan/names.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { hasAccepted, type Scope, scopeOf } from "../../findings/review.ts";
import { faultsFor, isDeterministic, systemOf } from "../../registry.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import { shareOf } from "../../settings/shard.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Campaign, Engine } from "../engine.ts";
import { asBreakdown, OutOfTime } from "../executor/executor.ts";
import { jobsIn } from "../executor/open.ts";
import { clusterJobs } from "../executor/room.ts";
import { CaseEntry } from "../explore/explorer.ts";
import { coverageOfShards } from "../explore/scripts/scope.ts";
import { type CampaignKind, type Joint, type Origin, originOfAll, type Part } from "../lifecycle.ts";
import type { Tally } from "../progress.ts";
import type { Session } from "../session.ts";
import { type Sighted, sightedIn } from "../sighted.ts";
import { bootsRealClusters, LeftOut, type Space, spaceOf, WorkloadChoice } from "../space/space.ts";
import { SPENT } from "../trial.ts";
import { concludeHunt, type HuntEvent, type HuntOutcome } from "./conclusion.ts";
import { SEEDS } from "./draft.ts";
import { Forecast } from "./forecast.ts";
import { Hunter, seedOfShard } from "./hunter.ts";
import { Explored } from "./ledger.ts";
import { scopeOfParts } from "./scope.ts";
import { Sizer } from "./size.ts";
import { StoredCorpus } from "./stored-corpus.ts";
import { HuntResult, type HuntTask, huntTrial } from "./trial.ts";

const HuntFields = z.object({
  seed: z.number().int().min(0).optional(),
  /** The budget in seconds. */
  budget: z.number().positive().optional(),
  trials: z.number().int().min(1).optional(),
  keepGoing: z.boolean(),
  corpus: z.boolean(),
});
export type HuntSettings = z.infer<typeof HuntFields> & { readonly input: PlanInput };

/** What a shard's machine could draw from. */
const StoredSpace = z.object({
  place: z.string(),
  workloads: z.array(WorkloadChoice).readonly(),
  leftOut: z.array(LeftOut).readonly(),
  faults: z.array(z.string()).readonly(),
});
type StoredSpace = z.infer<typeof StoredSpace>;

const entryWith = (plan: z.ZodType<PlanInput>) =>
  z.union([
    z.object({ trial: z.number(), task: huntTrial.task(plan) }),
    // An entry keeps its unknown fields, so a task could otherwise get past the gate in an entry of another kind.
    z
      .custom((entry) => !("task" in Object(entry)))
      .pipe(
        z.union([
          CaseEntry,
          z.object({ space: StoredSpace }),
          z.object({ explored: Explored }),
          z.object({ abandoned: z.number(), isUnneeded: z.boolean().optional(), ...SPENT }),
          z.object({ trial: z.number(), result: HuntResult, ...SPENT }),
        ]),
      ),
  ]);
type Entry = z.infer<ReturnType<typeof entryWith>>;

/** The default budget in seconds, if neither a budget nor a number of trials is given. */
const BUDGET = { simulated: 60, real: 600 };
/** If this many trials at the start all break, the others would too. */
const HOPELESS = 3;

export const hunts: CampaignKind<HuntSettings, Entry, HuntOutcome, HuntEvent> = {
  command: "hunt",
  settings: (directory, gate) =>
    directory.settings(HuntFields.extend({ input: gate.schema(directory.path) })),
  entry: entryWith,
  open(settings, session, origin) {
    const space = spaceOf(settings.input, session.project);
    RunDirectory.requireWritable(session.store);
    return new Hunt(settings, session, space, origin);
  },
  join(settings, session, shards): Joint<Entry, HuntOutcome> {
    const parts = shards.map(wholeShard);
    const space = spaceOfAll(
      settings.input,
      parts.flatMap((part) => part.space ?? []),
      session,
    );
    const corpus = settings.corpus ? new StoredCorpus(space, session) : undefined;
    const hunter = new Hunter(space, settings.seed ?? seedOf(settings, shards[0] as Origin));
    const scope = huntScope(settings, space, originOfAll(shards));
    const trials = new OpenTrials(hunter);
    const explored = parts.flatMap((part) => part.explored ?? []);
    const coverage = coverageOfShards(explored.map((each) => each.coverage));
    hunter.ledger.explored = coverage && {
      coverage,
      scope: scopeOfParts(explored),
      reached: explored.flatMap(({ reached = [] }) => reached),
    };
    return {
      absorb(entry) {
        if (!("case" in entry)) return trials.absorb(entry);
        countFailure(hunter, entry.outcome, session);
        hunter.countCase(entry.outcome, entry.strategy);
      },
      // Only the first run of a finding is shown.
      runsOf(entry) {
        const result = "case" in entry ? entry.outcome : "result" in entry ? entry.result : undefined;
        if (result === undefined || result.validity === "broken") return [];
        const { stored, violations } = result;
        const isNew = hunter.ledger.sightings.unseen(violations).length > 0;
        return stored !== undefined && isNew ? [{ path: stored.directory, repeat: stored.repeat }] : [];
      },
      conclude(spent) {
        corpus?.remember(hunter);
        const budget =
          hunter.ledger.total >= (settings.trials ?? Infinity) ? undefined : budgetOf(settings, space);
        return concludeHunt(hunter, scope, session, spent, budget, stopwatch());
      },
    };
  },
};

/**
 * A merge counts each case that failed as a trial. The journal has no plans of cases, and another build would draw other
 * scripts, so the plan comes from the stored run.
 */
function countFailure({ ledger }: Hunter, outcome: HuntResult, { gate }: Session): void {
  if (outcome.validity !== "invalid") return;
  ledger.trials.invalid++;
  const { stored, violations } = outcome;
  if (stored === undefined || ledger.sightings.unseen(violations).length === 0) return;
  const plan = gate.admit(RunDirectory.open(stored.directory).plan(), stored.directory);
  ledger.sightings.add(ledger.total, plan.workload, plan, outcome);
}

/** Pairs each result with its task. */
class OpenTrials {
  readonly tasks = new Map<number, HuntTask>();
  readonly #hunter: Hunter | undefined;
  space: StoredSpace | undefined;
  explored: Explored | undefined;

  constructor(hunter?: Hunter) {
    this.#hunter = hunter;
  }

  absorb(entry: Entry): void {
    if ("task" in entry) this.tasks.set(entry.trial, entry.task);
    else if ("abandoned" in entry) {
      const task = this.tasks.get(entry.abandoned);
      this.tasks.delete(entry.abandoned);
      if (task !== undefined && !entry.isUnneeded) this.#hunter?.ledger.cutWorkloads.add(task.draft.workload);
    } else if ("result" in entry) {
      const task = this.tasks.get(entry.trial);
      this.tasks.delete(entry.trial);
      if (task !== undefined) this.#hunter?.absorb(task, entry.result);
    } else if ("space" in entry) this.space = entry.space;
    else if ("explored" in entry) this.explored = entry.explored;
  }
}

export class Hunt implements Campaign<Entry, HuntOutcome | undefined> {
  readonly plans: readonly PlanInput[];
  readonly budget: number | undefined;
  readonly jobs: number | undefined;
  readonly fewestJobs: number | undefined;
  readonly overlaps: boolean;
  readonly hunter: Hunter;
  readonly #scope: Scope;
  readonly endsAtFinding: boolean;
  readonly #session: Session<HuntEvent>;
  readonly #corpus: StoredCorpus | undefined;
  readonly #recalled: number;
  readonly #open: OpenTrials;
  readonly #planned: number | undefined;
  readonly #seeds = new Set<number>();
  #interrupted: (readonly [number, HuntTask])[] = [];
  /** The real trials with a new violation, which are to run once more on a fresh cluster. */
  readonly #unconfirmed: HuntTask[] = [];
  /** Aborted when a real hunt has the finding that ends it. Its other trials could take minutes more. */
  readonly #found = new AbortController();
  #begun = 0;
  /** Undefined without a budget, since the verdict of such a hunt needs no minimum of runs. */
  #forecast: Forecast | undefined;

  constructor(settings: HuntSettings, session: Session<HuntEvent>, space: Space, origin: Origin) {
    const { input, trials, corpus } = settings;
    this.plans = [input];
    this.budget = budgetOf(settings, space);
    const clusters = space.deterministic ? undefined : clusterJobs();
    this.jobs = clusters && (session.jobs ?? clusters.jobs);
    this.fewestJobs = clusters?.fewestJobs;
    // A hunt that ends at its first finding would have begun a trial that it no longer needs.
    this.overlaps = !space.deterministic && settings.keepGoing === true;
    this.#scope = huntScope(settings, space, origin);
    this.endsAtFinding = !settings.keepGoing && !hasAccepted(this.#scope);
    this.#session = session;
    // Each running trial listens.
    setMaxListeners(0, this.#found.signal);
    this.#planned = trials && shareOf(trials, origin.shard);
    this.#corpus = corpus ? new StoredCorpus(space, session) : undefined;
    const memory = this.#corpus?.recall(origin.shard);
    this.#recalled = memory?.failing.length ?? 0;
    const limits = { budget: this.budget, trials: this.#planned, shard: origin.shard };
    this.hunter = new Hunter(space, seedOf(settings, origin), memory, new Sizer(), limits);
    this.#open = new OpenTrials(this.hunter);
  }

  get tally(): Tally {
    const { total, trials } = this.hunter.ledger;
    const cases = this.hunter.exploring.opening;
    return { done: total, planned: this.#planned, cases, invalid: trials.invalid, broken: trials.broken };
  }

  /** The violations of trials have the event "found". */
  sightingIn(entry: Entry): Sighted | undefined {
    if ("case" in entry) return sightedIn(entry.outcome);
    const sighted = "result" in entry ? sightedIn(entry.result) : undefined;
    return sighted && { ...sighted, isSettled: true };
  }

  absorb(entry: Entry): void {
    if ("begun" in entry || "case" in entry) this.hunter.absorbCase(entry);
    else this.#open.absorb(entry);
    if (!("task" in entry)) return;
    this.#begun = Math.max(this.#begun, entry.trial);
    this.#seeds.add(entry.task.draft.seed);
  }

  start(engine: Engine<Entry>): void {
    const { space, seed } = this.hunter;
    const { system, place, workloads, leftOut, fixed } = space;
    const faults = space.faults.map(({ name }) => name);
    this.hunter.resume(this.#begun, this.#seeds);
    this.#interrupted = [...this.#open.tasks];
    if (this.#open.space === undefined) engine.record({ space: { place, workloads, leftOut, faults } });
    const jobs = jobsIn(this.#session, this);
    if (this.budget !== undefined) this.#forecast = new Forecast(this.hunter, this.budget, jobs);
    this.#session.notify({
      kind: "hunting",
      system: system.name,
      place,
      bug: fixed.bug || undefined,
      workloads: workloads.map(({ name }) => name),
      faults,
      seed,
      recalled: this.#recalled,
      jobs: this.#session.queue ? undefined : jobs,
    });
  }

  reopen(engine: Engine<Entry>): Promise<void> | undefined {
    const open = this.#interrupted.shift();
    return open && this.#run(...open, engine);
  }

  next(engine: Engine<Entry>): Promise<void> | undefined {
    const { ledger } = this.hunter;
    const isFound = this.endsAtFinding && ledger.trials.invalid > 0;
    const isHopeless = ledger.trials.broken === ledger.total && ledger.total >= HOPELESS;
    const isDrawn = ledger.total + this.#open.tasks.size >= (this.#planned ?? Infinity);
    if ((isFound && this.#unconfirmed.length === 0) || isHopeless || isDrawn) return undefined;
    const estimate = this.#forecast?.news(engine.spent().seconds);
    if (estimate !== undefined) this.#session.notify({ kind: "estimated", ...estimate });
    const task = this.#unconfirmed.shift() ?? this.hunter.next(engine);
    if (task instanceof Promise) return task;
    const trial = this.#begun + 1;
    engine.record({ trial, task });
    return this.#run(trial, task, engine);
  }

  async #run(trial: number, task: HuntTask, engine: Engine<Entry>): Promise<void> {
    const { ledger } = this.hunter;
    const unneeded = task.confirms ? undefined : this.#found.signal;
    const result = await engine.executor.run(huntTrial, task, undefined, unneeded).catch((error: unknown) => {
      // A trial that was interrupted stays open, so that it runs again if the hunt is resumed.
      if (error instanceof OutOfTime && (engine.cutoff.cause === "budget" || unneeded?.aborted))
        engine.record({ abandoned: trial, isUnneeded: unneeded?.aborted, ...engine.spent() });
      return asBreakdown(error);
    });
    const unseen = result.validity === "invalid" ? ledger.sightings.unseen(result.violations) : [];
    engine.record({ trial, result, ...engine.spent() });
    const signatures = unseen.map(({ signature }) => signature);
    const isRerunDue =
      unseen.length > 0 && task.confirms === undefined && bootsRealClusters(this.hunter.space);
    // The trials that were under way when the hunt found its violation do not prolong the hunt.
    if (isRerunDue && !(this.endsAtFinding && ledger.trials.invalid > 1))
      this.#unconfirmed.push({ ...task, known: ledger.signatures, confirms: [...new Set(signatures)] });
    if (this.endsAtFinding && result.validity === "invalid" && !this.hunter.space.deterministic)
      this.#found.abort();
    // A queue can cut only all of its trials, so it has to wait for the rerun.
    if (this.#session.queue && task.confirms && this.#found.signal.aborted) engine.cutoff.cut("interruption");
    const goesOn =
      isRerunDue ||
      !this.endsAtFinding ||
      (this.hunter.space.deterministic && this.#session.shrinkBudget !== 0);
    if (result.validity !== "invalid" || !goesOn || unseen.length === 0) return;
    const { seconds } = engine.spent();
    this.#session.notify({ kind: "found", signatures, seconds, report: result.stored?.report });
  }

  /** A merge cannot tell from the entries of cases what they have left out. */
  settle(engine: Engine<Entry>): void {
    const explored = this.hunter.exploring.explored();
    this.hunter.ledger.explored = explored;
    if (explored !== undefined) engine.record({ explored });
  }

  save(): void {
    this.#corpus?.remember(this.hunter);
  }

  async conclude(spent: Spent): Promise<HuntOutcome | undefined> {
    const { broken, trials, total } = this.hunter.ledger;
    if (broken[0]?.refused && trials.broken === total) throw new UsageError(broken[0].summary);
    if (this.#planned === 0) return undefined;
    const budget = total >= (this.#planned ?? Infinity) ? undefined : this.budget;
    return concludeHunt(this.hunter, this.#scope, this.#session, spent, budget, stopwatch());
  }
}

/** Returns the seconds that have passed since this call. */
function stopwatch(): () => number {
  const began = Date.now();
  return () => (Date.now() - began) / 1_000;
}

function budgetOf({ budget, trials }: HuntSettings, { deterministic }: Space): number | undefined {
  return budget ?? (trials ? undefined : BUDGET[deterministic ? "simulated" : "real"]);
}

function huntScope({ input }: HuntSettings, space: Space, origin: Origin): Scope {
  return {
    ...scopeOf(space.system.name, space.place, input, origin),
    command: "hunt",
    shrinks: true,
    retest({ plans: [{ workload } = {}] }) {
      if (typeof workload === "string" && space.workloads.every(({ name }) => name !== workload))
        return `workload ${workload} was not run`;
      return { given: input, counts: true };
    },
  };
}

/** If no seed is given, it is derived from the start time. */
function seedOf({ seed }: HuntSettings, { started, shard }: Origin): number {
  return seedOfShard(seed ?? Date.parse(started) % SEEDS, shard);
}

/** Throws UsageError if the shard lacks trials. */
function wholeShard(part: Part<Entry>): OpenTrials {
  const open = new OpenTrials();
  part.replay(open);
  if (open.space === undefined || open.tasks.size > 0) throw part.incomplete();
  return open;
}

/** What any shard could draw. */
function spaceOfAll(input: PlanInput, spaces: readonly StoredSpace[], { project }: Session): Space {
  const once = <T extends { readonly name: string }>(items: readonly T[]): T[] => [
    ...new Map(items.map((item) => [item.name, item])).values(),
  ];
  const workloads = once(spaces.flatMap((space) => space.workloads));
  const known = faultsFor(systemOf(input, project), project);
  const faults = once(spaces.flatMap((space) => space.faults.map((name) => lookUp("fault", name, known))));
  const { place: named = "", leftOut = [] } = spaces[0] ?? {};
  // It names a folder of the corpus.
  const place = lookUp("backend", named, project.backends).name;
  return {
    registry: project,
    system: systemOf(input, project),
    place,
    deterministic: isDeterministic({ place }),
    fixed: input,
    workloads,
    faults,
    namedFaults: input.faults !== undefined,
    // A merge draws nothing, but its scope asks whether a cluster of the usual size would have had scripts.
    nodes: [input.nodes ?? 3],
    leftOut: leftOut.filter(
      ({ kind, name }) => !(kind === "fault" ? faults : workloads).some((each) => each.name === name),
    ),
  };
}
