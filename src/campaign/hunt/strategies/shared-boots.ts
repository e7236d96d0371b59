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
import type { Strategy, Trial } from "./strategy.ts";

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

export function sharedBoots({ space, sizer }: Hunter): Strategy {
  const groups = new Map<string, Group>();
  let linuxPrograms: readonly string[] | undefined;
  let isOff = !space.deterministic || space.fixed.setupSnapshot === false;
  return {
    applies: () => !isOff,
    propose({ workload, left }) {
      const group = groups.get(workload.name);
      if (group === undefined || group.credit > 0) return undefined;
      const { trials, boot, latest, shared, sharers } = group;
      // Without a budget, nothing may depend on a measurement.
      const room = Number.isFinite(left.seconds) ? Math.min(left.trials, left.seconds / boot) : 0;
      const mayPay = sizer?.isCostly && trials >= BEGINS.after && boot >= PAYS.boot && room >= BEGINS.room;
      const others = [...groups.values()].filter((each) => each !== group && each.shared).length;
      const isDue = shared ? sharers >= TRIALS_PER_BOOT * (left.running + 1) : others < MOST_WORKLOADS;
      const draft = isDue && (mayPay || space.fixed.setupSnapshot) ? latest : shared;
      if (draft === undefined) return undefined;
      Object.assign(group, { shared: draft, sharers: draft === shared ? sharers + 1 : 1 });
      const kept = Object.entries(draft.choices).filter(([label]) => !OF_LOAD.includes(label));
      const booted = { seed: draft.seed, ...(linuxPrograms && { linuxPrograms }) };
      return { shared: { boot: booted, choices: Object.fromEntries(kept) } };
    },
    absorb({ task: { draft, plan, mayBranch }, seen, isOrdinary }, work) {
      if (seen?.cost === undefined || !isOrdinary) return;
      const group = groups.get(draft.workload) ?? { trials: 0, boot: Infinity, credit: 0, sharers: 0 };
      groups.set(draft.workload, group);
      isOff ||= seen.branching === "differs" || seen.branching === "useless";
      linuxPrograms ??= seen.linuxPrograms;
      if (group.shared) group.credit += (Number(mayBranch === true) - work) * totalOf(seen.cost);
      if (draft.boot !== undefined) return;
      group.trials++;
      group.boot = Math.min(group.boot, seen.cost.boot);
      // With packet loss, no error before the first fault counts.
      const isLossy = Boolean(plan.network?.loss) && space.fixed.network?.loss === undefined;
      if (seen.validity === "valid" && !isLossy) group.latest = draft;
    },
  };
}

/** Once a branch has differed from its run from the start, all branches run again from the start. */
export function doubts(): Strategy {
  const branches = new Map<number, Trial>();
  let isDoubted = false;
  return {
    applies: () => isDoubted,
    propose() {
      const [trial] = branches.values();
      if (trial !== undefined) branches.delete(trial.draft.seed);
      return { trial };
    },
    absorb({ task, seen }) {
      isDoubted ||= seen?.branching === "differs";
      if (seen?.branching === "used") branches.set(task.draft.seed, { ...task, mayBranch: undefined });
      else if (seen) branches.delete(task.draft.seed);
    },
  };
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
