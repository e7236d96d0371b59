/** A number that is added to. */
import type { Json } from "../../core/history/op.ts";
import type { Model } from "../linearizable/model.ts";

export type CounterCall =
  /** May answer the sum, or null. The value may be negative. */
  { readonly f: "add"; readonly value: number } | { readonly f: "read"; readonly value: null };

/** The model of a counter, with `add` and `read`. An `add` may return the sum, or null. */
export const counter: Model<number, CounterCall, Json> = {
  name: "counter",
  summary: "a number, with add and read",
  init: 0,
  key: (state) => state,
  step(state, call, output) {
    const after = call.f === "add" ? state + call.value : state;
    const hasResult = call.f === "read" || typeof output === "number";
    return output === undefined || !hasResult || output === after ? after : undefined;
  },
  observes: (call) => call.f === "read" || call.value === 0,
  describe(call, output) {
    if (call.f === "read") return output === undefined ? "read something" : `read ${output}`;
    const added = `added ${call.value}`;
    if (output === undefined) return `tried to add ${call.value}`;
    return typeof output === "number" ? `${added} and got ${output}` : added;
  },
};

/**
 * By how much sums of these amounts may differ only because they were rounded in another order, or in decimal. It allows
 * for a comparison of four such sums. Sums of integers are exact.
 */
export function roundingOf(amounts: readonly number[]): number {
  if (amounts.every(Number.isInteger)) return 0;
  const total = amounts.reduce((sum, amount) => sum + Math.abs(amount), 0);
  return 2 * amounts.length * total * Number.EPSILON;
}

/** The model of a counter whose results may differ from the sum by `rounding`. */
export function roundedCounter(rounding: number): typeof counter {
  if (rounding === 0) return counter;
  return {
    ...counter,
    step(state, call, output) {
      const after = counter.step(state, call, undefined) as number;
      const isNear = typeof output === "number" && Math.abs(output - after) <= rounding;
      return isNear ? after : counter.step(state, call, output);
    },
  };
}
