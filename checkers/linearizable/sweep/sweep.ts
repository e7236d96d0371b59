/**
 * A breadth-first search for registers with few values and many pending operations, whose subsets the depth-first search
 * would try one by one. A sweep goes through the completions in order, and keeps the configurations that are possible
 * after each (just-in-time linearization: G. Lowe, "Testing for linearizability" (2017)).
 *
 * The ways to use the pending operations still multiply, so a sweep keeps a bounded number of them. One kind of sweep
 * can then prove only a violation, and the other only an order. The bound grows until either succeeds.
 */
import { type Access, type Action, type Model, PENDING } from "../model.ts";
import { IMPOSSIBLE, Transitions } from "../transitions.ts";
import { type Bound, type Configuration, Frontier, type Trail } from "./frontier.ts";
import { type Counts, isLeft, isPlainWrite, Stock, withOneMore } from "./stock.ts";

export type Swept =
  | { readonly kind: "linearizable"; readonly order: readonly number[] }
  /** No order gets past the completion of `furthest`. After a merge, the same may hold for an earlier completion. */
  | { readonly kind: "violation"; readonly furthest: number; readonly isDeadEnd: true };

/** Yields the steps that it takes, so that it can take turns with other searches. Undefined if it proves nothing. */
export type Sweeping = Generator<number, Swept | undefined>;

/** The bits of an integer. */
const MOST_OPEN = 31;
const MOST_COUNTERS = 300;
/** So many comparisons take about as long as a step of the depth-first search. */
const COMPARISONS_PER_STEP = 128;
const FREE = -1;

export class Sweep<State, In, Out> {
  readonly #transitions: Transitions<State, In, Out>;
  readonly #initial: number;
  readonly #observes: readonly boolean[];
  readonly #accesses: readonly Access[];
  readonly #stock: Stock;
  /** In the order of time: an invocation as its action's position, and a completion as `~position`. */
  readonly #events: readonly number[];
  /** The open operations by their bits, and the sets of those that only observe, and that only write. */
  #open: number[] = [];
  #observers = 0;
  #writers = 0;

