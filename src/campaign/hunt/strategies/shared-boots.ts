/**
 * Decides which trials of a hunt share a boot, so that they can be branches of one snapshot. Such a trial has the settings
 * of an earlier one, and its seed as `bootSeed`. It draws its own load and faults.
 */
import { PAYS } from "../../../run/branching/snapshots.ts";
import { resolve } from "../../../run/resolve.ts";
import { totalOf } from "../cost.ts";
import type { Draft } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { type Space, whyRefused } from "../space.ts";
import type { HuntTask, Observation } from "../trial.ts";
import type { Strategy, Trial, Turn } from "./strategy.ts";

/** Sharing begins after so many trials, if the hunt has room for so many more boots. */
const BEGINS = { after: 3, room: 15 };
/** How many trials of each thread share one boot. */
const TRIALS_PER_BOOT = 100;
/** Each takes a snapshot in each thread. */
const MOST_WORKLOADS = 2;
/** The choices that do not change the boot. */
const OF_LOAD = ["rate", "duration", "fault-interval", "wait"];

/** The trials of one workload. */
interface Group {
  trials: number;
  /** The CPU-seconds of its quickest boot, and those that are due to trials with their own, which draw new settings. */
  boot: number;
  credit: number;
  /** The latest trial that is fit to be shared, the one that is, and by how many so far. */
  latest?: Draft;
  shared?: Draft;
  sharers: number;
}

export const sharedBoots = ({ boots, sizer }: Hunter): Strategy => ({
  propose: ({ workload, left }) => ({ shared: boots.next(workload.name, sizer?.isCostly === true, left) }),
  absorb: ({ task, seen, isOrdinary }, work) => seen && isOrdinary && boots.absorb(task, seen, work),
});

/** Once a branch has differed from its run from the start, all branches run again from the start. */
export const doubts = ({ boots }: Hunter): Strategy => ({ propose: () => ({ trial: boots.nextDoubted() }) });

export class SharedBoots {
  readonly #space: Space;
  readonly #groups = new Map<string, Group>();
  /** By seed, the trials that were branches and have not run from the start. */
  readonly #branches = new Map<number, HuntTask>();
  #linuxPrograms: readonly string[] | undefined;
  #isOff: boolean;
  #isDoubted = false;

  constructor(space: Space) {
    this.#space = space;
    this.#isOff = !space.deterministic || space.fixed.setupSnapshot === false;
  }

  nextDoubted(): HuntTask | undefined {
    const [task] = this.#isDoubted ? this.#branches.values() : [];
    if (task !== undefined) this.#branches.delete(task.draft.seed);
    return task && { ...task, mayBranch: undefined };
  }

  next(workload: string, isCostly: boolean, left: Turn["left"]): Turn["shared"] {
    const group = this.#groupOf(workload);
    const { trials, boot, credit, latest, shared, sharers } = group;
    if (this.#isOff || credit > 0) return undefined;
    const room = Math.min(left.trials, left.seconds / boot);
    // Without a budget, nothing may depend on a measurement.
    const mayPay =
      isCostly &&
      Number.isFinite(left.seconds) &&
      trials >= BEGINS.after &&
      boot >= PAYS.boot &&
      room >= BEGINS.room;
    const others = [...this.#groups.values()].filter((each) => each !== group && each.shared).length;
    const isDue =
      shared === undefined ? others < MOST_WORKLOADS : sharers >= TRIALS_PER_BOOT * (left.running + 1);
    const draft = isDue && (mayPay || this.#space.fixed.setupSnapshot) ? latest : shared;
    if (draft === undefined) return undefined;
    Object.assign(group, { shared: draft, sharers: draft === shared ? sharers + 1 : 1 });
    const choices = Object.entries(draft.choices).filter(([label]) => !OF_LOAD.includes(label));
    const linuxPrograms = this.#linuxPrograms;
    return {
      boot: { seed: draft.seed, ...(linuxPrograms && { linuxPrograms }) },
      choices: Object.fromEntries(choices),
    };
  }

  absorb(task: HuntTask, result: Observation, work: number): void {
    const { draft, plan, mayBranch } = task;
    const group = this.#groupOf(draft.workload);
    if (result.cost === undefined) return;
    const { cost, branching, linuxPrograms } = result;
    if (branching === "used") this.#branches.set(draft.seed, task);
    else this.#branches.delete(draft.seed);
    this.#isDoubted ||= branching === "differs";
    this.#isOff ||= this.#isDoubted || branching === "useless";
    this.#linuxPrograms ??= linuxPrograms;
    if (group.shared) group.credit += (Number(mayBranch === true) - work) * totalOf(cost);
    if (draft.boot !== undefined) return;
    group.trials++;
    group.boot = Math.min(group.boot, cost.boot);
    // With packet loss, no error before the first fault counts.
    const isLossy = Boolean(plan.network?.loss) && this.#space.fixed.network?.loss === undefined;
    if (result.validity === "valid" && !isLossy) group.latest = draft;
  }

  /** The CPU-seconds of a full boot. */
  bootOf(workload: string): number {
    return this.#groupOf(workload).boot;
  }

  #groupOf(workload: string): Group {
    const group = this.#groups.get(workload) ?? { trials: 0, boot: Infinity, credit: 0, sharers: 0 };
    this.#groups.set(workload, group);
    return group;
  }
}

/** The trial with a boot, which may also come from an earlier hunt. */
export function withBoot(space: Space, trial: Trial, boot: Draft["boot"]): Trial {
  if (boot === undefined || !space.deterministic) return trial;
  const plan = { ...trial.plan, bootSeed: boot.seed };
  const draft = { ...trial.draft, boot };
  if (boot.linuxPrograms === undefined || plan.linuxPrograms !== undefined) return { ...trial, plan, draft };
  const needed = resolve(plan, space.registry).linuxPrograms ?? [];
  const changed = { ...plan, linuxPrograms: [...new Set([...needed, ...boot.linuxPrograms])].sort() };
  return { ...trial, plan: whyRefused(space, changed) === undefined ? changed : plan, draft };
}
