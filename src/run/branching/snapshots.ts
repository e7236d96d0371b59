/**
 * The snapshots of one thread. It measures the full boots that it sees, takes a snapshot where that pays, and compares
 * branches with their runs from the start. After any difference it only boots.
 */
import { appendFileSync } from "node:fs";
import { freemem } from "node:os";
import { cpuClock, unmetered } from "../../../cluster/cpu-time.ts";
import { lacksSnapshots } from "../../../cluster/simulator/linux/snapshot/rewind.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Snapshots } from "../../../core/runner/interfaces.ts";
import { fromStart, type Run, type Sink, type Test } from "../../../core/runner/run.ts";
import { scripted } from "../../../core/shrink/script.ts";
import { type Sources, sourcesOf } from "../../project/load.ts";
import type { Registry } from "../../registry.ts";
import { freshTest, resolveNames } from "../assemble.ts";
import { type BootKind, bootKindOf } from "./boots.ts";
import {
  digestOf,
  type Measured,
  measured,
  type Reference,
  type Running,
  referenceOf,
  repeating,
} from "./measured.ts";
import { Lost, Snapshot } from "./snapshot.ts";

/**
 * A snapshot is tried if a boot takes so many CPU-seconds and this share of its run. It is kept if a branch costs at most
 * that share of the run from the start.
 */
export const PAYS = { boot: 0.7, share: 0.5, branch: 0.75 };
/** Before so many runs, a boot of these CPU-seconds is enough. A quicker one costs hardly more than a restore. */
const MANY = { runs: 150, boot: 0.4 };
/** What follows the boot costs about twice as much without lock-step, so the boots must be this share of all runs. */
const LOCKSTEP_SHARE = 2 / 3;
/** How many full boots come before a snapshot, which costs about four. The first one of a thread also compiles code. */
const BOOTS_BEFORE = { first: 2, further: 4 };
/** Besides its first branch after a restart of a node, a snapshot has these replayed from the start, and then one in so many. */
const SAMPLE = { first: [10, 50], every: 200 };
const MOST = { snapshots: 3, boots: 50 };
/** A snapshot makes room for another once so many runs have gone by without it. */
const IDLE_RUNS = 20;
const FREE_BYTES = 2 ** 30;

/**
 * used: the result rests on a branch. useless: runs with this boot are going to be made from the start. differs: no
 * branch counts, not even an earlier one.
 */
export type SnapshotOutcome = "used" | "useless" | "differs";

/** What a trial reports to its campaign. */
export interface SnapshotReport {
  readonly branching?: SnapshotOutcome;
  /** With these, further plans can be branches, which was measured to be cheaper than lock-step. */
  readonly linuxPrograms?: readonly string[];
}

interface Boot extends BootKind {
  /** The plan that is booted for the snapshot. It differs from that of the reference, which makes the check stricter. */
  readonly trunk: Plan;
  /** The latest run from the start, if it was costly. */
  reference?: Reference | undefined;
  snapshot?: Snapshot | undefined;
  /** The costly boots since the last snapshot, and how many the next one waits for besides the usual. */
  boots: number;
  penalty: number;
  /** The CPU-seconds of all its runs from the start, and of their boots. */
  readonly spent: { whole: number; boot: number };
  branches: number;
  /** The number of the first branch that had a restarted node to put back. */
  afterRestart?: number | undefined;
  lastUse: number;
  isUseless: boolean;
}

const all = new WeakMap<Registry, ThreadSnapshots>();

/** This thread's for a project. */
export function snapshotsOf(project: Registry): ThreadSnapshots {
  const snapshots = all.get(project) ?? new ThreadSnapshots(project);
  all.set(project, snapshots);
  return snapshots;
}

export class ThreadSnapshots implements Snapshots {
  /** A branch has differed from its run from the start. */
  isDoubted = false;
  branches = 0;
  /** How many runs are known to follow. */
  room = 0;
  readonly #project: Registry;
  /** By key, the one that was used last at the end. */
  readonly #boots = new Map<string, Boot>();
  readonly #bootOfPlan = new WeakMap<Plan, Boot>();
  #runs = 0;
  #quickestBoot: number | undefined;
  #upkeep = (): number => 0;

