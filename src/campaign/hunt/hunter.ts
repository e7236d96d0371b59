/**
 * The search: what the results so far have shown, for the strategies that propose the next trial. It has no clock and
 * does no I/O. Apart from the trials that are in progress, its state is a fold of `absorb` over tasks and results.
 */
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { workOf } from "../observation/cost.ts";
import type { Observation } from "../observation/observation.ts";
import { type Unreached, unreachedInBoth } from "../observation/unreached.ts";
import { Shares } from "../shares.ts";
import type { Space, WorkloadChoice } from "../space/space.ts";
import { FailoverEstimate, isStore } from "./dense.ts";
import type { Draft } from "./draft.ts";
import { Ledger } from "./ledger.ts";
import { Scheduler } from "./scheduler.ts";
import type { Sizer } from "./size.ts";
import { Avoider, workloadKey } from "./strategies/avoiding.ts";
import { longWaits } from "./strategies/long-waits.ts";
import { Outlaster } from "./strategies/outlasting.ts";
import { asRun, type HuntResult, type HuntTask } from "./trial.ts";

/** What earlier hunts kept. */
export interface Memory {
  /** Drafts that showed a violation: they are repeated first. */
  readonly failing: readonly Draft[];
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
  readonly scheduler: Scheduler;
  /** The trials that added features, each with the number of features after it. */
  readonly growth: { readonly trial: number; readonly features: number }[] = [];
  /** The guests' own code that no trial has run, in the files that some trial has loaded. */
  unreached: Unreached = {};
  /** The nodes that the scripts have shown a store to need. Its trials do not expect service without them. */
  essentialNodes: readonly string[] = [];
  readonly #longWaits = longWaits(this.outlaster);
  readonly #workloads = new Shares((workload: string) => this.#share(workload));
  /** The workloads of the ordinary trials in progress. */
  readonly #running: string[] = [];
  /** The work of the ordinary trials so far. */
  cost = 0;
  #issued = 0;
  /** How many of the issued trials are not ordinary. */
  #outlasting = 0;

  constructor(space: Space, seed: number, memory: Memory = { failing: [] }, sizer?: Sizer) {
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
    this.scheduler = new Scheduler(this);
  }

  /** Continues after an interruption, before which `issued` trials were drawn with these seeds. */
  resume(issued: number, seeds: ReadonlySet<number>): void {
    this.#issued = issued;
    this.recalled = this.recalled.filter(({ seed }) => !seeds.has(seed));
  }

  /**
   * Draws a trial that takes at most `seconds` of real time, if one can be that short. Throws UsageError if none can be
   * drawn. Only a campaign, which may have added exploring, can get the promise of a case.
   */
  next(): HuntTask;
  next(seconds: number): HuntTask | Promise<void>;
  next(seconds = Infinity): HuntTask | Promise<void> {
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
      secondsLeft: seconds,
      waits: this.#longWaits.affordable(),
      weight: (key) => this.avoider.weightOf(key),
    });
    if (trial instanceof Promise) return trial;
    this.#issued = number;
    const { workload, outlasts } = trial.draft;
    if (outlasts === undefined) this.#running.push(workload);
    else this.#outlasting++;
    const essentialNodes = nodeNames(trial.plan.nodes ?? 0).filter((node) =>
      this.essentialNodes.includes(node),
    );
    const plan = essentialNodes.length > 0 ? { essentialNodes, ...trial.plan } : trial.plan;
    return { ...trial, plan, known: signatures };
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
