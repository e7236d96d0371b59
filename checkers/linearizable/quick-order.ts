/**
 * A short search for the common object, which is linearizable and easily shown to be. It has none of the tables of
 * search.ts, which take longer to make than such a search takes.
 *
 * Its order is replayed, and if it finds none, nothing is known. So it may skip choices, and take two configurations for
 * one: that costs time, and never a verdict.
 */
import { mix } from "../../core/runtime/random.ts";
import { NEVER, NONE } from "./accesses.ts";
import { isOrderOf } from "./linearization.ts";
import type { Called, Model } from "./model.ts";
import type { ObjectHistory } from "./object-history.ts";

/** The steps that the search may take without getting further: at first, more for each operation placed, and at most. */
const PATIENCE = { first: 200, gained: 20, most: 5_000 };
/** The priority of an operation that only observes. Nothing else needs to be tried in its place. */
const FORCED = -1;
const UNTRIED = -2;

/** The hashes of some configurations that were reached. Allocating it would take longer than most searches. */
const seen = new Int32Array(1 << 12);

/** A linearization, as positions of the operations. Undefined says nothing about the object. */
export function quickOrder<State, In, Out>(
  model: Model<State, In, Out>,
  object: ObjectHistory<In, Out>,
): readonly number[] | undefined {
  // The steps of such a model may take any time, so they need a budget.
  if (model.limitedStep !== undefined) return undefined;
  const order = new QuickSearch(model, object).order();
  return order && isOrderOf(model, object, order) ? order : undefined;
}

class QuickSearch<State, In, Out> {
  readonly #model: Model<State, In, Out>;
  readonly #calls: Called<In, Out>[] = [];
  readonly #observes: boolean[] = [];
  readonly #invoked: Int32Array;
  readonly #completed: Int32Array;
  /** Two rings of the unplaced operations, by invocation: the required ring begins at n, and the pending ring at n + 1. */
  readonly #next: number[];
  readonly #previous: number[];
  /** Of the last choice. Choices with a lower priority are tried first. */
  #priority = 0;
  #after: State;
  /** How many pending operations the last choice has looked at. */
  #pendingTried = 0;

  constructor(model: Model<State, In, Out>, object: ObjectHistory<In, Out>) {
    const { length: n, intervals } = object;
    this.#model = model;
    this.#after = model.init;
    this.#invoked = intervals.invoked;
    this.#completed = intervals.completed;
    const next = new Array<number>(n + 2).fill(n);
    const previous = new Array<number>(n + 2).fill(n);
    let [required, pending] = [n, n + 1];
    for (let i = 0; i < n; i++) {
      const called = object.called(i);
      this.#calls.push(called);
      this.#observes.push(model.observes?.(called.input, called.output) === true);
      const isPending = intervals.completed[i] === NEVER;
      previous[i] = isPending ? pending : required;
      next[previous[i] as number] = i;
      if (isPending) pending = i;
      else required = i;
    }
    next[pending] = n + 1;
    this.#next = next;
    this.#previous = previous;
  }

  order(): number[] | undefined {
    const [next, previous, n] = [this.#next, this.#previous, this.#calls.length];
    const trail: number[] = [];
    const priorities: number[] = [];
    const states: State[] = [];
    const mask = Math.min(seen.length, 1 << (32 - Math.clz32(4 * n))) - 1;
    let hasBacktracked = false;
    let state = this.#model.init;
    let [placed, deepest, tried, patience] = [0, 0, UNTRIED, PATIENCE.first];
    while (next[n] !== n) {
      let chosen = this.#choose(state, tried);
      patience -= 1 + this.#pendingTried;
      if (patience < 0) return undefined;
      if (hasBacktracked && tried === UNTRIED && this.#priority !== FORCED) {
        // The last change stands for the state.
        const hash = mix(placed ^ (trail[priorities.findLastIndex((each) => each !== FORCED)] ?? n)) | 1;
        if (seen[(hash >>> 1) & mask] === hash) chosen = NONE;
        seen[(hash >>> 1) & mask] = hash;
      }
      if (chosen === NONE) {
        if (!hasBacktracked) seen.fill(0, 0, mask + 1);
        hasBacktracked = true;
        do {
          const last = trail.pop();
          if (last === undefined) return undefined;
          next[previous[last] as number] = last;
          previous[next[last] as number] = last;
          placed ^= mix(last + 1);
          state = states.pop() as State;
          tried = priorities.pop() as number;
        } while (tried === FORCED);
        continue;
      }
      trail.push(chosen);
      states.push(state);
      priorities.push(this.#priority);
      next[previous[chosen] as number] = next[chosen] as number;
      previous[next[chosen] as number] = previous[chosen] as number;
      placed ^= mix(chosen + 1);
      state = this.#after;
      tried = UNTRIED;
      if (trail.length > deepest) {
        deepest = trail.length;
        patience = Math.min(PATIENCE.most, patience + PATIENCE.gained);
      }
    }
    return trail;
  }

  /**
   * What to place next, after the choices up to `tried` have led nowhere: a legal observation, or else the legal change
   * that completes first, or else a pending operation that makes another one legal.
   */
  #choose(state: State, tried: number): number {
    const [next, invoked, completed, n] = [this.#next, this.#invoked, this.#completed, this.#calls.length];
    let [chosen, horizon, priority] = [NONE, NEVER, NEVER];
    for (let i = next[n] as number; i < n && (invoked[i] as number) < horizon; i = next[i] as number) {
      const end = completed[i] as number;
      if (end < horizon) horizon = end;
      const observes = this.#observes[i];
      if (observes ? tried !== UNTRIED : end <= tried || end > priority) continue;
      const after = this.#step(state, i);
      if (after === undefined) continue;
      chosen = i;
      this.#after = after;
      priority = observes ? FORCED : end;
      if (observes) break;
    }
    this.#priority = priority;
    this.#pendingTried = 0;
    if (chosen !== NONE) return chosen;
    for (let i = next[n + 1] as number; i < n && (invoked[i] as number) < horizon; i = next[i] as number) {
      this.#priority = NEVER - n + i;
      this.#pendingTried++;
      const after = this.#priority > tried ? this.#step(state, i) : undefined;
      if (after === undefined || after === state) continue;
      this.#after = after;
      for (let j = next[n] as number; j < n && (invoked[j] as number) < horizon; j = next[j] as number)
        if (this.#step(after, j) !== undefined && this.#step(state, j) === undefined) return i;
    }
    return NONE;
  }

  #step(state: State, position: number): State | undefined {
    const { input, output } = this.#calls[position] as Called<In, Out>;
    return this.#model.step(state, input, output);
  }
}
