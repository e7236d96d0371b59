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

/** A copy with the keys of each object in reverse. */
export function reversed(value: Json): Json {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(reversed);
  const fields = Object.entries(value).map(([name, inner]) => [name, reversed(inner)]);
  return Object.fromEntries(fields.reverse());
}
