/** Models in which one call can have several effects, made deterministic. */
import type { Model } from "./model.ts";

/**
 * The specification of an object on which a call may have several outcomes, as in Porcupine's nondeterministic models.
 * {@link powerSet} turns it into a {@link Model}.
 */
export interface NondeterministicModel<State, In, Out> {
  readonly name: string;
  /** One sentence that says what the object is. */
  readonly summary: string;
  /** Every state in which the object may begin. */
  readonly init: readonly State[];
  /**
   * Returns every state that can follow after `input` returned `output` in `state`, and no state if that result is
   * impossible there. An undefined output matches any result. The function must be pure.
   */
  steps(state: State, input: In, output: Out | undefined): readonly State[];
  /** Returns a value that is equal for two states exactly if they are equal. */
  key(state: State): string | number;
  /** Returns true if the operation never changes the state, like a read. */
  observes?(input: In, output: Out | undefined): boolean;
  /** Describes the operation in a few words, without a subject, such as "took slot 3". */
  describe?(input: In, output: Out | undefined): string;
  /** Describes a state in a few words, for reports. */
  show?(state: State): string;
  /** Returns the name of the violation if this operation cannot be linearized. */
  anomaly?(input: In, output: Out | undefined): string;
}

/** Making a state takes about as long as this many steps of a search. */
const STEPS_PER_STATE = 10;
/** A report shows this many of the possible states. */
const SHOWN = 3;

/**
 * Makes a {@link Model} whose state is the set of all states that the object can be in. A call is impossible if it is
 * impossible in each of them (M. O. Rabin and D. Scott, "Finite Automata and Their Decision Problems", 1959).
 *
 * @example
 * // A write may be dropped, and a read returns the value.
 * const lossy = powerSet<number, { f: string; value: number }, number>({
 *   name: "lossy-register",
 *   summary: "a register that may drop a write",
 *   init: [0],
 *   key: (state) => state,
 *   steps: (state, { f, value }, output) =>
 *     f === "write" ? [state, value] : output === undefined || output === state ? [state] : [],
 * });
 */
export function powerSet<State, In, Out>(
  model: NondeterministicModel<State, In, Out>,
): Model<readonly State[], In, Out> {
  const { observes, describe, show, anomaly } = model;
  const distinct = (states: readonly State[]): readonly State[] => {
    if (states.length < 2) return states;
    const byKey = new Map(states.map((state) => [JSON.stringify(model.key(state)), state]));
    return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, state]) => state);
  };
  const orNothing = (states: readonly State[]) => (states.length === 0 ? undefined : states);
  return {
    name: model.name,
    summary: model.summary,
    init: distinct(model.init),
    key: (states) => JSON.stringify(states.map((state) => model.key(state))),
    step: (states, input, output) =>
      orNothing(distinct(states.flatMap((state) => model.steps(state, input, output)))),
    limitedStep: (most, budget, onRefusal) => (states, input, output) => {
      if (budget.left === 0) return onRefusal();
      const reached: State[] = [];
      for (const [i, state] of states.entries()) {
        const next = model.steps(state, input, output);
        const extra = Math.sign(i) + Math.max(0, next.length - 1);
        if (extra > 0 && !budget.spend(STEPS_PER_STATE * extra)) return onRefusal();
        for (const each of next) reached.push(each);
      }
      const after = distinct(reached);
      return after.length > most ? onRefusal() : orNothing(after);
    },
    // A read with a result rules out states, and so changes the set. Only a read without a result leaves the set alone.
    ...(observes && {
      observes: (input, output) => output === undefined && observes.call(model, input, output),
    }),
    ...(describe && { describe: describe.bind(model) }),
    ...(anomaly && { anomaly: anomaly.bind(model) }),
    ...(show && {
      show(states) {
        const shown = states.slice(0, SHOWN).map((state) => show.call(model, state));
        return [...shown, ...(states.length > SHOWN ? [`${states.length - SHOWN} more`] : [])].join(" or ");
      },
    }),
  };
}
