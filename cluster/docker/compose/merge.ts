/** How Compose puts one definition on top of another, both for `extends` and for an override file. */
import { isObject } from "../../../core/history/json.ts";
import { hostsOf, pairsOf, type Table } from "./values.ts";

/** A value with one of these YAML tags is read as a table whose only key is the tag. It hides what is below it. */
export const TAGS: readonly string[] = ["!reset", "!override"];

/** Lists that are one value, and lists that stand for tables. Any other is appended to. */
const WHOLE = ["command", "entrypoint", "test"];
const PAIRS = ["environment", "args", "sysctls"];
const TABLES = [...PAIRS, "depends_on", "networks"];
const LISTS = ["env_file", "tmpfs"];
/** The keys of these tables are the user's names, and not fields. */
const NAMED = [...TABLES, "extra_hosts", "services", "volumes", "secrets", "configs"];

/** `above` on top of `below`, which has no tags. The tags of `above` stay, since they also hide an earlier file. */
export function merged(below: unknown, above: unknown, field = ""): unknown {
  if (below === undefined || tagOf(above) !== undefined) return above;
  if (above === undefined || (above === null && !WHOLE.includes(field))) return below;
  const [a, b] = [below, above].map((value) => longForm(field, value));
  if (Array.isArray(a) && Array.isArray(b) && !WHOLE.includes(field)) return [...new Set([...a, ...b])];
  if (!isObject(a) || !isObject(b)) return b;
  if (PAIRS.includes(field)) return { ...a, ...b };
  return Object.fromEntries(
    Object.keys({ ...a, ...b }).map((key) => [key, merged(a[key], b[key], NAMED.includes(field) ? "" : key)]),
  );
}

function longForm(field: string, value: unknown): unknown {
  if (field === "build" && typeof value === "string") return { context: value };
  if (field === "extra_hosts") return hostsOf(value);
  if (field === "depends_on" && Array.isArray(value))
    return Object.fromEntries(value.map((name) => [name, { condition: "service_started", required: true }]));
  if (TABLES.includes(field)) return pairsOf(value);
  return LISTS.includes(field) ? [value ?? []].flat() : value;
}

/** Leaves out what has `!reset`, and keeps what has `!override`. */
export function untagged(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(untagged).filter((item) => item !== undefined);
  if (!isObject(value)) return value;
  if (tagOf(value) !== undefined) return untagged(value["!override"]);
  const entries = Object.entries(value).map(([key, item]) => [key, untagged(item)]);
  return Object.fromEntries(entries.filter(([, item]) => item !== undefined));
}

/** Changes a table, which keeps its tag. Any other value stays as it is. */
export function changed(value: unknown, change: (table: Table) => unknown): unknown {
  if (!isObject(value) || tagOf(value) === "!reset") return value;
  return tagOf(value) === undefined ? change(value) : { "!override": changed(value["!override"], change) };
}

function tagOf(value: unknown): string | undefined {
  const keys = isObject(value) ? Object.keys(value) : [];
  return keys.length === 1 ? TAGS.find((tag) => tag === keys[0]) : undefined;
}
