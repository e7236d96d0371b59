/** One form for equal values, so that their JSON texts can be compared. */
import type { Json } from "./op.ts";

/** The value with the fields of all its objects sorted by name; itself if they are. */
export function canonical(value: Json): Json {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) {
    const items = value.map(canonical);
    return items.every((item, i) => item === value[i]) ? value : items;
  }
  const fields = Object.entries(value as { readonly [field: string]: Json });
  const sorted = fields
    .map(([name, inner]) => [name, canonical(inner)] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const same = sorted.every(([name, inner], i) => name === fields[i]?.[0] && inner === fields[i]?.[1]);
  return same ? value : Object.fromEntries(sorted);
}
