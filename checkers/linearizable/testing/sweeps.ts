/** Holds narrow and wide sweeps of both kinds against a known answer. */
import { isLinearization } from "../linearization.ts";
import type { Action, Model } from "../model.ts";
import type { Bound } from "../sweep/frontier.ts";
import { Sweep, type Swept } from "../sweep/sweep.ts";

export function swept<State, In, Out>(sweep: Sweep<State, In, Out>, bound: Bound): Swept | undefined {
  for (const sweeping = sweep.within(bound); ;) {
    const { done, value } = sweeping.next();
    if (done) return value;
  }
}

/** What is wrong with the sweeps of this history, if anything is. Only a narrow sweep may prove nothing. */
export function wrongSweep<State, In, Out>(
  model: Model<State, In, Out>,
  actions: readonly Action<In, Out>[],
  truth: string,
): string | undefined {
  const sweep = new Sweep(model, actions);
  if (!sweep.applies) return undefined;
  for (const width of [1, 2, Infinity])
    for (const excess of width === Infinity ? (["drop"] as const) : (["merge", "drop"] as const)) {
      const result = swept(sweep, { width, excess });
      if (result === undefined && width < Infinity) continue;
      if (result?.kind !== truth) return `sweep (${width}, ${excess}): ${result?.kind}, not ${truth}`;
      if (result.kind === "linearizable" && !isLinearization(model, actions, result.order))
        return `sweep (${width}, ${excess}): [${result.order}] is no linearization`;
    }
  return undefined;
}
