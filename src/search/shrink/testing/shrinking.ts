/** The shrinker on the built-in store. */

import type { Plan } from "../../../../core/plan.ts";
import { type Run, run } from "../../../../core/runner/run.ts";
import { raftkv } from "../../../../systems/raftkv/system.ts";
import { assemble } from "../../../run/assemble.ts";
import { type ShrinkOptions, shrink as shrinkAny } from "../shrink.ts";

export const shrink: typeof shrinkAny = (plan, options) => shrinkAny(plan, { system: raftkv, ...options });

export async function play(plan: Plan): Promise<Run> {
  return run(assemble(plan), { record: () => {}, messages: false });
}

/** So many runs: a budget that is the same on every machine. */
export function within(count: number): Pick<ShrinkOptions, "run" | "spent"> {
  let runs = 0;
  const counted = (plan: Plan): Promise<Run> => {
    runs++;
    return play(plan);
  };
  return { run: counted, spent: () => runs / count };
}
