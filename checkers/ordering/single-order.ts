/**
 * Searches for one order of operations that respects real time and the rules of an object (Wing and Gong, 1993). Unlike a
 * model of checkers/linearizable, the rules change their state in place, and look ahead at the operations that are left.
 * They can therefore handle a large state, and most histories need no backtracking.
 */
import { Budget } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Omission } from "../../core/scope.ts";
import { lowerBound } from "../bisect.ts";

/** An operation takes effect between two events. If `completed` is infinite, it may also never take effect. */
export interface Interval {
  readonly by: Operation;
  readonly invoked: number;
  readonly completed: number;
}

/** Whether an operation can come next. It is "safe" if an order begins with it whenever any order exists. */
export type Fit = "no" | "possible" | "safe";

export interface Rules<T extends Interval> {
  /** `open` lists all operations that real time allows next. */
  fit(step: T, open: readonly T[]): Fit;
  /** Of the possible operations, the one of the lowest rank is tried first. By default, that is the first to complete. */
  rank?(step: T): number;
  apply(step: T): void;
  /** Takes back the last operation that was applied. */
  undo(step: T): void;
  /** Tells apart the states that different orders of the same operations can lead to. */
  state(): string;
}

export type Outcome =
  | { readonly kind: "ordered" | "exhausted" }
  /** `near` lists the operations around the furthest point that any order has reached. */
  | { readonly kind: "refuted"; readonly near: readonly Operation[] };

/** The steps for each operation that cost nothing of the budget, and the most further steps that a search takes from it. */
const STEPS = { free: 32, further: 1_000_000 };
/** How many operations on each side of the furthest point a refutation lists. */
const NEAR = 4;

/** Runs a search over `size` operations. The limit on its steps keeps the time of a check linear. */
export function withinSteps<T>(size: number, budget: Budget, search: (steps: Budget) => T): T {
  const further = Math.min(budget.left, STEPS.further);
  const steps = new Budget(STEPS.free * size + further);
  const result = search(steps);
  budget.spend(Math.max(0, further - steps.left));
  return result;
}

/** The entry in a verdict's scope for a search that has used up its steps. */
export function unsearched(what: string): Omission {
  const remedy = "Make a shorter run, or lower `concurrency`.";
  return { what, why: "the search for an order used up its steps", remedy };
}

export function findOrder<T extends Interval>(all: readonly T[], rules: Rules<T>, budget: Budget): Outcome {
  const steps = all.toSorted((a, b) => a.invoked - b.invoked);
  const placed: T[] = [];
  const choices: { open: T[]; next: number; depth: number; options: T[] }[] = [];
  const visited = new Set<string>();
  /** Only backtracking can take long, so the first visit to each depth counts as one step. */
  let deepest = -1;
  let furthest = { deadline: -1, near: [] as T[] };
  /** The operations that real time allows next, by completion. Those from `steps[next]` on have to wait. */
  let [open, next] = [[] as T[], 0];
  for (;;) {
    for (; next < steps.length && (steps[next] as T).invoked < (open[0]?.completed ?? Infinity); next++) {
      const step = steps[next] as T;
      const position = lowerBound(open, ({ completed }) => completed <= step.completed);
      open.splice(position, 0, step);
    }
    const deadline = open[0]?.completed ?? Infinity;
    if (deadline === Infinity) return { kind: "ordered" };
    if (!budget.spend(placed.length > deepest ? 1 : open.length + 1)) return { kind: "exhausted" };
    deepest = Math.max(deepest, placed.length);
    let step = open.find((each) => rules.fit(each, open) === "safe");
    if (step === undefined) {
      let options = open.filter((each) => rules.fit(each, open) === "possible");
      if (options.length > 1) {
        const position = `${next} ${open.map(({ by }) => by.invokeIndex)} ${rules.state()}`;
        if (visited.has(position)) options = [];
        visited.add(position);
        const { rank } = rules;
        if (rank !== undefined) options.sort((a, b) => rank(a) - rank(b));
      }
      if (options.length === 0 && deadline > furthest.deadline)
        furthest = { deadline, near: [...placed.slice(-NEAR), ...open.slice(0, NEAR)] };
      if (options.length > 0) choices.push({ open, next, depth: placed.length, options });
      const choice = choices.at(-1);
      if (choice === undefined) return { kind: "refuted", near: furthest.near.map(({ by }) => by) };
      while (placed.length > choice.depth) rules.undo(placed.pop() as T);
      [open, next, step] = [[...choice.open], choice.next, choice.options.shift() as T];
      if (choice.options.length === 0) choices.pop();
    }
    open.splice(open.indexOf(step), 1);
    placed.push(step);
    rules.apply(step);
  }
}

/**
 * Narrows down reads that `search` has refuted. The `culprit` is the first read that no order explains together with the
 * earlier ones. The `witness` has the events of the reads that are needed for that, and of the writes around them.
 */
export function narrowed(
  reads: readonly Operation[],
  search: (reads: readonly Operation[]) => Outcome,
): { readonly culprit: Operation; readonly witness: readonly number[] } {
  const needed: Operation[] = [];
  let left = reads.toSorted((a, b) => a.completeIndex - b.completeIndex);
  let outcome: Outcome;
  do {
    const isTooFew = (last: Operation): boolean =>
      search([...left.slice(0, left.indexOf(last) + 1), ...needed]).kind !== "refuted";
    const position = lowerBound(left.slice(0, -1), isTooFew);
    needed.push(left[position] as Operation);
    left = left.slice(0, position);
    outcome = search(needed);
  } while (outcome.kind !== "refuted" && left.length > 0 && needed.length < 2 * NEAR);
  const shown = [...(outcome.kind === "refuted" ? outcome.near : []), ...needed.toReversed()];
  const witness = shown.flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]);
  return { culprit: needed[0] as Operation, witness };
}
