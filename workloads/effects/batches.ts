/**
 * Counts how often one call delivers each id. A message may name its id many times, as in a subject and a text, while a
 * batch that repeats an item delivers it twice.
 */
import { canonical } from "../../core/history/canonical.ts";
import type { Json } from "../../core/history/op.ts";
import type { Effect } from "./record.ts";

/** The fields of an envelope, in which two copies of an item may differ. */
const STAMP = /^((message|event|request)?_?(uu)?id|(created|sent|(en)?queued)?_?at|ts|timestamp|attempt)$/i;

/** What the items of a list are that have the same id and differ otherwise. */
export const BATCH_ITEMS = ["messages", "parts"] as const;
type BatchItems = (typeof BATCH_ITEMS)[number];

/** Each id that the global pattern `ids` finds in the effect, as often as it is delivered. */
export function deliveredIds(
  { path, body }: Pick<Effect, "path" | "body">,
  ids: RegExp,
  items: BatchItems,
): string[] {
  const idsIn = (value: Json): string[] => JSON.stringify(value).match(ids) ?? [];
  const formOf = (item: Json): string =>
    JSON.stringify(canonical(item), (name, part: Json) =>
      STAMP.test(name) && Object(item)[name] === part ? idsIn(part) : part,
    );
  const copies = (value: Json, id: string): number => {
    if (!idsIn(value).includes(id)) return 0;
    if (typeof value === "string") {
      const words = value.split(",").map((word) => word.trim());
      return words.every((word) => idsIn(word)[0] === word) ? copies(words, id) : 1;
    }
    const parts: Json[] = Object.values(Object(value));
    // The lists in a message about one id are its content, such as the lines of an order.
    if (!Array.isArray(value))
      return parts.includes(id) ? 1 : Math.max(1, ...parts.map((part) => copies(part, id)));
    // A list of ids and other values is one row.
    if (parts.includes(id) && parts.some((part) => idsIn(part).length === 0)) return 1;
    const sums = new Map<string, number>();
    for (const item of parts.filter((part) => idsIn(part).includes(id))) {
      const isRow = typeof item === "string" || Array.isArray(item);
      // The text and the HTML of a mail only mention the id.
      const form = items === "messages" && hasValue(item, id) ? "" : formOf(item);
      sums.set(form, (sums.get(form) ?? 0) + (isRow ? 1 : copies(item, id)));
    }
    return Math.max(...sums.values());
  };
  const [resource = "", query = ""] = path.split("?");
  const call = [fieldsOf(query), recordsOf(body)];
  return [...new Set(idsIn([path, body]))].flatMap((id) =>
    Array<string>(
      idsIn(resource).includes(id) ? 1 : Math.max(1, ...call.map((part) => copies(part, id))),
    ).fill(id),
  );
}

/** Whether the id is a whole value, also within a text that is JSON itself. */
function hasValue(item: Json, id: string): boolean {
  return JSON.stringify(item).replaceAll("\\", "").includes(`"${id}"`);
}

/** Splits a text of records, such as JSON lines, CSV or a form. Prose stays whole. */
export function recordsOf(body: Json): Json {
  if (typeof body !== "string") return body;
  const lines = body.trim().split(/\r?\n/);
  try {
    return lines.map((line) => JSON.parse(line) as Json);
  } catch {
    if (!lines.every((line) => /^\S+$/.test(line))) return body;
    return lines.length > 1 ? lines : body.includes("=") ? fieldsOf(body) : body;
  }
}

export function fieldsOf(query: string): Json {
  return [...new URLSearchParams(query)].map(([name, value]) => ({ [name]: value }));
}
