/**
 * Chooses the plans that confirm a shrunk run on real nodes. The smallest script often wins a race only with its own seed, and
 * real timing is yet another seed. The script's faults under random load give that race many chances. Real runs are scarce, so
 * the simulator first measures which plans fail with other seeds.
 */

import type { Plan } from "../../../core/plan.ts";
import type { Step } from "../../../core/script/steps.ts";
import { playing } from "../../search/shrink/small-scripts.ts";

const REAL_RUNS = 4;
/** How many seeds measure a plan. */
const SEEDS = 4;
/** The faults are repeated for as long as the script stays this short. */
const MOST_STEPS = 20;
/** Seconds of load in place of a script's calls, which is enough for a failover, and between its rounds. */
const WAITS = { calls: 3, healed: 1 };

/**
 * A simulated plan for each real run, the smallest first. `whole` was shrunk to `short`, whose script has these `steps`.
 */
export async function confirmationsOf(
  whole: Plan,
  short: Plan,
  steps: readonly Step[] | undefined,
  fails: (plan: Plan) => Promise<boolean>,
): Promise<Plan[]> {
  const failuresOf = async (plan: Plan, enough: number): Promise<number> => {
    let failed = 0;
    for (let i = 1; i <= SEEDS && failed < enough; i++)
      if (await fails({ ...plan, seed: plan.seed + i })) failed++;
    return failed;
  };
  const asItIs = await failuresOf(short, REAL_RUNS / 2);
  const loaded = steps ? underLoad(whole, short, steps) : [];
  // Real nodes may not bear the heavier load, so the plans take turns. The first that fails in the simulator begins.
  let first = 0;
  while (first < loaded.length && (await failuresOf(loaded[first] as Plan, 1)) === 0) first++;
  const others = loaded.slice(first);
  return Array.from({ length: REAL_RUNS }, (_, i) =>
    i < asItIs ? short : (others[(i - asItIs) % others.length] ?? short),
  );
}

/** The shrunk settings, such as a single key, may make the failure likelier, or may have suited only one seed. */
export function underLoad(whole: Plan, short: Plan, steps: readonly Step[]): Plan[] {
  const round: Step[] = [{ wait: WAITS.healed }];
  for (const step of [...steps.filter(({ load }) => load === undefined), { wait: WAITS.calls }]) {
    const before = round.at(-1)?.wait;
    if (step.f === undefined && step.wait === undefined) round.push(step);
    else if (before === undefined) round.push({ wait: step.wait ?? WAITS.calls });
    else round[round.length - 1] = { wait: Math.max(before, step.wait ?? WAITS.calls) };
  }
  const hasFaults = round.some(({ fault }) => fault !== undefined);
  if (hasFaults) round.push({ heal: "all" });
  const length = hasFaults ? Math.max(1, Math.floor((MOST_STEPS - 2) / round.length)) : 1;
  const script: Step[] = [
    { load: true },
    ...Array.from({ length }, () => round).flat(),
    ...(hasFaults ? [{ wait: WAITS.healed }] : []),
  ];
  const { rate, concurrency } = whole;
  return [{ ...short, rate: 2 * rate, concurrency: 2 * concurrency }, whole].map((settings) =>
    playing(settings, script),
  );
}
