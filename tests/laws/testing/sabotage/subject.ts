/** What the law of sabotage needs to know of a workload: how to get a passing history, and which histories are legal. */
import type { History } from "../../../../core/history/history.ts";
import type { Json } from "../../../../core/history/op.ts";
import type { Plan, PlanInput } from "../../../../core/plan.ts";
import type { Registry } from "../../../../src/registry.ts";

/**
 * A slow and obviously right reading of the manual's definition of a workload. An oracle imports nothing from the
 * checkers. It may assume that the last result of each node is the result that the node would return for ever.
 */
export interface Oracle {
  /** Whether the manual allows the history. If it does not, the checkers must not find the history valid. */
  isLegal(history: History, plan: Plan): boolean;
  /**
   * Whether the checkers must not convict a legal history. An exact oracle leaves this out. An oracle that covers only a
   * part of the definition gives a stricter condition here, or returns false.
   */
  mustPass?(history: History, plan: Plan): boolean;
  /**
   * How an illegal history would have gone on, if the workload's clients keep waiting for something that never comes. By
   * default, the final reads are repeated, and only after an unknown verdict.
   */
  continued?(history: History): History;
  /** False if the workload's client could not have recorded the history, whatever the store did. It is then skipped. */
  isPossible?(history: History, plan: Plan): boolean;
}

/** One variant of a workload, with one set of options. */
export interface Subject {
  readonly workload: string;
  /** The kind of client, which selects the variant. */
  readonly client: string;
  readonly options?: { readonly [name: string]: Json };
  /** Replaces fields of the default plan, which makes about twenty operations. */
  readonly plan?: PlanInput;
  /** Makes a new registry for each run. Its first system is tested, which by default is the Raft KV. */
  readonly registry?: () => Registry;
  /** Makes the passing history for a seed, if the workload does not run in the simulator. */
  readonly history?: (seed: number) => History;
  /** False for a history that would take the oracle too long. Another seed is then tried. */
  readonly isSmall?: (history: History) => boolean;
  /** Whether only the long form of the law tests these options. */
  readonly isRare?: boolean;
  /** An error that says something about the store's state. Corruptions then also give this error where it is false. */
  readonly refusal?: string;
  readonly oracle: Oracle;
}

export function nameOf({ workload, client, options }: Subject): string {
  const settings = Object.entries(options ?? {}).map(([name, value]) => ` ${name}=${value}`);
  return `${workload}/${client}${settings.join("")}`;
}
