/** What a linearization is, so that any order, wherever it comes from, can be verified in linear time. */
import { NEVER } from "./accesses.ts";
import type { Action, Called, Model } from "./model.ts";
import { intervalsOf, type ObjectHistory } from "./object-history.ts";

/**
 * True if `order`, positions in the list of actions, is a linearization of them: it has every required action once
 * and every pending one at most once, explains every answer, and no action comes after one that was invoked only
 * when it had completed.
 */
export function isLinearization<State, In, Out>(
  model: Model<State, In, Out>,
  actions: readonly Action<In, Out>[],
  order: ArrayLike<number>,
): boolean {
  const called = (position: number): Called<In, Out> => actions[position] as Action<In, Out>;
  return isOrderOf(model, { length: actions.length, intervals: intervalsOf(actions), called }, order);
}

/** The same for operations that are not objects yet. */
export function isOrderOf<State, In, Out>(
  model: Model<State, In, Out>,
  object: Pick<ObjectHistory<In, Out>, "length" | "intervals" | "called">,
  order: ArrayLike<number>,
): boolean {
  const { length, intervals } = object;
  const { invoked, completed } = intervals;
  const placed = new Uint8Array(length);
  let state = model.init;
  let latestInvoked = -1;
  for (let at = 0; at < order.length; at++) {
    const position = order[at] as number;
    if (placed[position] !== 0 || (completed[position] as number) < latestInvoked) return false;
    const { input, output } = object.called(position);
    const after = model.step(state, input, output);
    if (after === undefined) return false;
    placed[position] = 1;
    state = after;
    latestInvoked = Math.max(latestInvoked, invoked[position] as number);
  }
  for (let position = 0; position < length; position++)
    if (placed[position] === 0 && completed[position] !== NEVER) return false;
  return true;
}
