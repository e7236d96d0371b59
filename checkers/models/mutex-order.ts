/**
 * Locks of which nobody knows the holder, decided without a search.
 *
 * Any release will do after any acquire, so an operation takes effect as late as it can: when it completes, or when
 * one of the other kind completes that cannot come before it. Of several, the one that must be done first goes first
 * (J. R. Jackson, "Scheduling a production line to minimize maximum tardiness", 1955), one of unknown outcome last.
 */
import type { Json } from "../../core/history/op.ts";
import { type Action, type DirectDecision, PENDING } from "../linearizable/model.ts";
import type { MutexCall } from "./mutex.ts";

type MutexAction = Action<MutexCall, Json>;

/** Undefined if somebody was refused: that observes a moment, and changes nothing. */
export function decideMutex(actions: readonly MutexAction[]): DirectDecision | undefined {
  if (actions.some(({ output }) => output === false)) return undefined;
  const all = arrange(actions, "acquire", 0, PENDING);
  if (all.stuck === undefined) return { kind: "linearizable", order: all.order };
  const end = all.stuck;
  // The last of the calls from which on things go wrong, whoever holds the lock by then.
  const calls = actions.map(({ invoked }) => invoked).filter((invoked) => invoked < end);
  calls.sort((a, b) => a - b);
  let [wrong, right] = [0, calls.length];
  while (right - wrong > 1) {
    const middle = (wrong + right) >> 1;
    const possible = (["acquire", "release"] as const).some(
      (next) => arrange(actions, next, calls[middle] as number, end).stuck === undefined,
    );
    if (possible) right = middle;
    else wrong = middle;
  }
  const from = calls[wrong] as number;
  const witness = actions.flatMap(({ invoked, completed }, position) =>
    completed > from && invoked < end ? [position] : [],
  );
  return { kind: "violation", witness };
}

/** Of the calls that have begun and have not taken effect yet, those of one kind. */
class Waiting {
  readonly #due = new Set<Call>();
  readonly #whenever: Call[] = [];

  add(call: Call): void {
    if (call.due === PENDING) this.#whenever.push(call);
    else this.#due.add(call);
  }

  has(call: Call): boolean {
    return this.#due.has(call);
  }

  /** Removes the given one, or else the one that is due first. */
  take(call = this.#first()): Call | undefined {
    if (call === undefined) return this.#whenever.pop();
    this.#due.delete(call);
    return call;
  }

  #first(): Call | undefined {
    let first: Call | undefined;
    for (const call of this.#due) if (first === undefined || call.due < first.due) first = call;
    return first;
  }
}

interface Call {
  readonly position: number;
  readonly f: MutexCall["f"];
  readonly invoked: number;
  /** When it must have taken effect; PENDING: it need not. */
  readonly due: number;
}

/**
 * Orders what happened from one event to another, or finds the completion at which that is impossible. What also lasted
 * before or after them may have taken effect in between or not.
 */
function arrange(
  actions: readonly MutexAction[],
  next: MutexCall["f"],
  from: number,
  to: number,
): { readonly order: readonly number[]; readonly stuck?: number } {
  const calls: Call[] = [];
  actions.forEach(({ input: { f }, invoked, completed }, position) => {
    const due = invoked >= from && completed <= to ? completed : PENDING;
    if (completed > from && invoked < to) calls.push({ position, f, invoked, due });
  });
  calls.sort((a, b) => a.invoked - b.invoked);
  const required = calls.filter(({ due }) => due !== PENDING).sort((a, b) => a.due - b.due);
  const waiting = { acquire: new Waiting(), release: new Waiting() };
  const order: number[] = [];
  let begun = 0;
  for (const call of required) {
    for (; begun < calls.length && (calls[begun] as Call).invoked < call.due; begun++) {
      const other = calls[begun] as Call;
      waiting[other.f].add(other);
    }
    if (!waiting[call.f].has(call)) continue;
    if (call.f !== next) {
      const between = waiting[next].take();
      if (between === undefined) return { order, stuck: call.due };
      order.push(between.position);
    }
    waiting[call.f].take(call);
    order.push(call.position);
    next = call.f === "acquire" ? "release" : "acquire";
  }
  return { order };
}
