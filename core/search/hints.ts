/** A system's hints for the search for its failures, and for shrinking them. All of them are optional. */
import type { Plan, PlanInput } from "../plan.ts";
import type { SystemBase } from "../system.ts";

export interface SearchableSystem<Options = unknown> extends SystemBase<Options> {
  readonly swarm?: SwarmHints<Options>;
  readonly shrinking?: ShrinkingHints<Options>;
}

/** What sweeps and hunts may vary in a system's runs. */
export interface SwarmHints<Options = unknown> {
  /**
   * The faults that the system survives. Runs draw from them unless the plan names faults, and the shrinker may try
   * them instead of the plan's.
   */
  readonly faults?: readonly string[];
  /** An alternative to `faults`: the system survives every registered fault that is not destructive, except these. */
  readonly allFaultsExcept?: readonly string[];
  /** The workloads that a hunt draws; by default all that the system has a client for. */
  readonly workloads?: readonly string[];
  /** Sizes of the cluster that a hunt draws, in place of `defaults.nodes`. */
  readonly nodes?: readonly number[];
  /** The numbers of replicas that a hunt draws, by service. */
  readonly replicas?: { readonly [service: string]: readonly number[] };
  /** Coverage points that a hunt lists if it never reached them; by default `simulation.events`. */
  readonly points?: readonly { readonly name: string; readonly workloads?: readonly string[] }[];
  /** For each fault, the only workloads under which it can take effect. */
  readonly onlyFor?: { readonly [fault: string]: readonly string[] };
  /** For each fault, the workloads under which the system does not survive it. */
  readonly notFor?: { readonly [fault: string]: readonly string[] };
  /** Values to draw from, by option. The system has to be correct with each of them. */
  readonly options?: { readonly [Name in keyof Options]?: readonly Options[Name][] };
  /** Draws options that depend on each other, or on the rest of the plan. */
  draw?(swarm: SwarmDraw<Options>): Partial<Options>;
}

/** What a system's `swarm.draw` knows of the run whose options it draws. */
export interface SwarmDraw<Options = unknown> {
  /** Picks one of `values`, depending only on the seed and the label. */
  pick<Value>(label: string, values: readonly Value[]): Value;
  /** The options that the plan sets. They override what is drawn. */
  readonly given: Partial<Options>;
  /** The faults of this run. */
  readonly faults: readonly string[];
  /** The drawn network conditions, which `input` may override. The latency includes the two farthest regions. */
  readonly network: Pick<Plan["network"], "latencyMs" | "loss" | "duplicate">;
  readonly input: PlanInput;
}

/**
 * Tells the shrinker which options and faults it may try. While it searches, it changes only the `tunables`. Any other
 * option is reset to its default at the end, if the final script still fails in the same way.
 */
export interface ShrinkingHints<Options = unknown> {
  /** Options that change none of the system's guarantees. By default, those of `swarm.options`. */
  readonly tunables?: readonly string[];
  /** Tunables that select another protocol. The search in fault-free clusters keeps their values. */
  readonly variants?: readonly string[];
  /**
   * Options on which a script's timing depends. If the script passes with other values, that says nothing about its
   * failure.
   */
  readonly timing?: readonly string[];
  /** Values that make limits quickest to reach, such as a snapshot every five entries. */
  readonly least?: Partial<Options>;
  /** Further values that let a short run reach states which usually take long. */
  readonly eager?: Partial<Options>;
  /**
   * Returns the single faults that expose most bugs, each with the seconds between two injections. The default is each
   * of the plan's faults.
   */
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
