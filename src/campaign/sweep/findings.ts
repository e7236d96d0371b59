/** Failing seeds by what failed: a thousand seeds that trip over one bug are one finding. */

import type { Failure } from "../../../core/shrink/failure.ts";
import type { SeedResult } from "./trial.ts";

export interface SweepFinding {
  readonly failure: Failure;
  /** Seeds whose failure it is, in ascending order. */
  readonly seeds: readonly number[];
}

/** The findings of a sweep, the most frequent first. Each failing seed counts for one, its first. */
export function findings(results: readonly Pick<SeedResult, "seed" | "failure">[]): readonly SweepFinding[] {
  const bySignature = new Map<string, { failure: Failure; seeds: number[] }>();
  for (const { seed, failure } of results) {
    if (failure === undefined) continue;
    const signature = `${failure.checker}: ${failure.anomaly}`;
    const known = bySignature.get(signature);
    if (known === undefined) bySignature.set(signature, { failure, seeds: [seed] });
    else known.seeds.push(seed);
  }
  for (const { seeds } of bySignature.values()) seeds.sort((a, b) => a - b);
  return [...bySignature.values()].sort(
    (a, b) => b.seeds.length - a.seeds.length || (a.seeds[0] as number) - (b.seeds[0] as number),
  );
}
