/** What a process of a hunt does. Processes and not threads, because CPU time is counted by process. */

import { cpuUsage } from "node:process";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { type Run, run } from "../../core/runner/run.ts";
import { shrink } from "../../core/shrink/shrink.ts";
import { blindSearch } from "../campaign/zoo/blind.ts";
import { aimedSearch, type Hunt, hunt, type Quarry } from "../campaign/zoo/hunt.ts";
import type { Bones } from "../campaign/zoo/matrix.ts";
import { systemOf, workloadOf } from "../registry.ts";
import { assemble } from "../run/assemble.ts";

export interface HuntTask {
  readonly quarry: Quarry;
  /** Knowing only its name. */
  readonly blind: boolean;
  readonly first: number;
  /** CPU-seconds. */
  readonly limit: number;
  readonly patience: number;
  /** CPU-seconds for shrinking what was found; 0 for none. */
  readonly shrinkBudget: number;
}

export interface HuntResult extends Hunt {
  readonly shrunk: Bones | undefined;
  /** Plans of a blind hunt that fail without the bug too. */
  readonly falseAlarms: readonly PlanInput[];
}

// A hunt would go on for a minute or two after its parent was killed.
process.once("disconnect", () => process.exit());

const play = (plan: Plan): Promise<Run> => run(assemble(plan), { record: () => {}, messages: false });

function cpu(): number {
  const { user, system } = cpuUsage();
  return (user + system) / 1e6;
}

export default async function huntBug({
  quarry,
  blind,
  first,
  limit,
  patience,
  shrinkBudget,
}: HuntTask): Promise<HuntResult> {
  const falseAlarms: PlanInput[] = [];
  const search = blind
    ? blindSearch(quarry.name, first, play, (plan) => falseAlarms.push(plan))
    : aimedSearch(quarry, first, play);
  const hunted = { ...(await hunt(search, { limit, patience, cpu })), falseAlarms };
  const sighting = hunted.seen ?? hunted.found;
  if (sighting === undefined || shrinkBudget === 0) return { ...hunted, shrunk: undefined };
  const start = cpu();
  const { plan, size } = await shrink(sighting.plan, {
    run: play,
    system: systemOf(sighting.plan),
    workload: workloadOf(sighting.plan),
    spent: () => (cpu() - start) / shrinkBudget,
  });
  return { ...hunted, shrunk: { nodes: plan.nodes, ...size, cpuSeconds: cpu() - start } };
}
