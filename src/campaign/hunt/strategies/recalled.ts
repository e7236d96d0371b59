/** Repeats the drafts that failed in earlier hunts. */
import { resolve } from "../../../run/resolve.ts";
import { type Space, whyRefused } from "../../space/space.ts";
import { aimedTrial } from "../aiming/plans.ts";
import type { Draft } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { restarted } from "../trial.ts";
import { mayAim } from "./aiming.ts";
import { drawOutlasting } from "./outlasting.ts";
import { drawTrial } from "./random.ts";
import type { Strategy, Trial, Turn } from "./strategy.ts";

export const failures = (hunter: Hunter): Strategy => ({ propose: (turn) => repeat(hunter, turn) });

/** Takes the first draft that can still be run. */
function repeat(hunter: Hunter, turn: Turn): Trial | undefined {
  const { space } = hunter;
  const draft = hunter.recalled.shift();
  if (draft === undefined) return undefined;
  if (draft.aim && mayAim(space)) return aimedTrial(space, draft, turn) ?? repeat(hunter, turn);
  const { outlasts: wait, faults, target, isRestored, branches, boot } = draft;
  if (wait !== undefined) {
    const outlasting = drawOutlasting(hunter, turn, () => ({ wait, fault: faults[0], target }), draft);
    return outlasting ?? repeat(hunter, turn);
  }
  const workload = space.workloads.find(({ name }) => name === draft.workload) ?? turn.workload;
  const drawn = drawTrial(hunter, { ...turn, workload, parent: { draft, change: 0 } });
  const trial = withBoot(space, isRestored && mayRestart(space) ? restarted(drawn) : drawn, boot);
  if (branches === undefined || !space.deterministic) return trial;
  return { ...trial, plan: { ...trial.plan, branches: [...branches] }, draft: { ...trial.draft, branches } };
}

function withBoot(space: Space, trial: Trial, boot: Draft["boot"]): Trial {
  if (boot === undefined || !space.deterministic) return trial;
  const plan = { ...trial.plan, bootSeed: boot.seed };
  const draft = { ...trial.draft, boot };
  if (boot.linuxPrograms === undefined || plan.linuxPrograms !== undefined) return { ...trial, plan, draft };
  const needed = resolve(plan, space.registry).linuxPrograms ?? [];
  const changed = { ...plan, linuxPrograms: [...new Set([...needed, ...boot.linuxPrograms])].sort() };
  return { ...trial, plan: whyRefused(space, changed) === undefined ? changed : plan, draft };
}

/** A failure that needs a restart of all nodes counts only where the hunt may restart them anyway. */
function mayRestart({ fixed, faults, system }: Space): boolean {
  const restarts = (name: string) =>
    ["stop", "kill", "power"].includes(name) && !system.swarm?.onlyFor?.[name];
  return fixed.target === undefined && faults.some(({ name }) => restarts(name));
}
