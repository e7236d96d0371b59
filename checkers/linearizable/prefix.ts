/**
 * The longest linearizable prefix of an object's history: what Knossos calls a final path, and Porcupine a partial
 * linearization; and the end of a whole linearization. They are for readers, and no verdict depends on them.
 */
import type { Prefix } from "../../core/checker.ts";
import { firstViolation, linearizeUntil } from "./first-violation.ts";
import { type Action, type Model, PENDING } from "./model.ts";
import type { ObjectHistory } from "./object-history.ts";

/** Updates at the end of the order, and operations that cannot come next, that are kept. */
const KEPT = 3;
/** Operations of any kind at its end that are kept. */
export const ORDERED = 40;
const LONGEST_TEXT = 200;
/** Every valid run pays for the search for an order to show. */
const FEW_STEPS = 5_000;

/** The end of a linearization of one object. A valid verdict has it as `evidence.order`. */
export type Order = {
  readonly object: string;
  /** How many operations the whole linearization has. */
  readonly length: number;
  readonly last: Prefix["last"];
};

/** Undefined if the search takes too long. */
export function wholeOrder<State, In, Out>(
  model: Model<State, In, Out>,
  object: string,
  actions: readonly Action<In, Out>[],
  steps = FEW_STEPS,
): Order | undefined {
  const found = linearizeUntil(model, actions, PENDING, steps);
  if (found.kind !== "linearizable") return undefined;
  const order = Array.from(found.order, (position) => actions[position] as Action<In, Out>);
  const last: Prefix["last"][number][] = [];
  let state = model.init;
  for (const [i, action] of order.entries()) {
    const after = model.step(state, action.input, action.output);
    if (after === undefined) return undefined;
    state = after;
    if (i >= order.length - ORDERED) last.push({ ...entryOf(model, action), state: stateText(model, state) });
  }
  return { object, length: order.length, last };
}

/** `suspect` is the culprit of a witness. Undefined if the search takes too long. */
export function longestPrefix<State, In, Out>(
  model: Model<State, In, Out>,
  operations: ObjectHistory<In, Out>,
  suspect: Action<In, Out>,
): Prefix | undefined {
  const found = firstViolation(model, operations, suspect);
  if (found === undefined) return undefined;
  const { violator, begun, order } = found;

  let state = model.init;
  /** The last updates, and the last operation. States may be large, so the others are forgotten. */
  const last: { readonly action: Action<In, Out>; readonly before: State; readonly after: State }[] = [];
  const tail: typeof last = [];
  const left = new Set(begun);
  const place = (action: Action<In, Out>): boolean => {
    const after = model.step(state, action.input, action.output);
    if (after === undefined) return false;
    if (last.at(-1)?.before === state) last.pop();
    if (last.push({ action, before: state, after }) > KEPT) last.shift();
    if (tail.push({ action, before: state, after }) > ORDERED) tail.shift();
    state = after;
    return left.delete(action);
  };
  if (!order.every(place)) return undefined;
  // What is still running goes on too, as long as it fits. An update of unknown outcome would always fit.
  const running = () => [...left].filter(({ completed }) => completed !== PENDING);
  while (running().some(place));
  if (model.step(state, violator.input, violator.output) !== undefined) return undefined;

  const entry = (action: Action<In, Out>) => entryOf(model, action);
  const placed = ({ action, after }: (typeof last)[number]) => ({
    ...entry(action),
    state: stateText(model, after),
  });
  return {
    length: begun.length - left.size,
    before: stateText(model, last[0] === undefined ? state : last[0].before),
    last: last.map(placed),
    order: tail.map(placed),
    next: [violator, ...running()].slice(0, KEPT).map(entry),
    open: left.size,
  };
}

function entryOf<State, In, Out>(
  model: Model<State, In, Out>,
  { invoked, input, output }: Action<In, Out>,
): Prefix["next"][number] {
  return {
    event: invoked,
    text: clipped(model.describe?.(input, output) ?? JSON.stringify([input, output])),
  };
}

function stateText<State>(model: Pick<Model<State, never, never>, "show" | "key">, state: State): string {
  if (model.show !== undefined) return clipped(model.show(state));
  if (state === null) return "empty";
  if (typeof state === "string") return state === "" ? '""' : clipped(state);
  return clipped(isPlain(state) ? JSON.stringify(state) : String(model.key(state)));
}

function isPlain(value: unknown): boolean {
  if (typeof value !== "object" || value === null)
    return ["object", "string", "number", "boolean"].includes(typeof value);
  return (
    (Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype) &&
    Object.values(value).every(isPlain)
  );
}

/** Keeps both ends: what was appended last is at the end. */
function clipped(text: string): string {
  return text.length <= LONGEST_TEXT
    ? text
    : `${text.slice(0, LONGEST_TEXT / 2)}…${text.slice(-LONGEST_TEXT / 2)}`;
}
