/** A timed hunt for a planted bug: it runs until a run fails, and then until clients see the bug. */

import { z } from "zod";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { isSeen } from "../../../core/result/failure.ts";
import { unchecked } from "../../../core/result/schemas.ts";
import { CRASH, type RunResult } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { builtins } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { withOverrides } from "../../settings/spellings.ts";
import { checkersSaying } from "../trial.ts";
import type { BugTarget } from "./targets.ts";

/** Makes the next run. `seed` is what repeats the search up to it; a run that says nothing of the bug has no result. */
export type Search = () => Promise<{
  readonly plan: Plan;
  readonly seed: number;
  readonly result: RunResult | undefined;
}>;

export interface HuntOptions {
  /** The CPU-seconds after which the hunt gives up. */
  readonly limit: number;
  /** The CPU-seconds, counted from the start, for which it continues after a failure until clients see the bug. */
  readonly patience: number;
  /** CPU-seconds used so far by this process. */
  readonly cpu: () => number;
}

/** What it took to see a bug. */
export const Sighting = z
  .object({
    seeds: z.number(),
    cpuSeconds: z.number(),
    checkers: z.array(z.string()).readonly(),
    plan: unchecked<Plan>(),
    seed: z.number(),
  })
  .readonly();
export type Sighting = z.infer<typeof Sighting>;

export const Hunt = z
  .object({
    seeds: z.number(),
    /** The runs that were valid; an unknown one clears no checker of false alarms. */
    valid: z.number().default(0),
    cpuSeconds: z.number(),
    /** The first failing run; undefined if there was none within the limit. */
    found: Sighting.optional(),
    /** The first run in which a checker failed that sees only what clients saw; undefined if there was none in time. */
    seen: Sighting.optional(),
  })
  .readonly();
export type Hunt = z.infer<typeof Hunt>;

/** The plan whose seeds hunt for a bug. */
export function huntingPlan({ system, name, workload, plan, overrides }: BugTarget): PlanInput {
  const aimed = {
    ...plan,
    ...(system && { system }),
    ...(workload && { workload }),
    bug: name,
    swarm: plan?.swarm ?? true,
  };
  return withOverrides(aimed, overrides);
}

/** What every trial of a blind hunt for a bug has. */
export function blindPlan({ system, name: bug, overrides }: BugTarget): PlanInput {
  return withOverrides({ ...(system && { system }), ...(bug && { bug }) }, overrides);
}

/** Seed after seed from `first` on, with the workload and faults of the bug's table. */
export function aimedSearch(
  target: BugTarget,
  first: number,
  run: (plan: Plan) => Promise<Run>,
  registry = builtins,
): Search {
  let next = first;
  return async () => {
    const plan = resolve({ ...huntingPlan(target), seed: next++ }, registry);
    return { plan, seed: plan.seed, result: (await run(plan)).result };
  };
}

/** At least one run is made, whatever the limit. */
export async function hunt(search: Search, { limit, patience, cpu }: HuntOptions): Promise<Hunt> {
  const start = cpu();
  let found: Sighting | undefined;
  let valid = 0;
  for (let seeds = 1; ; seeds++) {
    const { plan, seed, result } = await search();
    if (result?.validity === "valid") valid++;
    const checkers = result === undefined ? [] : failed(result);
    const cpuSeconds = cpu() - start;
    const sighting: Sighting | undefined =
      checkers.length > 0 && cpuSeconds <= limit ? { seeds, cpuSeconds, checkers, plan, seed } : undefined;
    found ??= sighting;
    const seen = sighting !== undefined && checkers.some((checker) => isSeen(checker));
    if (seen || cpuSeconds > (found === undefined ? limit : patience))
      return { seeds, valid, cpuSeconds, found, seen: seen ? sighting : undefined };
  }
}

function failed(result: RunResult): readonly string[] {
  if (result.validity !== "invalid") return [];
  const checkers = checkersSaying("invalid", result);
  return checkers.length > 0 ? checkers : [CRASH];
}