  constructor(model: Model<State, In, Out>, actions: readonly Action<In, Out>[]) {
    this.#transitions = new Transitions(model, actions);
    this.#initial = this.#transitions.id(model.init);
    this.#observes = actions.map(({ input, output }) => model.observes?.(input, output) ?? false);
    this.#accesses = actions.map(({ input, output }) => model.access?.(input, output) ?? {});
    const isPending = (event: number): boolean => event >= 0 && actions[event]?.completed === PENDING;
    const timeOf = (event: number): number =>
      (event < 0 ? actions[~event]?.completed : actions[event]?.invoked) as number;
    this.#events = actions
      .flatMap((_, i) => (!isPending(i) ? [i, ~i] : this.#observes[i] ? [] : [i]))
      .sort((a, b) => timeOf(a) - timeOf(b) || Number(a < 0) - Number(b < 0));
    this.#stock = new Stock(this.#events.filter(isPending), this.#accesses);
  }

  /** Whether the history is of the kind that a sweep can decide. */
  get applies(): boolean {
    const { kindOf, none } = this.#stock;
    let open = 0;
    for (const event of this.#events)
      if (event < 0) open--;
      else if (kindOf.has(event) ? this.#accesses[event]?.writes === undefined : ++open > MOST_OPEN)
        return false;
    return none.length <= MOST_COUNTERS;
  }

  *widening(): Sweeping {
    if (!this.applies) return undefined;
    for (let width = 1; ; width *= 4) {
      const result =
        (yield* this.within({ width, excess: "merge" })) ?? (yield* this.within({ width, excess: "drop" }));
      if (result !== undefined) return result;
    }
  }

  *within(bound: Bound): Sweeping {
    [this.#open, this.#observers, this.#writers] = [[], 0, 0];
    let invoked = this.#stock.none;
    let isExact = true;
    let possible = [configuration(this.#initial, 0, 0, invoked, undefined)];
    for (const event of this.#events) {
      const kind = this.#stock.kindOf.get(event);
      if (kind !== undefined) invoked = withOneMore(invoked, kind);
      else if (event >= 0) this.#invoke(event);
      else {
        const frontier = new Frontier(this.#stock, invoked, bound);
        const slot = this.#open.indexOf(~event);
        for (const { state, placed, excused, used, trail } of possible)
          frontier.add(this.#observed(state, placed, excused, used, trail));
        yield* this.#reach(frontier, 1 << slot, invoked);
        possible = this.#complete(frontier, slot);
        isExact &&= frontier.isExact;
        if (possible.length > 0) continue;
        const isProven = isExact || bound.excess === "merge";
        return isProven ? { kind: "violation", furthest: ~event, isDeadEnd: true } : undefined;
      }
    }
    const isProven = isExact || bound.excess === "drop";
    return isProven ? { kind: "linearizable", order: this.#orderOf(possible[0]?.trail) } : undefined;
  }

  #invoke(position: number): void {
    const slot = this.#open.includes(FREE) ? this.#open.indexOf(FREE) : this.#open.length;
    this.#open[slot] = position;
    if (this.#observes[position]) this.#observers |= 1 << slot;
    // A model may reject a write for its result alone, and such a write must not be hidden.
    else if (this.#transitions.step(this.#initial, position) === IMPOSSIBLE) return;
    else if (isPlainWrite(this.#accesses[position] as Access)) this.#writers |= 1 << slot;
  }

  /** Places operations until `goal` has its place. Any operation that could follow it can wait for a later completion. */
  *#reach(frontier: Frontier, goal: number, invoked: Counts): Generator<number> {
    const { all } = frontier;
    // Required operations are tried first, since what they reach dominates what pending operations reach.
    for (let required = 0, pending = 0; pending < all.length;) {
      const isRequired = required < all.length;
      const from = all[isRequired ? required++ : pending++] as Configuration;
      if (from.isDropped || ((from.placed | (from.excused & this.#observers)) & goal) !== 0) continue;
      if (isRequired) this.#placeRequired(frontier, from);
      else this.#placePending(frontier, from, invoked);
      if (frontier.comparisons < 64 * COMPARISONS_PER_STEP) continue;
      yield Math.floor(frontier.comparisons / COMPARISONS_PER_STEP);
      frontier.comparisons = 0;
    }
    yield Math.ceil(frontier.comparisons / COMPARISONS_PER_STEP);
  }

  #placeRequired(frontier: Frontier, { state, placed, excused, used, trail }: Configuration): void {
    for (let slot = 0; slot < this.#open.length; slot++) {
      const position = this.#open[slot] as number;
      const bit = 1 << slot;
      if (position === FREE || ((placed | this.#observers) & bit) !== 0) continue;
      const after = this.#transitions.step(state, position);
      if (after === IMPOSSIBLE) continue;
      // Any other open write may have come directly before a plain write, where nobody saw its value.
      const more = (this.#writers & bit) === 0 ? bit : this.#writers;
      frontier.add(this.#observed(after, placed | bit, excused | more, used, { position, before: trail }));
    }
  }

  #placePending(frontier: Frontier, from: Configuration, invoked: Counts): void {
    const { state, placed, excused, used, trail } = from;
    const indifferent = excused | this.#writers;
    if (this.#open.every((position, slot) => position === FREE || (indifferent & (1 << slot)) !== 0)) return;
    frontier.comparisons += 2 * this.#stock.kinds.length;
    for (const kind of this.#stock.kinds) {
      if (!isLeft(kind, used, invoked)) continue;
      const after = this.#transitions.step(state, kind.members[0] as number);
      if (after === IMPOSSIBLE || after === state) continue;
      const position = kind.members[used[kind.counter] as number] as number;
      frontier.comparisons += used.length;
      frontier.add(
        this.#observed(after, placed, excused, withOneMore(used, kind), { position, before: trail }),
      );
    }
  }

  /** The configuration after all open operations that only observe, and that agree with its state. */
  #observed(state: number, placed: number, excused: number, used: Counts, trail?: Trail): Configuration {
    let seen = 0;
    let before = trail;
    for (let rest = this.#observers & ~excused; rest !== 0; rest &= rest - 1) {
      const bit = rest & -rest;
      const position = this.#open[31 - Math.clz32(bit)] as number;
      if (this.#transitions.step(state, position) === IMPOSSIBLE) continue;
      seen |= bit;
      before = { position, before };
    }
    return configuration(state, placed, excused | seen, used, before);
  }

  #complete({ all }: Frontier, slot: number): Configuration[] {
    const bit = 1 << slot;
    const possible: Configuration[] = [];
    for (const { state, placed, excused, used, trail, isDropped } of all) {
      if (isDropped || (excused & bit) === 0) continue;
      const isHidden = (this.#writers & ~placed & bit) !== 0;
      const last = isHidden ? { position: ~(this.#open[slot] as number), before: trail } : trail;
      possible.push(configuration(state, placed & ~bit, excused & ~bit, used, last));
    }
    this.#open[slot] = FREE;
    this.#observers &= ~bit;
    this.#writers &= ~bit;
    return possible;
  }

  #orderOf(last: Trail | undefined): number[] {
    const backwards: number[] = [];
    const hidden: number[] = [];
    for (let trail = last; trail !== undefined; trail = trail.before) {
      const { position } = trail;
      if (position < 0) hidden.push(~position);
      else if (this.#stock.kindOf.has(position) || !isPlainWrite(this.#accesses[position] as Access))
        backwards.push(position);
      else backwards.push(position, ...hidden.splice(0));
    }
    return backwards.reverse();
  }
}

function configuration(
  state: number,
  placed: number,
  excused: number,
  used: Counts,
  trail: Trail | undefined,
): Configuration {
  return { state, placed, excused, used, trail, isDropped: false };
}
