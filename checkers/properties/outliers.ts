/** Finds the writes that a wrong final state is about, by the ids that clients gave them. */
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { decisive } from "./retries.ts";

/** The attempts of one write. */
type Write = readonly Operation[];

const WORD = /[\w@.-]*\w/g;
const MOST_SEGMENTS = 10;

/**
 * The writes whose id is in the check's `message`. If there is none, those whose id is in the `state` more or less often
 * than those of most acknowledged calls of their function, unless their outcome explains that. Last, the names that were
 * made from an id count too, such as id-7-child.
 */
export function outliers(writes: readonly Write[], state: Json, message: string): Write[] {
  const [stated, said] = [idsIn(state), idsIn(message)];
  const exact = outliersAmong(writes, stated, said);
  return exact.length > 0 ? exact : outliersAmong(writes, stated.flatMap(partsOf), said.flatMap(partsOf));
}

function outliersAmong(
  writes: readonly Write[],
  state: readonly string[],
  message: readonly string[],
): Write[] {
  const words = writes.map((write) => [...new Set(idsIn(decisive(write).input))]);
  const users = tally(words.flat());
  const [inMessage, inState] = [tally(message), tally(state)];
  const all = writes.flatMap((write, i) => {
    const ids = words[i]?.filter((id) => users.get(id) === 1) ?? [];
    if (ids.length === 0) return [];
    const { f, type } = decisive(write);
    const count = Math.max(...ids.map((id) => inState.get(id) ?? 0));
    return { write, f, type, count, isNamed: ids.some((id) => inMessage.has(id)) };
  });
  const named = all.filter(({ isNamed }) => isNamed);
  const odd = [...new Set(all.map(({ f }) => f))].flatMap((name) => {
    const calls = all.filter(({ f }) => f === name);
    const counts = tally(calls.flatMap(({ type, count }) => (type === "ok" ? count : [])));
    const [usual = 0] = [...counts].sort((a, b) => b[1] - a[1])[0] ?? [];
    const expected = { ok: [usual], info: [0, usual], fail: [0] };
    return calls.filter(({ type, count }) => !expected[type].includes(count));
  });
  return (named.length > 0 ? named : odd).map(({ write }) => write);
}

/** Words such as id-7 or a UUID. A bare number may be an amount, and a word without a digit a field or a choice. */
function idsIn(value: Json): string[] {
  return (
    JSON.stringify(value)
      .match(WORD)
      ?.filter((word) => /\d/.test(word) && Number.isNaN(Number(word))) ?? []
  );
}

/** Each run of a word's segments: a-1 has a, a-1 and 1. */
function partsOf(word: string): string[] {
  const segments = [...word.matchAll(/[^@._-]+/g)].slice(0, MOST_SEGMENTS);
  return segments.flatMap(({ index }, i) =>
    segments.slice(i).map((last) => word.slice(index, last.index + last[0].length)),
  );
}

function tally<Item>(items: readonly Item[]): Map<Item, number> {
  const counts = new Map<Item, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}
