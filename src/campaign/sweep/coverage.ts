/** What a sweep as a whole has shown: coverage points that no seed reached. */
import { type Site, sitesOf } from "../../../systems/raftkv/coverage-points.ts";
import type { SeedResult } from "./trial.ts";

type Reaching = Pick<SeedResult, "reached">;

/** The coverage points of a workload that no seed reached. */
export function unreachedSites(workload: string, results: readonly Reaching[]): readonly Site[] {
  return sitesOf(workload).filter((site) => results.every(({ reached }) => (reached[site.name] ?? 0) === 0));
}
