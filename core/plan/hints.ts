/** A system's hints for the search for its failures, and for shrinking them. All of them are optional. */
import type { Plan, PlanInput } from "../plan.ts";
import type { SystemBase } from "../system.ts";

export interface SearchableSystem<Options = unknown> extends SystemBase<Options> {
  /** Says which faults, workloads, cluster sizes and options a search for bugs may choose at random for each run. */
  readonly swarm?: SwarmHints<Options>;
  /** Says which options and faults Faultline may try when it reduces a failing run to a short script. */
  readonly shrinking?: ShrinkingHints<Options>;
}

/** What sweeps and hunts may vary in a system's runs. */
export interface SwarmHints<Options = unknown> {
  /**
   * The faults that the system survives. Runs draw from them unless the plan names faults, and the shrinker may try
   * them instead of the plan's.
   */
  readonly faults?: readonly string[];
  /**
   * Lists the faults to leave out, as an alternative to `faults`. Runs then draw from all other faults that Faultline
   * knows, apart from the destructive faults, which destroy data that a disk had reported as durable.
   */
  readonly allFaultsExcept?: readonly string[];
  /** The workloads that a hunt draws; by default all that the system has a client for. */
  readonly workloads?: readonly string[];
  /** Sizes of the cluster that a hunt draws, in place of `defaults.nodes`. */
  readonly nodes?: readonly number[];
  /** The numbers of replicas that a hunt draws, by service. */
  readonly replicas?: { readonly [service: string]: readonly number[] };
  /**
   * The coverage points that a hunt in the simulator should reach. A coverage point is a named event or place in the
   * system's code. The hunt's summary lists the points that no run reached. A point with `workloads` is expected only
   * if the hunt includes one of those workloads. The default is `simulation.events`.
   */
  readonly points?: readonly { readonly name: string; readonly workloads?: readonly string[] }[];
  /** For each fault, the only workloads under which it can take effect. */
  readonly onlyFor?: { readonly [fault: string]: readonly string[] };
  /** For each fault, the workloads under which the system does not survive it. */
  readonly notFor?: { readonly [fault: string]: readonly string[] };
  /** Values to draw from, by option. The system has to be correct with each of them. */
  readonly options?: { readonly [Name in keyof Options]?: readonly Options[Name][] };
  /** Draws options that depend on each other, or on the rest of the plan. */
  draw?(swarm: SwarmDraw<Options>): Partial<Options>;
  /**
   * The worst conditions that may be drawn for the options that the plan sets, such as a short election timeout.
   *
   * @hidden
   */
  bearable?(given: Partial<Options>): {
    readonly latencyMs: number;
    readonly syncMs: number;
    readonly loss: boolean;
  };
}

/** What a system's `swarm.draw` knows of the run whose options it draws. */
export interface SwarmDraw<Options = unknown> {
  /** Picks one of `values`, depending only on the seed and the label. */
  pick<Value>(label: string, values: readonly Value[]): Value;
  /** The options that the plan sets. They override what is drawn. */
  readonly given: Partial<Options>;
  /** The faults of this run. */
  readonly faults: readonly string[];
  /**
   * The network conditions that were drawn for this run. If `input.network` sets a value, the run uses that value
   * instead. If the plan has regions, `latencyMs` includes the one-way delay between the two regions that are farthest
   * apart.
   */
  readonly network: Pick<Plan["network"], "latencyMs" | "loss" | "duplicate">;
  readonly input: PlanInput;
}

/**
 * Hints for the shrinker, which reduces a failing run to a short script of operations and faults. While it searches,
 * the shrinker tries to reset the `tunables` to their defaults, and tries the values of `least` and `eager`. At the
 * end, it also resets each of the system's other options, if the script then still fails in the same way.
 */
export interface ShrinkingHints<Options = unknown> {
  /**
   * The names of the options that affect none of the system's guarantees, such as a buffer size, so that the shrinker
   * may reset them at any time. The default is the options that `swarm.options` names.
   */
  readonly tunables?: readonly string[];
  /**
   * The names of those `tunables` that select a variant of the protocol, such as Raft's pre-vote. When the shrinker
   * tries to reproduce the failure with a single kind of fault, it keeps the values of these options and resets the
   * other tunables.
   */
  readonly variants?: readonly string[];
  /**
   * The names of the options that change when things happen, such as an election timeout. With another value, a script
   * may pass only because its faults miss their moment. Reports therefore do not present such a pass as evidence that
   * the failure needs the option.
   */
  readonly timing?: readonly string[];
  /**
   * Values of options with which the system reaches its limits soonest, such as a snapshot after every five entries.
   * The shrinker tries these values so that fewer operations reproduce the failure.
   */
  readonly least?: Partial<Options>;
  /**
   * Values of options that make rare work happen early, such as a checkpoint every second. The shrinker applies them
   * together with `least` when it searches for a new, short run. Unlike `least`, they are not tried one by one on a run
   * that already fails.
   */
  readonly eager?: Partial<Options>;
  /**
   * Returns the faults that the shrinker tries, one kind at a time, to reproduce the failure in a short run. Each key
   * is a fault's name, and its value is the mean number of seconds between two injections, as in `{ kill: 2 }`. By
   * default, the shrinker tries each of the plan's faults with 2 seconds. If the plan's `faultInterval` is shorter,
   * that interval is used.
   */
  faults?(plan: Plan): { readonly [fault: string]: number };
  /**
   * The kinds of event, such as "become-leader", that may trigger a fault in a shrunk script. The shrinker tries to
   * make each fault wait for the last such event that preceded it, instead of starting at a fixed time.
   */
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

/** False if the system declares which faults it survives, and a power loss is not among them. */
export function survivesPowerLoss({ swarm }: Pick<SearchableSystem, "swarm">): boolean {
  if (swarm?.allFaultsExcept !== undefined) return !swarm.allFaultsExcept.includes("power");
  return swarm?.faults?.includes("power") ?? true;
}
