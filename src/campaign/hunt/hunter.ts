/**
 * The search of every hunt, alone or in a suite. `next` proposes a run or begins a case, and `absorb` and `absorbCase`
 * take the results. Apart from the work that is in progress, the hunter's state is a fold over those results.
 */

import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import type { Shard } from "../../settings/shard.ts";
import type { Engine } from "../engine.ts";
import type { CaseEntry } from "../explore/explorer.ts";
import type { FinishedCase } from "../explore/source.ts";
import { workOf } from "../observation/cost.ts";
import type { Observation } from "../observation/observation.ts";
import { type Unreached, unreachedInBoth } from "../observation/unreached.ts";
import { Shares } from "../shares.ts";
import type { Space, WorkloadChoice } from "../space/space.ts";
import { FailoverEstimate, isStore } from "./dense.ts";
import { type Draft, SEEDS } from "./draft.ts";
import { Ledger } from "./ledger.ts";
import { Scheduler } from "./scheduler.ts";
import type { Sizer } from "./size.ts";
import { Avoider, workloadKey } from "./strategies/avoiding.ts";
import { Exploring } from "./strategies/exploring.ts";
import { longWaits } from "./strategies/long-waits.ts";
import { Outlaster } from "./strategies/outlasting.ts";
import { asRun, type HuntResult, type HuntTask } from "./trial.ts";

/** What earlier hunts kept. */
export interface Memory {
  /** Drafts that showed a violation: they are repeated first. */
  readonly failing: readonly Draft[];
}

/** The part of a hunt that one hunter makes. */
export interface Limits {
  /** In seconds. */
  readonly budget?: number | undefined;
  readonly trials?: number | undefined;
  readonly shard: Shard;
}

/** Each shard of a hunt has its own seed. */
export function seedOfShard(seed: number, { index, count }: Shard): number {
  return count === 1 ? seed : seededRandom(seed).fork("shard").fork(index).below(SEEDS);
}

export class Hunter {
  readonly space: Space;
  readonly seed: number;
  readonly ledger = new Ledger();
  /** Without the trials that outlast something: these would distort the weights and the lengths of the others. */
  readonly ordinary = new Ledger();
  /** Undefined where trials always have the full size: in real time, for models, and for clusters. */
  readonly sizer: Sizer | undefined;
  /** The drafts of earlier hunts that are still to be repeated. */
  recalled: Draft[];
  /** For each feature, how many trials have had it. */
  readonly features = new Map<number, number>();
  readonly outlaster = new Outlaster();
  readonly failover: FailoverEstimate;
  readonly avoider = new Avoider();
  readonly exploring: Exploring;
  readonly scheduler: Scheduler;
  readonly #limits: Limits | undefined;
  /** The trials that added features, each with the number of features after it. */
  readonly growth: { readonly trial: number; readonly features: number }[] = [];
  /** The guests' own code that no trial has run, in the files that some trial has loaded. */
  unreached: Unreached = {};
  readonly #longWaits = longWaits(this.outlaster);
  readonly #workloads = new Shares((workload: string) => this.#share(workload));
  /** The workloads of the ordinary trials in progress. */
  readonly #running: string[] = [];
  /** The work of the ordinary trials so far. */
  cost = 0;
  #issued = 0;
  /** How many of the issued trials are not ordinary. */
  #outlasting = 0;

  /** Without `limits`, the hunter is no hunt of its own: it only draws runs for another campaign, and has no cases. */
  constructor(space: Space, seed: number, memory: Memory = { failing: [] }, sizer?: Sizer, limits?: Limits) {
    const { deterministic, system } = space;
    const sizes = isStore(space) ? space.nodes : system.swarm?.nodes;
    const isCluster =
      system.quorum === "majority" || (!system.services && sizes?.every((count) => count > 1));
    this.sizer = deterministic && !simulatedBackend.runs(system) && !isCluster ? sizer : undefined;
    this.space = space;
    this.seed = seed;
    this.failover = new FailoverEstimate(space);
    const fits = ({ workload }: Draft): boolean => space.workloads.some(({ name }) => name === workload);
    this.recalled = memory.failing.filter(fits);
    this.#limits = limits;
    this.exploring = new Exploring(this, limits);
    this.scheduler = new Scheduler(this);
  }

  /** Continues after an interruption, before which `issued` trials were drawn with these seeds. */
  resume(issued: number, seeds: ReadonlySet<number>): void {
    this.#issued = issued;
    this.recalled = this.recalled.filter(({ seed }) => !seeds.has(seed));
  }

