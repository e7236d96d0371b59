/**
 * What property tests compare checkers with: small random histories of a system that works, or lies now and then,
 * and definitions decided by trying everything. For a handful of operations.
 */
import * as fc from "fast-check";
import { History, type Operation } from "../../core/history/history.ts";
import type { Call, Json, Op, Signature } from "../../core/history/op.ts";

/** An operation to play. `lost`: of unknown outcome, and without effect; `late`: of unknown outcome, with effect. */
export interface Action<S extends Signature> {
  readonly call: Call<S>;
  readonly fate: "ok" | "fail" | "late" | "lost";
  /** What it answers instead of the truth. */
  readonly lie?: Json;
}

const TURNS = 60;

/**
 * Histories of `actions`, in that order, by three threads at a time; each operation with an effect takes it at an
 * instant between its invocation and its completion. `start` makes the system; it answers a call, or undefined if
 * the call fails.
 */
export function histories<S extends Signature>(
  actions: fc.Arbitrary<readonly Action<S>[]>,
  start: () => (call: Call<S>) => Json | undefined,
): fc.Arbitrary<History<S>> {
  return fc
    .tuple(actions, fc.array(fc.nat(8), { minLength: TURNS, maxLength: TURNS }))
    .map(([chosen, turns]) => play(chosen, turns, start()));
}

interface Underway<S extends Signature> {
  readonly action: Action<S>;
  readonly process: number;
  readonly answer?: Json | undefined;
}

function play<S extends Signature>(
  actions: readonly Action<S>[],
  turns: readonly number[],
  system: (call: Call<S>) => Json | undefined,
): History<S> {
  const events: object[] = [];
  const waiting = [...actions];
  const invoked: Underway<S>[] = [];
  const done: Underway<S>[] = [];
  let processes = 0;
  const record = (process: number, fields: object): void => {
    events.push({ index: events.length, time: events.length, process, ...fields });
  };
  for (let turn = 0; waiting.length + invoked.length + done.length > 0; turn++) {
    const draw = turns[turn % TURNS] as number;
    const phase = draw % 3;
    const pick = Math.floor(draw / 3);
    if (phase === 0 && waiting.length > 0 && invoked.length + done.length < 3) {
      const action = waiting.shift() as Action<S>;
      record(processes, { type: "invoke", ...action.call });
      invoked.push({ action, process: processes++ });
    } else if (phase <= 1 && invoked.length > 0) {
      const [next] = invoked.splice(pick % invoked.length, 1) as [Underway<S>];
      const { action } = next;
      const effective = action.fate === "ok" || action.fate === "late";
      done.push({ ...next, answer: effective ? system(action.call) : undefined });
    } else if (done.length > 0) {
      const [{ action, process, answer }] = done.splice(pick % done.length, 1) as [Underway<S>];
      const { f, value } = action.call;
      const truth = action.lie ?? answer;
      if (action.fate === "ok" && truth !== undefined) record(process, { type: "ok", f, value: truth });
      else
        record(process, {
          type: action.fate === "ok" || action.fate === "fail" ? "fail" : "info",
          f,
          value,
          error: "no",
        });
    } else if (waiting.length > 0 && invoked.length === 0) {
      const action = waiting.shift() as Action<S>;
      record(processes, { type: "invoke", ...action.call });
      invoked.push({ action, process: processes++ });
    }
  }
  return new History(events as unknown as Op<S>[]);
}

/** Whether one operation has to take effect before another. */
export type Precedes<S extends Signature = Signature> = (a: Operation<S>, b: Operation<S>) => boolean;

/** An operation of unknown outcome precedes nothing, since it may take effect at any later time. */
export function inRealTime<S extends Signature>(a: Operation<S>, b: Operation<S>): boolean {
  return a.type === "ok" && a.completeIndex < b.invokeIndex;
}

/**
 * Whether some order of the operations respects `precedes` and explains every result. By default, that is
 * linearizability as defined by Herlihy and Wing. `step` gives the state after an operation, or undefined if it cannot
 * happen in that state; one of unknown outcome may also never happen, and its `output` is undefined. A state is JSON.
 */
export function someOrder<S extends Signature, State>(
  { client }: { readonly client: readonly Operation<S>[] },
  start: State,
  step: (state: State, operation: Operation<S>) => State | undefined,
  precedes: Precedes<S> = inRealTime,
): boolean {
  const deadEnds = new Set<string>();
  const explain = (state: State, left: readonly Operation<S>[]): boolean => {
    if (left.every(({ type }) => type !== "ok")) return true;
    const position = JSON.stringify([state, left.map(({ invokeIndex }) => invokeIndex)]);
    if (deadEnds.has(position)) return false;
    deadEnds.add(position);
    return left.some((operation, i) => {
      const next = left.some((other) => precedes(other, operation)) ? undefined : step(state, operation);
      return next !== undefined && explain(next, left.toSpliced(i, 1));
    });
  };
  return explain(
    start,
    client.filter(({ type }) => type !== "fail"),
  );
}
