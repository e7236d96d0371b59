/** Other orders of the keys in a model's state. JavaScript keeps the order of insertion, so a step may depend on it. */
import { canonical } from "../../core/history/canonical.ts";
import type { Json } from "../../core/history/op.ts";

/** The same JSON text for values that differ only in the order of their keys. */
export function sortedText(text: string): string {
  if (!text.includes("{")) return text;
  const value = JSON.parse(text) as Json;
  const sorted = canonical(value);
  return sorted === value ? text : JSON.stringify(sorted);
}

type Reordering = <T>(items: readonly T[]) => readonly T[];

/** Each key changes its place in at least one of these. */
const REORDERINGS: readonly Reordering[] = [
  (items) => items.toReversed(),
  (items) => [...items.slice(1), ...items.slice(0, 1)],
  (items) => [...items.slice(0, 2).reverse(), ...items.slice(2)],
];

/** A few copies of a JSON text in which the keys of each object have another order. */
export function otherOrders(text: string): Json[] {
  const value = JSON.parse(text) as Json;
  const texts = new Set(REORDERINGS.map((reorder) => JSON.stringify(reordered(value, reorder))));
  return [...texts].filter((each) => each !== text).map((each) => JSON.parse(each) as Json);
}

function reordered(value: Json, reorder: Reordering): Json {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => reordered(item, reorder));
  return Object.fromEntries(
    reorder(Object.entries(value).map(([name, inner]) => [name, reordered(inner, reorder)])),
  );
}
