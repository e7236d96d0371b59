/**
 * The search: which trial to run next, given the results so far. It has no clock and does no I/O. Apart from the trials
 * that are in progress, its state is a fold of `absorb` over tasks and results.
 */
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import type { Fault } from "../../../core/fault.ts";
import { FAULTS_PER_ROUND } from "../../../core/runner/load.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { type Parent, type Preferences, WeightedChooser } from "./chooser.ts";
import { Corpus } from "./corpus.ts";
import type { Draft, Size } from "./draft.ts";
import { drawPlan, loadOf, plainChooser } from "./draw.ts";
import { choiceKey, Effort, faultKey, workloadKey } from "./effort.ts";
import { Ledger } from "./ledger.ts";
import { FAILOVER_TURNS, Outlaster, PERIOD } from "./outlasting.ts";
import { type SharedBoot, SharedBoots } from "./shared-boots.ts";
import { type Sizer, sized } from "./size.ts";
import { applies, type Space, type WorkloadChoice, whyRefused, withMembers } from "./space.ts";
import { isSlow, Waits } from "./time.ts";
import { asRun, type HuntResult, type HuntTask, type Observation, restarted } from "./trial.ts";
import { linesOf, type Unreached, type UnreachedLines, unreachedInBoth } from "./unreached.ts";

/** The share of the trials that vary a draft of the corpus, and the share of its choices that they draw again. */
const VARIED = 0.3;
const CHANGE = 0.15;
/** One in this many trials repeats a draft of an earlier hunt, as long as there are any. */
const RECALL = 3;
/** This trial of a system of services has no faults, so that even a short hunt sees the errors that need none. */
const BASELINE = 4;
/** At most so many trials come before exploring. */
const OPENING = 4;
/** No run is longer than this share of all runs before it together. */
const LONGEST = 1 / 20;
/** How many plans are drawn for one trial at most, since the system and the workload may refuse combinations. */
const ATTEMPTS = 200;
/** How many drafts are kept for the next hunt. */
const KEPT = 200;
const SEEDS = 1_000_000_000;

/** What earlier hunts kept. */
export interface Memory {
  /** Drafts that showed a violation: they are repeated first. */
  readonly failing: readonly Draft[];
  readonly useful: readonly Draft[];
}

interface Limits {
  /** Seconds of load. */
  readonly longest: number;
  readonly size: Size | undefined;
  /** Undefined if the faults do not depend on their cost. */
  readonly sizer: Sizer | undefined;
  readonly shared: SharedBoot | undefined;
}

export class Hunter {
  readonly space: Space;
  readonly seed: number;
  readonly ledger = new Ledger();
  /** The trials that added features, each with the number of features after it. */
  readonly growth: { readonly trial: number; readonly features: number }[] = [];
  /** Undefined where trials always have the full size: in real time, for models, and for clusters. */
  readonly sizer: Sizer | undefined;
  /** Without the trials that outlast a clock: these would distort the weights and the lengths of the others. */
  readonly #ordinary = new Ledger();
  readonly #outlaster = new Outlaster();
  readonly #corpus = new Corpus();
  readonly #waits = new Waits();
  readonly #effort = new Effort();
  readonly #boots: SharedBoots;
  readonly #failing: Draft[];
  readonly #useful: Draft[];
  /** For each workload, what its finished trials were charged, and how many are in progress. */
  readonly #spent = new Map<string, number>();
  readonly #running = new Map<string, number>();
  #unreached: Unreached = {};
  #cost = 0;
  #issued = 0;
  /** How many of the issued trials outlast a clock. */
  #outlasting = 0;

  constructor(space: Space, seed: number, memory: Memory = { failing: [], useful: [] }, sizer?: Sizer) {
    const { deterministic, system } = space;
    const isCluster =
      system.quorum === "majority" || (!system.services && system.swarm?.nodes?.every((count) => count > 1));
    this.sizer = deterministic && !simulatedBackend.runs(system) && !isCluster ? sizer : undefined;
    this.space = space;
    this.seed = seed;
    this.#boots = new SharedBoots(space);
    const fits = ({ workload }: Draft): boolean => space.workloads.some(({ name }) => name === workload);
    this.#failing = memory.failing.filter(fits);
    this.#useful = memory.useful.filter(fits);
  }

