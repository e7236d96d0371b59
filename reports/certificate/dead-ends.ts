/**
 * Why no order explains the operations of a certificate: the orders that get furthest, and what keeps everybody from
 * coming next.
 */
import { after, type Certified, type State, type Step } from "./verifier.ts";

export interface DeadEnd {
  /** Positions in the certificate, in the order that was tried. */
  readonly order: readonly number[];
  /** What holds then: the values of each object. */
  readonly state: State;
  /** For every remaining operation, the reason why it cannot come next. */
  readonly obstacles: readonly Obstacle[];
}

/** Another one had ended before it was asked for; or this step of it does not fit what the object holds. */
export type Obstacle =
  | { readonly operation: number; readonly waitsFor: number }
  | { readonly operation: number; readonly step: Step; readonly held: readonly unknown[] };

/** The longest dead ends of contradictory operations, at most `most`, one for each state and rest that is reached. Takes up to 2^n steps for n. */
export function deadEnds(operations: readonly Certified[], most: number): readonly DeadEnd[] {
  const seen = new Set<string>();
  let found: DeadEnd[] = [];
  const explore = (order: readonly number[], state: State): void => {
    const left = operations.map((_, i) => i).filter((i) => !order.includes(i));
    const name = JSON.stringify([left, state]);
    if (seen.has(name)) return;
    seen.add(name);
    const obstacles: Obstacle[] = [];
    for (const operation of left) {
      const next = tried(operations, left, operation, state);
      if ("state" in next) explore([...order, operation], next.state);
      else obstacles.push(next);
    }
    const longest = found[0]?.order.length ?? 0;
    if (obstacles.length < left.length || order.length < longest) return;
    if (order.length > longest) found = [];
    if (found.length < most) found.push({ order, state, obstacles });
  };
  explore([], {});
  return found;
}

function tried(
  operations: readonly Certified[],
  left: readonly number[],
  operation: number,
  state: State,
): Obstacle | { readonly state: State } {
  const { invoked, steps } = operations[operation] as Certified;
  const waitsFor = left.find((other) => {
    const { completed } = operations[other] as Certified;
    return completed !== null && completed < invoked;
  });
  if (waitsFor !== undefined) return { operation, waitsFor };
  let now = state;
  for (const step of steps) {
    const next = after(now, step);
    if (next === undefined) return { operation, step, held: now[step[1]] ?? [] };
    now = next;
  }
  return { state: now };
}