  /**
   * Draws a run for the caller to make, or begins a case on the `engine`, whose `record` must pass the entries to
   * `absorbCase`. The promise resolves when it is worth asking again. Throws UsageError if no run can be drawn.
   */
  next(): HuntTask;
  next(engine: Engine<CaseEntry>): HuntTask | Promise<void>;
  next(engine?: Engine<CaseEntry>): HuntTask | Promise<void> {
    const { total, signatures } = this.ledger;
    this.#outlasting = Math.max(this.#outlasting, total - this.ordinary.total);
    const number = Math.max(this.#issued, total) + 1;
    const ordinary = number - this.#outlasting;
    const random = seededRandom(this.seed).fork("hunt").fork(ordinary);
    const due = this.#mostNeglected(random);
    const trial = this.scheduler.next({
      number,
      random,
      workload: due,
      secondsLeft: engine?.remaining() ?? Infinity,
      engine,
      waits: this.#longWaits.affordable(),
      weight: (key) => this.avoider.weightOf(key),
    });
    if (trial instanceof Promise) return trial;
    this.#issued = number;
    const { workload, outlasts } = trial.draft;
    if (outlasts === undefined) this.#running.push(workload);
    else this.#outlasting++;
    const needed = this.exploring.essentialNodes;
    const essentialNodes = nodeNames(trial.plan.nodes ?? 0).filter((node) => needed.includes(node));
    const plan = essentialNodes.length > 0 ? { essentialNodes, ...trial.plan } : trial.plan;
    // Without a budget, nothing may depend on the speed of the machine.
    const isEstimated = this.#limits && this.#limits.budget === undefined;
    return { ...trial, plan, known: signatures, isEstimated };
  }

  /** Returns the case that the entry ends. Only a case that fails counts as a trial, since the others are too small. */
  absorbCase(entry: CaseEntry): FinishedCase | undefined {
    const { ledger } = this;
    const finished = this.exploring.absorbCase(entry);
    if (finished?.result.validity === "invalid") {
      ledger.trials.invalid++;
      ledger.sightings.add(ledger.total, finished.job.subject.workload, finished.plan, finished.result);
    }
    if ("case" in entry) this.countCase(entry.outcome, entry.strategy);
    return finished;
  }

  /** Adds a case to the accounts and the coverage. */
  countCase(result: HuntResult, strategy: string | undefined): void {
    this.ledger.account(result, strategy);
    if (result.validity === "broken") return;
    this.unreached = unreachedInBoth(this.unreached, result.unreached ?? {});
    if (result.validity !== "unknown") this.ledger.coverCase(result, strategy);
  }

  absorb(task: HuntTask, result: HuntResult): void {
    const { draft } = task;
    const { workload } = draft;
    const known = this.ledger.signatures.length;
    const seen = result.validity === "broken" ? undefined : result;
    const isOrdinary = draft.outlasts === undefined;
    this.ledger.absorb(seen ? asRun(task, seen) : task, result);
    if (isOrdinary) this.ordinary.absorb(task, result);
    const cost = seen ? this.costOf(seen) : this.#meanCost();
    if (seen && isOrdinary) this.#count(seen.features);
    const wasted = !seen || (seen.validity === "invalid" && this.ledger.signatures.length === known);
    if (seen) this.outlaster.absorb(draft, seen, cost);
    if (seen) this.failover.absorb(task.plan, seen);
    for (const each of [this.avoider, this.#longWaits, this.scheduler])
      each.absorb({ task, seen, isOrdinary, cost, wasted });
    if (!isOrdinary) return;
    const faults = this.space.faults.filter(({ name }) => draft.faults.includes(name));
    if (seen?.cost) this.sizer?.absorb(seen.cost, seen.counts.operations, faults);
    this.#workloads.charge(workload, cost);
    if (this.#running.includes(workload)) this.#running.splice(this.#running.indexOf(workload), 1);
    this.cost += cost;
    if (seen?.unreached) this.unreached = unreachedInBoth(this.unreached, seen.unreached);
  }

  #count(reached: readonly number[]): void {
    const { features } = this;
    const before = features.size;
    for (const feature of reached) features.set(feature, (features.get(feature) ?? 0) + 1);
    if (features.size > before) this.growth.push({ trial: this.ledger.total, features: features.size });
  }

  /** Stands in for CPU time in the simulator, so that the same seed gives the same hunt on every machine. */
  costOf({ counts }: Observation): number {
    return this.space.deterministic ? workOf(counts) : 5 + counts.virtualSeconds;
  }

  #meanCost(): number {
    return this.cost === 0 ? 1 : this.cost / this.ordinary.total;
  }

  #share(workload: string): number {
    const { weight = 1 } = this.space.workloads.find(({ name }) => name === workload) ?? {};
    return weight * this.avoider.weightOf(workloadKey(workload));
  }

  #mostNeglected(random: Random): WorkloadChoice {
    const choices = random.shuffle(this.space.workloads).sort((a, b) => b.weight - a.weight);
    const due = this.#workloads.next(
      choices.map(({ name }) => name),
      this.#running,
    );
    return choices.find(({ name }) => name === due) as WorkloadChoice;
  }
}
