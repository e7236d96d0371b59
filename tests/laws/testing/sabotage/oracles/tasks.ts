/** Tries every order of operations that consist of several requests, such as a read followed by a guarded write. */
import type { History, Operation } from "../../../../../core/history/history.ts";
import type { Json, Signature } from "../../../../../core/history/op.ts";
import type { Plan } from "../../../../../core/plan.ts";

/** The state after one request, or undefined if the request cannot have had its result in that state. */
export type Step<State> = (state: State) => State | undefined;

/** Steps that happen one after another, between two events of the history. */
export interface Task<State> {
  readonly after: number;
  /** Infinity if the steps may happen at any later time, or never. */
  readonly before: number;
  readonly steps: readonly Step<State>[];
}

/** An operation that has failed has no effect, and one of unknown outcome may have its effect at any later time. */
export function during<State>(
  { type, invokeIndex, completeIndex }: Pick<Operation, "type" | "invokeIndex" | "completeIndex">,
  ...steps: Step<State>[]
): Task<State> {
  return {
    after: invokeIndex,
    before: type === "ok" ? completeIndex : Infinity,
    steps: type === "fail" ? [] : steps,
  };
}

/** A step that changes nothing. */
export function holds<State>(condition: (state: State) => boolean): Step<State> {
  return (state) => (condition(state) ? state : undefined);
}

/** Several steps at one instant. */
export function atOnce<State>(...steps: Step<State>[]): Step<State> {
  return (start) => steps.reduce<State | undefined>((state, step) => state && step(state), start);
}

/** Whether some order explains all tasks. States with the same `summary` must allow the same steps. */
export function canHappen<State>(
  tasks: readonly Task<State>[],
  start: State,
  summary: (state: State) => unknown = (state) => state,
): boolean {
  const deadEnds = new Set<string>();
  const explain = (state: State, done: readonly number[]): boolean => {
    const deadline = Math.min(
      ...tasks.map(({ before, steps }, i) => (done[i] === steps.length ? Infinity : before)),
    );
    if (deadline === Infinity) return true;
    const position = JSON.stringify([summary(state), done]);
    if (deadEnds.has(position)) return false;
    deadEnds.add(position);
    const moves = tasks.flatMap(({ after, before, steps }, i) => {
      const next = after < deadline ? steps[done[i] as number]?.(state) : undefined;
      return next === undefined ? [] : [{ next, i, isRead: next === state && before < Infinity }];
    });
    // A read that fits now loses nothing by happening now.
    const read = moves.find(({ isRead }) => isRead);
    return (read ? [read] : moves).some(({ next, i }) =>
      explain(next, done.with(i, (done[i] as number) + 1)),
    );
  };
  return explain(
    start,
    tasks.map(() => 0),
  );
}

/** Gives a function of an oracle the types of its workload's operations. */
export function typed<S extends Signature>(
  decide: (history: History<S>, options: { readonly [name: string]: Json }) => boolean,
): (history: History, plan: Plan) => boolean {
  return (history, plan) => decide(history as unknown as History<S>, plan.workloadOptions);
}
