/** What a system says about the search for its failures, and about making them small. All of it is optional. */
import type { Plan, PlanInput } from "../plan.ts";
import type { SystemBase } from "../system.ts";

export interface SearchableSystem<Options = unknown> extends SystemBase<Options> {
  readonly swarm?: SwarmHints<Options>;
  readonly shrinking?: ShrinkingHints<Options>;
}

export interface SwarmHints<Options = unknown> {
  /**
   * The faults that the system survives. A swarm draws from them unless the plan names faults, and the shrinker may put
   * them in place of the plan's.
   */
  readonly faults?: readonly string[];
  /** In place of `faults`: it survives every registered fault that is not destructive, except these. */
  readonly allFaultsExcept?: readonly string[];
  /** The workloads that a hunt draws; by default all that the system has a client for. */
  readonly workloads?: readonly string[];
  /** Sizes of the cluster that a hunt draws, in place of `defaults.nodes`. */
  readonly nodes?: readonly number[];
  /** The same for a system of services: by service, its numbers of replicas. */
  readonly replicas?: { readonly [service: string]: readonly number[] };
  /** Coverage points that a hunt lists if it never reached them; by default `simulation.events`. */
  readonly points?: readonly { readonly name: string; readonly workloads?: readonly string[] }[];
  /** Faults that can take effect only under some workloads, with those. */
  readonly onlyFor?: { readonly [fault: string]: readonly string[] };
  /** Faults that the system does not survive under some workloads, with those. */
  readonly notFor?: { readonly [fault: string]: readonly string[] };
  /** Values to draw from, by option. The system has to be correct with each of them. */
  readonly options?: { readonly [Name in keyof Options]?: readonly Options[Name][] };
  /** Draws options that depend on each other, or on the rest of the plan. */
  draw?(swarm: SwarmDraw<Options>): Partial<Options>;
}

export interface SwarmDraw<Options = unknown> {
  /** One of `values`, by the seed and the label alone. */
  pick<Value>(label: string, values: readonly Value[]): Value;
  /** The options that the plan sets: they stay, whatever is drawn. */
  readonly given: Partial<Options>;
  /** The faults of this run. */
  readonly faults: readonly string[];
  /** The network as drawn; what `input` sets of it overrides that. The latency includes the farthest two regions. */
  readonly network: Pick<Plan["network"], "latencyMs" | "loss" | "duplicate">;
  readonly input: PlanInput;
}

/**
 * The shrinker never changes an option while it searches, unless it is one of the `tunables`. Any other goes back to its
 * default only at the very end, if the finished script fails in the same way with both values.
 */
export interface ShrinkingHints<Options = unknown> {
  /** Options that change none of the system's guarantees. By default, those of `swarm.options`. */
  readonly tunables?: readonly string[];
  /** Tunables that choose another protocol: the search in calm clusters keeps them. */
  readonly variants?: readonly string[];
  /** Options that the times of a script depend on: that it passes with other values says nothing of its failure. */
  readonly timing?: readonly string[];
  /** Limits at the values with which fewest operations reach them: a snapshot every five entries, say. */
  readonly least?: Partial<Options>;
  /** Further values with which short runs reach what takes long otherwise. */
  readonly eager?: Partial<Options>;
  /** Single faults that show most, with the seconds from one to the next. By default, each of the plan's. */
  faults?(plan: Plan): { readonly [fault: string]: number };
  /** Events that a fault of a shrunk script may wait for, instead of a time. */
  readonly moments?: readonly string[];
}

/** Whether the hints let the fault be drawn for the workload. */
export function suits(hints: SwarmHints | undefined, fault: string, workload: string): boolean {
  return hints?.onlyFor?.[fault]?.includes(workload) !== false && !hints?.notFor?.[fault]?.includes(workload);
}

/** A group of settings of a plan: its network, say, or the options of its system. */
export type Settings = { readonly [name: string]: unknown };

export function settingsOf(plan: PlanInput, group: string): Settings {
  return ((plan as { readonly [field: string]: unknown })[group] ?? {}) as Settings;
}
