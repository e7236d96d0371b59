/** Reads the terms of leaders from their effects. An effect does not say who has sent it. */
import { overlapping, type Term } from "../../checkers/effects/one-leader.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import { isInteger } from "../client-errors.ts";
import type { Effect } from "./record.ts";

/** Delayed calls arrive together, so they do not take so many turns with the calls of a leader that awaits its responses. */
const MOST_TURNS = 10;

interface Reading {
  term: Term;
  /** The sequences of calls in which each call names the one before. */
  readonly loops: Loop[];
  /** How often a call without `after` came right behind a call with which another term proved its leadership. */
  turns: number;
}

type Loop = { readonly first: number; after: number };

export function termsOf(effects: readonly Effect[]): Term[] {
  const readings = new Map<string, Reading>();
  const loops = new Map<number, { readonly loop: Loop; readonly reading: Reading }>();
  let proven: Reading | undefined;
  for (const { id, body } of effects) {
    const { term = null, after: named } = fields(body);
    if (term === null) continue;
    const key = JSON.stringify(term);
    const reading = readings.get(key) ?? { term: { term, first: id, after: 0 }, loops: [], turns: 0 };
    readings.set(key, reading);
    const after = idIn(named, id);
    reading.term = { ...reading.term, after: Math.max(reading.term.after, after), last: id };
    if (after === 0 && proven !== undefined && proven !== reading) reading.turns++;
    proven = after === 0 ? undefined : reading;
    const previous = loops.get(after);
    const loop = previous?.reading === reading ? previous.loop : { first: id, after: 0 };
    if (loop.first !== id) {
      if (loop.after === 0) reading.loops.push(loop);
      loop.after = Math.max(loop.after, after);
    }
    loops.set(id, { loop, reading });
  }
  return [...readings.values()].map(({ term, loops, turns }) => {
    if (overlapping(loops) !== undefined) return { ...term, doubt: "shared" };
    return turns >= MOST_TURNS ? { ...term, doubt: "unproven" } : term;
  });
}

/** The effect that the effect `id` names, as a number or as text; 0 if none. Only an earlier effect can have been seen. */
function idIn(after: Json | undefined, id: number): number {
  const named = typeof after === "string" && /^\d+$/.test(after) ? Number(after) : after;
  return isInteger(named) && named > 0 && named < id ? named : 0;
}
