/**
 * What the linearizability checker needs to know of an object: its sequential specification, as a plain value.
 *
 * Required are name, summary, init, step and key. Each optional one says what it buys; a model without them is checked just as
 * correctly, only slower or with a longer witness.
 */
import type { Budget } from "../../core/checker.ts";
import type { Json, NodeId, Process } from "../../core/history/op.ts";
import type { RegisterCall } from "../models/register.ts";
import type { ObjectHistory } from "./object-history.ts";

/**
 * The sequential specification of an object, for checking linearizability. Only `step` and `key` are required methods.
 */
export interface Model<State, In, Out> {
  readonly name: string;
  /** One sentence for `faultline list models`. */
  readonly summary: string;
  readonly init: State;
  /**
   * Returns the state after `input` returned `output` in `state`, or undefined if that result is impossible there. An
   * undefined output matches any result. It must be pure.
   */
  step(state: State, input: In, output: Out | undefined): State | undefined;
  /** Returns a value that is equal for two states exactly if they are equal. */
  key(state: State): string | number;

  /**
   * Returns true if the operation never changes the state, like a read. This speeds up the search, which orders such
   * operations as soon as they are legal.
   */
  observes?(input: In, output: Out | undefined): boolean;
  /**
   * Returns which values the operation read and wrote. This speeds up the search, shortens witnesses, and names the
   * violation.
   */
  access?(input: In, output: Out | undefined): Access;
  /**
   * Returns an operation with the same effect that requires nothing of the state, such as a write for a successful
   * compare-and-set, or undefined if there is none. This shortens witnesses.
   */
  blind?(input: In, output: Out | undefined): { readonly input: In; readonly output: Out } | undefined;
  /**
   * Returns the parts of the object that the operation can see or change, or undefined for all. Operations that share
   * no part, even indirectly, are checked separately. That is sound only if the parts are independent objects.
   */
  touches?(input: In, output: Out | undefined): readonly string[] | undefined;
  /**
   * Returns the history as that of a register, for which there are faster algorithms, or undefined if that is
   * impossible.
   */
  asRegister?(operations: ObjectHistory<In, Out>): RegisterView | undefined;
  /** Decides a history without a search if its structure allows that, and otherwise returns undefined. */
  direct?(actions: readonly Action<In, Out>[]): DirectDecision | undefined;
  /** Describes the operation in a few words, without a subject: "read 3", "wrote 4", "cas from 1 to 2". */
  describe?(input: In, output: Out | undefined): string;
  /** Describes a state in a few words, for reports. By default it is shown as JSON, or by its key. */
  show?(state: State): string;
  /** Returns the name of the violation if this operation cannot be linearized, unless `access` decides the name. */
  anomaly?(input: In, output: Out | undefined): string;
  /**
   * For a model whose state is a set of states: returns a `step` that charges its work to `budget`. That step returns
   * `onRefusal()` if the budget is used up, or if the set would have more than `most` states.
   *
   * @hidden
   */
  limitedStep?(most: number, budget: Budget, onRefusal: () => undefined): Model<State, In, Out>["step"];
}

/** A call on an object, with its result. */
export interface Called<In, Out> {
  readonly input: In;
  /** The result; undefined if it is unknown. It is ignored unless the operation was `ok`. */
  readonly output: Out | undefined;
}

/** Operations on a register, linearizable exactly if those they stand for are. */
export interface RegisterView {
  readonly init: Json;
  /** True: linearizable if those they stand for are, but perhaps if they are not, too. */
  readonly relaxed?: boolean;
  /** If the values of one of these prove it linearizable, so are the operations they stand for. */
  readonly guesses?: readonly RegisterView[];
  readonly operations: ObjectHistory<RegisterCall, Json>;
  /** For each of them, the position of the action it stands for; an action may have several, or none. */
  readonly positions: ArrayLike<number>;
  /** What a violation is called, unless the model is to tell. */
  readonly anomaly?: string;
}

export type DirectDecision =
  /** As positions in the list of actions. */
  | { readonly kind: "linearizable"; readonly order: readonly number[] }
  /** The actions that contradict each other: as few as possible, and without a linearization whatever the others do. */
  | { readonly kind: "violation"; readonly witness: readonly number[] };

/**
 * What one operation reveals about an object that holds a single value. `reads` is the state that it requires,
 * `excludes` a state that it rules out, and `writes` the state afterwards. If the output is unknown, `reads` is the
 * state in which the operation has an effect. A model with `access` guarantees that its states are these values, and
 * that a step depends on nothing else.
 */
export interface Access {
  readonly reads?: Json;
  readonly writes?: Json;
  readonly excludes?: Json;
}

/** One operation as the search sees it. `invoked` and `completed` are indexes of events in the history. */
export interface Action<In, Out> extends Called<In, Out> {
  readonly invoked: number;
  /** `PENDING`: it may take effect at any time after its invocation, or never. */
  readonly completed: number;
  readonly process: Process;
  readonly node: NodeId | undefined;
  /**
   * The revision that the reply names: the one a change made, or the one that was current for an observation. A
   * claim of the system under test, used only to propose an order.
   */
  readonly revision?: number | undefined;
}

/** In place of the index of a completion that never came, or that did not tell the outcome. */
export const PENDING = Number.POSITIVE_INFINITY;
