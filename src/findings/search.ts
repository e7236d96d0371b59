/** The request for a search that tests a fix, and its result. The search itself is in src/campaign/recheck. */

import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Spent } from "../run/cpu-budget.ts";
import type { Sighting } from "./sightings.ts";

export interface SearchRequest {
  /** What all plans have in common. Its `faults` are those that the user has named, if any. */
  readonly input: PlanInput;
  /** The plan that showed the bug. */
  readonly plan: Plan;
  /** That plan before it was shrunk. It may meet the bug in several ways, of which a partial fix removes only one. */
  readonly original?: Plan | undefined;
  readonly seed: number;
  /** In seconds. Running trials are given up after it. */
  readonly budget?: number | undefined;
  /** Set if the cases near the bug stand in for its script. With "only", they have just the faults of `input`. */
  readonly cases?: "first" | "only" | undefined;
  /** Gets the number of runs that have begun. */
  isOver(effort: Spent & { readonly runs: number }): boolean;
  /** Gets the sightings of each run, and resolves to the one that ends the search. Two calls never overlap. */
  firstWanted(sightings: readonly Sighting[]): Promise<Sighting | undefined>;
}

export interface Searched extends Spent {
  /** The finished runs, by their kind and by their verdict. The others had no verdict. Varied scripts count as cases. */
  readonly cases: number;
  readonly trials: number;
  readonly valid: number;
  readonly invalid: number;
  /** The valid runs that have tested something. Only they count towards a pass. */
  readonly passed: { readonly cases: number; readonly trials: number };
  /** The faults that took effect in those runs, and how often each did. */
  readonly faults: readonly string[];
  readonly injections: { readonly [fault: string]: number };
  /** The faults of the bug itself that the search could inject. */
  readonly ownFaults: readonly string[];
  /** Of those, of `swarm.faults` and of the faults that the user has named: the faults that never took effect. */
  readonly untriedFaults: readonly string[];
  /** The functions of the bug's script that several runs have called, and that never succeeded. */
  readonly unserved?: readonly string[];
  /** True if only the named faults were drawn, because the system does not declare which faults it survives. */
  readonly hasNamedFaults: boolean;
  /** Why the last run that did not count tested nothing. */
  readonly lastProblem?: string | undefined;
  /** Why the listed cases alone do not rule a bug out, if so. */
  readonly doubt?: string | undefined;
  readonly failing?: Sighting | undefined;
}