  /** Distinct features so far, and the number of the last trial that added one. */
  get coverage(): { readonly features: number; readonly lastGrowth: number } {
    return { features: this.#corpus.features, lastGrowth: this.growth.at(-1)?.trial ?? 0 };
  }

  /** The lines of guests' own code that no trial has run, in the files that some trial has loaded. */
  get unreached(): readonly UnreachedLines[] {
    return linesOf(this.#unreached);
  }

  /** Whether the trials that a program with watches gets even before exploring are still to be drawn. */
  get isOpening(): boolean {
    return (
      this.ledger.total === 0 || (this.#issued < OPENING && this.#outlaster.opening(this.space) !== undefined)
    );
  }

  get memory(): Memory {
    return { failing: this.ledger.failingDrafts, useful: this.#corpus.best(KEPT) };
  }

  /** Continues after an interruption, before which `issued` trials were drawn with these seeds. */
  resume(issued: number, seeds: ReadonlySet<number>): void {
    this.#issued = issued;
    for (const drafts of [this.#failing, this.#useful])
      drafts.splice(0, drafts.length, ...drafts.filter(({ seed }) => !seeds.has(seed)));
  }

  /** Draws a trial that takes at most `seconds` of real time, if one can be that short. Throws UsageError if none can be drawn. */
  next(seconds = Number.POSITIVE_INFINITY, planned = Number.POSITIVE_INFINITY): HuntTask {
    this.#issued = Math.max(this.#issued, this.ledger.total) + 1;
    this.#outlasting = Math.max(this.#outlasting, this.ledger.total - this.#ordinary.total);
    const doubted = this.#boots.nextDoubted();
    if (doubted !== undefined) return { ...doubted, known: this.ledger.signatures };
    const outlasting = this.#nextOutlasting();
    if (outlasting !== undefined) return outlasting;
    const random = seededRandom(this.seed).fork("hunt").fork(this.#number);
    const failing = this.#failing.shift();
    const recalled = failing ?? (this.#number % RECALL === 0 ? this.#useful.shift() : undefined);
    const workload =
      this.space.workloads.find(({ name }) => name === recalled?.workload) ?? this.#mostNeglected(random);
    const varied = random.chance(VARIED) ? this.#corpus.parent(workload.name, random) : undefined;
    const parent = recalled ? { draft: recalled, change: 0 } : varied && { draft: varied, change: CHANGE };
    // A real cluster also has to boot and to recover.
    const fitting = this.space.deterministic ? Number.POSITIVE_INFINITY : seconds / 2;
    const longest = Math.min(fitting, Math.max(loadOf(this.space).short, this.#ordinary.seconds * LONGEST));
    const left = { seconds, trials: planned - this.ledger.total };
    const running = [...this.#running.values()].reduce((sum, count) => sum + count, 0);
    const shared = recalled
      ? undefined
      : this.#boots.next(workload.name, this.sizer?.isCostly === true, left, running);
    const usual = failing ? failing.size : this.sizer?.next(random.fork("size"));
    // Rounds make up for a costly boot, which a branch does not have.
    const size =
      shared && usual
        ? { operations: usual.operations, burst: usual.burst }
        : this.#possible(usual, workload);
    const sizer = failing ? undefined : this.sizer;
    const drawn = this.#draw(
      workload,
      recalled?.seed ?? random.below(SEEDS),
      parent,
      { longest, size, sizer, shared },
      random,
    );
    let task = size?.rounds && sizer ? { ...drawn, allowance: sizer.allowance(seconds) } : drawn;
    const boot = this.space.deterministic ? (shared ?? recalled)?.boot : undefined;
    if (boot) task = { ...this.#boots.withBoot(task, boot), ...(shared && { mayBranch: true }) };
    if (failing?.isRestored && mayRestart(this.space)) task = restarted(task);
    this.#running.set(workload.name, (this.#running.get(workload.name) ?? 0) + 1);
    const branches = this.space.deterministic ? recalled?.branches : undefined;
    if (branches === undefined) return task;
    return { ...task, plan: { ...task.plan, branches: [...branches] }, draft: { ...task.draft, branches } };
  }

  absorb(task: HuntTask, result: HuntResult): void {
    const { draft } = task;
    const known = this.ledger.signatures.length;
    const ran = result.validity !== "broken";
    this.ledger.absorb(ran ? asRun(task, result) : task, result);
    if (draft.outlasts !== undefined) {
      if (ran)
        this.#outlaster.absorb(result, this.#costOf(result), {
          wait: draft.outlasts,
          fault: draft.faults[0],
          target: draft.target,
        });
      return;
    }
    this.#ordinary.absorb(task, result);
    this.#boots.absorb(task, result);
    const faults = this.space.faults.filter(({ name }) => draft.faults.includes(name));
    const fullBoot = ran && result.branching === "used" ? this.#boots.bootOf(draft.workload) : undefined;
    if (ran && result.cost) this.sizer?.absorb(result.cost, result.counts.operations, faults, fullBoot);
    const cost = ran ? this.#costOf(result) : this.#meanCost();
    const discovered = ran ? this.#corpus.count(result.features) : [];
    const repeated = result.validity === "invalid" && this.ledger.signatures.length === known;
    this.#effort.credit(draft, { novelty: discovered.length, cost, wasted: repeated || !ran });
    this.#spent.set(
      draft.workload,
      (this.#spent.get(draft.workload) ?? 0) + cost / this.#share(draft.workload),
    );
    this.#running.set(draft.workload, Math.max(0, (this.#running.get(draft.workload) ?? 0) - 1));
    this.#cost += cost;
    if (ran) this.#waits.absorb(task.plan, result, cost);
    if (ran) this.#outlaster.absorb(result, cost, undefined);
    if (ran && result.unreached) this.#unreached = unreachedInBoth(this.#unreached, result.unreached);
    if (discovered.length === 0) return;
    this.growth.push({ trial: this.ledger.total, features: this.#corpus.features });
    if (result.validity !== "invalid") this.#corpus.add({ draft, discovered, cost });
  }

  /** The number of the present trial among the ordinary ones. */
  get #number(): number {
    return this.#issued - this.#outlasting;
  }

  /** A trial that outlasts a clock, if it is the turn of one, or of such a trial that failed in an earlier hunt. */
  #nextOutlasting(): HuntTask | undefined {
    const recalled = this.#failing[0]?.outlasts === undefined ? undefined : this.#failing.shift();
    const isFailoversTurn = FAILOVER_TURNS.includes(this.#issued % PERIOD);
    const isDue =
      this.#issued % PERIOD === 0 || isFailoversTurn || this.#outlaster.opening(this.space) !== undefined;
    if (recalled === undefined && (this.#failing.length > 0 || !isDue)) return undefined;
    const random = seededRandom(this.seed).fork("outlasting").fork(this.#issued);
    const drawn = this.#outlaster.draw(
      this.space,
      recalled?.seed ?? random.below(SEEDS),
      recalled,
      random,
      isFailoversTurn,
    );
    if (drawn !== undefined) this.#outlasting++;
    return drawn && { ...drawn, known: this.ledger.signatures };
  }

  /** A workload that cannot have several rounds gets their operations in one. */
  #possible(size: Size | undefined, workload: WorkloadChoice): Size | undefined {
    if (size?.rounds === undefined) return size;
    const { operations, burst, rounds } = size;
    const { fixed } = this.space;
    if (fixed.roundsPerBoot !== undefined || (fixed.duration && fixed.rate !== undefined))
      return { operations, burst };
    const plan = { ...drawPlan(this.space, workload, 0, plainChooser(0, [])), roundsPerBoot: rounds };
    return whyRefused(this.space, plan) === undefined ? size : { operations: operations * rounds, burst };
  }

  /** Stands in for CPU time in the simulator, so that the same seed gives the same hunt on every machine. */
  #costOf({ counts }: Observation): number {
    return this.space.deterministic
      ? 2_000 + counts.events + 70 * counts.operations
      : 5 + counts.virtualSeconds;
  }

  #meanCost(): number {
    return this.#cost === 0 ? 1 : this.#cost / this.#ordinary.total;
  }

  #share(workload: string): number {
    const { weight = 1 } = this.space.workloads.find(({ name }) => name === workload) ?? {};
    return weight * this.#effort.weight(workloadKey(workload));
  }

  /** Stride scheduling: a trial is charged its cost over the workload's share, and the least charged goes next. */
  #mostNeglected(random: Random): WorkloadChoice {
    const charged = ({ name }: WorkloadChoice): number =>
      (this.#spent.get(name) ?? 0) + ((this.#running.get(name) ?? 0) * this.#meanCost()) / this.#share(name);
    return random
      .shuffle(this.space.workloads)
      .sort((a, b) => charged(a) - charged(b) || b.weight - a.weight)[0] as WorkloadChoice;
  }

  #draw(
    workload: WorkloadChoice,
    seed: number,
    parent: Parent | undefined,
    { longest, size, sizer, shared }: Limits,
    random: Random,
  ): HuntTask {
    const { space } = this;
    const isBaseline =
      space.system.services !== undefined &&
      !space.namedFaults &&
      this.#number === BASELINE &&
      shared === undefined &&
      parent?.change !== 0;
    const apt = space.faults.filter((fault) => !isBaseline && applies(space, fault, workload.name));
    const waits = this.#waits.affordable;
    const mayBeSlow = waits.length > 0 || space.namedFaults || parent?.change === 0;
    const affordable = apt.filter((fault) =>
      isSlow({ faults: [fault.name] }) ? mayBeSlow : (sizer?.affords(fault) ?? true),
    );
    const { rounds = 1 } = size ?? {};
    const preferences: Preferences = {
      faults: apt.length === 0 && space.namedFaults ? space.faults : affordable.length > 0 ? affordable : apt,
      faultWeight: (fault) => this.#faultWeight(fault, workload.name),
      // The length of runs follows its own schedule: by coverage for its cost, the shortest would always win.
      choiceWeight: (label, value) =>
        label === "duration" ? 1 : this.#effort.weight(choiceKey(label, value)),
      calm: shared === undefined && !space.namedFaults && this.#ordinary.total >= space.workloads.length,
      longest,
      waits,
      given: shared?.choices,
      room: size && sizer && { least: rounds >> 1, most: FAULTS_PER_ROUND * rounds },
    };
    for (let attempt = 0; ; attempt++) {
      const chooser = new WeightedChooser(
        preferences,
        random.fork(attempt),
        attempt < 3 ? parent : undefined,
      );
      let full = drawPlan(space, workload, seed, chooser);
      if ("wait" in chooser.choices) full = drawPlan(withMembers(space, Math.min), workload, seed, chooser);
      const plan = size === undefined || "wait" in chooser.choices ? full : sized(full, size, space.fixed);
      const refusal = whyRefused(space, plan);
      const draft = {
        seed,
        workload: workload.name,
        faults: plan.faults ?? [],
        choices: chooser.choices,
        ...(size && { size }),
      };
      if (refusal === undefined) return { plan, draft, known: this.ledger.signatures };
      if (attempt === ATTEMPTS) throw new UsageError(refusal);
    }
  }

  /** Prefers faults that the workload has not met yet, and those that take effect under it more than under others. */
  #faultWeight({ name }: Fault, workload: string): number {
    const here = this.#ordinary.workloads.get(workload)?.faults.get(name) ?? { drawn: 0, effective: 0 };
    let [drawn, effective] = [0, 0];
    for (const { faults } of this.#ordinary.workloads.values()) {
      drawn += faults.get(name)?.drawn ?? 0;
      effective += faults.get(name)?.effective ?? 0;
    }
    const usual = (effective + 1) / (drawn + 1);
    const rate = (here.effective + 1) / (here.drawn + 1);
    const affinity =
      this.space.system.swarm?.onlyFor?.[name] === undefined ? rate / Math.sqrt(usual) : 3 * rate;
    // A hunt of services has few trials, so each fault gets its first one early.
    const untried = this.space.system.services === undefined ? 4 : 50;
    const unmet = drawn === 0 ? untried : here.drawn === 0 ? 1.5 : 1;
    return this.#effort.weight(faultKey(name)) * Math.min(3, affinity) * unmet * this.#waits.weight(name);
  }
}

/** A failure that needs a restart of all nodes counts only where the hunt may restart them anyway. */
function mayRestart({ fixed, faults, system }: Space): boolean {
  const restarts = ({ name }: Fault): boolean =>
    ["stop", "kill", "power"].includes(name) && !system.swarm?.onlyFor?.[name];
  return fixed.target === undefined && faults.some(restarts);
}