  constructor(project: Registry) {
    this.#project = project;
  }

  /** The CPU-seconds so far of taking snapshots and of checking them. */
  get upkeep(): number {
    return this.#upkeep();
  }

  /** Whether every full boot so far was slow enough for a snapshot. */
  get bootsSlowly(): boolean {
    return (this.#quickestBoot ?? 0) >= PAYS.boot;
  }

  /** Counts `work` as upkeep, and not as part of the run that is being measured. */
  async #aside<Result>(work: () => Promise<Result>): Promise<Result> {
    const [before, used] = [this.upkeep, cpuClock()];
    this.#upkeep = () => before + used();
    try {
      return await unmetered(work);
    } finally {
      const total = before + used();
      this.#upkeep = () => total;
    }
  }

  async run(test: Test<unknown>, sink: Sink, booting: Running): Promise<Run> {
    const isPlain = !sink.messages && !sink.callSites && sink.remains === undefined;
    const boot = isPlain && !this.isDoubted ? this.#bootOf(test) : undefined;
    if (boot === undefined || boot.isUseless) return booting(sink);
    if (boot.lockstep.length === 0 && this.#isDue(boot))
      await this.#aside(() => this.#take(boot, sink.signal));
    const branch = await this.#branch(boot, test, sink);
    if (branch === undefined) return this.#boot(boot, test, sink, booting);
    if (branch instanceof Lost) {
      // A run that breaks down does so from the start too, and its error is the one to show.
      const run = await booting(sink);
      this.#doubt(`a branch broke down: ${branch.message}`);
      return run;
    }
    const { branches, afterRestart } = boot;
    if (hasRestart(branch.run)) boot.afterRestart ??= branches + 1;
    if (![...SAMPLE.first, afterRestart].includes(branches) && branches % SAMPLE.every !== 0)
      return branch.run;
    return this.confirmed(branch.run, await this.#aside(() => booting(repeating(branch, sink.signal))));
  }

  /** Takes a run and its replay from the start, and returns the latter. */
  confirmed<Replay extends Run>(run: Run, replay: Replay): Replay {
    if (digestOf(run) !== digestOf(replay)) this.#doubt("a branch differs from its replay");
    return replay;
  }

  /** Whether a run's verdict may rest on a branch. The serial runs of a case may be earlier ones. */
  isUsedBy(plan: Plan, run: Run): boolean {
    return run.isBranch === true || (plan.exploredCase?.compare === true && this.branches > 0);
  }

  /** For the trial that has made `run`. If its servers `mayChange`, this tries them as Linux programs once. */
  async report(plan: Plan, run: Run, mayChange: boolean, signal?: AbortSignal): Promise<SnapshotReport> {
    const boot = this.#bootOfPlan.get(plan);
    const isDue = boot !== undefined && boot.lockstep.length > 0 && this.#isDue(boot);
    const linuxPrograms = isDue && mayChange ? await this.#leaveLockstep(boot, signal) : undefined;
    if (isDue) boot.isUseless = true;
    if (this.isDoubted) return { branching: "differs" };
    if (linuxPrograms) return { linuxPrograms };
    if (this.isUsedBy(plan, run)) return { branching: "used" };
    return boot === undefined || boot.isUseless ? { branching: "useless" } : {};
  }

  /**
   * For a plan that has run here: takes a snapshot that its variations can share, other seeds included, and returns the
   * plan in the form that begins there. Undefined if no snapshot pays.
   */
  async forBranches(plan: Plan, signal?: AbortSignal): Promise<Plan | undefined> {
    const hasRunOnce = this.#runs === 1;
    const known = this.#bootOf(await freshTest(resolveNames(plan, this.#project)));
    if (known === undefined || known.isUseless || lacksSnapshots() !== undefined) return undefined;
    const idle = async (form: Plan): Promise<Boot | undefined> => {
      const test = await freshTest(resolveNames(scripted(form, []), this.#project));
      const boot = this.#bootOf(test);
      const sink = { record() {}, messages: false, signal };
      if (boot) await this.#boot(boot, test, sink, (own) => fromStart(test, own));
      return boot;
    };
    return this.#aside(async () => {
      // The first boot may have been slow only for its compiling.
      if (hasRunOnce && (await idle(plan))?.isUseless) return undefined;
      const seeded = { ...plan, bootSeed: plan.bootSeed ?? plan.seed };
      const shared = known.lockstep.length > 0 ? supervising(seeded, known.lockstep) : seeded;
      try {
        const boot = await idle(shared);
        if (boot?.reference && !boot.snapshot && !boot.isUseless && hasRoomFor(boot))
          await this.#take(boot, signal);
        return boot?.snapshot && shared;
      } catch (error) {
        log(`none was taken: ${Object(error).message}`);
        return undefined;
      }
    });
  }

  close(): void {
    for (const boot of this.#boots.values()) drop(boot);
  }

  #doubt(why: string): void {
    log(`none is used any more: ${why}`);
    this.isDoubted = true;
    this.close();
  }

  #bootOf(test: Test<unknown>): Boot | undefined {
    const { plan } = test;
    const isAllowed = plan.setupSnapshot !== false && sourcesOf(this.#project) !== undefined;
    const kind = isAllowed ? bootKindOf(test, this.#project) : undefined;
    if (kind === undefined) return undefined;
    const boots = this.#boots;
    const counts = { boots: 0, penalty: 0, branches: 0, lastUse: 0, spent: { whole: 0, boot: 0 } };
    const boot = boots.get(kind.key) ?? { ...kind, ...counts, trunk: plan, isUseless: false };
    boot.lastUse = ++this.#runs;
    boots.delete(kind.key);
    boots.set(kind.key, boot);
    const [oldest] = boots.values();
    if (oldest && boots.size > MOST.boots) boots.delete(drop(oldest).key);
    this.#bootOfPlan.set(plan, boot);
    return boot;
  }

  #isDue(boot: Boot): boolean {
    if (boot.isUseless || boot.snapshot !== undefined || boot.reference === undefined) return false;
    const others = this.#held().filter(({ lastUse }) => this.#runs - lastUse < IDLE_RUNS).length;
    const { lockstep, spent } = boot;
    if (!isForced(boot) && lockstep.length > 0 && spent.boot < LOCKSTEP_SHARE * spent.whole) return false;
    const before = isForced(boot) ? 1 : BOOTS_BEFORE[others === 0 ? "first" : "further"];
    if (boot.boots < before + boot.penalty || others >= MOST.snapshots) return false;
    const obstacle = hasRoomFor(boot) ? lacksSnapshots() : "less than 1 GB of memory is free";
    if (obstacle !== undefined) log(`none is tried: ${obstacle}`);
    boot.isUseless = obstacle !== undefined;
    return !boot.isUseless;
  }

  #held(): Boot[] {
    return [...this.#boots.values()].filter(({ snapshot }) => snapshot !== undefined);
  }

  async #boot(boot: Boot, test: Test<unknown>, sink: Sink, booting: Running): Promise<Run> {
    const { run, ...cost } = await measured(booting, sink);
    log(`a boot costs ${cost.boot.toFixed(2)} of its run's ${cost.whole.toFixed(2)} CPU-seconds`);
    this.#quickestBoot = Math.min(this.#quickestBoot ?? Infinity, cost.boot);
    boot.spent.whole += cost.whole;
    boot.spent.boot += cost.boot;
    const least = this.room >= MANY.runs ? MANY.boot : PAYS.boot;
    const isCostly = isForced(boot) || cost.boot >= Math.max(least, PAYS.share * cost.whole);
    // The first run of a thread is slow for its compiling, so one quick boot outweighs it.
    boot.isUseless ||= !isForced(boot) && cost.boot < (this.room > 0 ? MANY.boot : PAYS.boot);
    if (!isForced(boot) && cost.boot < least) boot.boots = 0;
    if (!isCostly || run.result.phases.load === undefined) return run;
    boot.boots++;
    boot.reference = referenceOf(test, { run, ...cost });
    return run;
  }

  /** Repeats the reference as a branch, twice: the second one shows what the first has left. `rival` is the cost to beat. */
  async #take(boot: Boot, signal: AbortSignal | undefined, rival?: Reference): Promise<void> {
    const reference = boot.reference as Reference;
    for (const idle of this.#held()) if (this.#runs - idle.lastUse >= IDLE_RUNS) drop(idle);
    const snapshot = new Snapshot({ sources: sourcesOf(this.#project) as Sources, plan: boot.trunk });
    const repeat = async (): Promise<number> => {
      const { run, whole } = await measured(
        (sink) => snapshot.run(reference.branch, sink),
        repeating(reference, signal),
      );
      if (digestOf(run) !== reference.digest)
        this.#doubt("a first branch differs from its run from the start");
      return whole;
    };
    const cost = await repeat()
      .then(repeat)
      .catch((error: unknown) => {
        if (!(error instanceof Lost)) throw error;
        if (error.wasRunning) this.#doubt(`a branch broke down: ${error.message}`);
        else log(`none was taken: ${error.message}`);
        return undefined;
      });
    const { whole } = rival ?? reference;
    const pays = cost !== undefined && (isForced(boot) || cost <= PAYS.branch * whole);
    if (cost !== undefined && !this.isDoubted)
      log(
        `one was ${pays ? "taken" : "dropped"}: a branch costs ${cost.toFixed(2)} CPU-seconds, against ${whole.toFixed(2)}`,
      );
    Object.assign(boot, {
      snapshot,
      boots: 0,
      branches: 0,
      afterRestart: undefined,
      isUseless: !pays || this.isDoubted,
    });
    if (boot.isUseless) drop(boot);
  }

  /** Undefined if there is no snapshot, and Lost if the branch has broken down. */
  async #branch(boot: Boot, test: Test<unknown>, sink: Sink): Promise<Measured | Lost | undefined> {
    const { snapshot } = boot;
    if (snapshot === undefined) return undefined;
    try {
      const branch = await measured((own) => snapshot.run(test, own), sink);
      boot.branches++;
      this.branches++;
      return branch;
    } catch (error) {
      drop(boot);
      if (!(error instanceof Lost)) throw error;
      log(`one was lost after ${boot.branches} branches: ${error.message}`);
      // One that does not last has not paid for itself.
      if (boot.branches < IDLE_RUNS) boot.penalty = 2 * boot.penalty + BOOTS_BEFORE.further;
      boot.isUseless = boot.penalty > IDLE_RUNS;
      return error.wasRunning ? error : undefined;
    }
  }

  /** Returns the plan's new `linuxPrograms`, if a branch with them costs less than a run in lock-step. */
  async #leaveLockstep({ reference, lockstep }: Boot, signal?: AbortSignal): Promise<string[] | undefined> {
    const { branch, validity, answers } = reference as Reference;
    const plan = supervising(branch.plan, lockstep);
    try {
      const test = await freshTest(resolveNames(plan, this.#project));
      const boot = this.#bootOf(test);
      if (boot === undefined || boot.lockstep.length > 0) return undefined;
      if (boot.snapshot === undefined) {
        const full = await measured((sink) => fromStart(test, sink), repeating({ answers }, signal));
        if (full.run.result.validity !== validity) return undefined;
        boot.reference = referenceOf(test, full);
        await this.#take(boot, signal, reference);
      }
      return boot.snapshot && plan.linuxPrograms;
    } catch (error) {
      signal?.throwIfAborted();
      log(`its servers cannot be Linux programs: ${Object(error).message}`);
      return undefined;
    }
  }
}

/** Explains the choices, since they change no result and so appear in no report. */
export function log(line: string): void {
  const file = process.env.FAULTLINE_SNAPSHOTS;
  if (file) appendFileSync(file, `${line}\n`);
}

function supervising(plan: Plan, services: readonly string[]): Plan {
  return { ...plan, linuxPrograms: [...(plan.linuxPrograms ?? []), ...services] };
}

function hasRestart({ trace }: Run): boolean {
  return trace.some(({ kind }) => kind === "process-ended" || kind === "power-lost");
}

function hasRoomFor(boot: Boot): boolean {
  return isForced(boot) || (process.availableMemory?.() ?? freemem()) >= FREE_BYTES;
}

function isForced({ trunk }: Boot): boolean {
  return trunk.setupSnapshot === true;
}

function drop(boot: Boot): Boot {
  boot.snapshot?.close();
  boot.snapshot = undefined;
  return boot;
}
