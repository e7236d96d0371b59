/** A call about one job may mention another, as in `{ id, previous }`. Such a mention does not show that the other job ran. */
import { listIn } from "../../core/history/group.ts";
import type { Json } from "../../core/history/op.ts";
import { fieldsOf, recordsOf } from "./batches.ts";
import type { Effect } from "./record.ts";

/** The ids of one call, by the field in which they stand. The items of a list and numbered fields are one field. */
type Fields = ReadonlyMap<string, readonly string[]>;

/**
 * For each call, the ids that it names in no field for its own subject. That is a field which holds all ids of some call.
 * If there is no such call, it is the field with the most ids.
 */
export function onlyMentioned(effects: readonly Pick<Effect, "path" | "body">[], ids: RegExp): string[] {
  const calls = effects.map((effect) => fieldsIn(effect, ids));
  const byField = new Map<string, Set<string>>();
  const subjects = new Set<string>();
  for (const fields of calls) {
    const { size } = new Set([...fields.values()].flat());
    for (const [field, own] of fields) {
      const known = byField.get(field) ?? new Set<string>();
      for (const id of own) known.add(id);
      byField.set(field, known);
      if (new Set(own).size === size) subjects.add(field);
    }
  }
  const [largest] = [...byField].sort(([, a], [, b]) => b.size - a.size);
  if (subjects.size === 0 && largest) subjects.add(largest[0]);
  return calls.flatMap((fields) => {
    const own = new Set([...fields].flatMap(([field, named]) => (subjects.has(field) ? named : [])));
    return [...new Set([...fields.values()].flat())].filter((id) => !own.has(id));
  });
}

function fieldsIn({ path, body }: Pick<Effect, "path" | "body">, ids: RegExp): Fields {
  const fields = new Map<string, string[]>();
  const visit = (value: Json, field: string): void => {
    const inside = typeof value === "string" ? parsed(value) : undefined;
    if (inside !== undefined) visit(inside, field);
    else if (typeof value === "string")
      for (const id of value.match(ids) ?? []) listIn(fields, field).push(id);
    else if (Array.isArray(value)) for (const item of value) visit(item, field);
    else
      for (const [name, part] of Object.entries<Json>(Object(value))) {
        const inner = `${field}.${name.replace(/\d+/g, "")}`;
        for (const id of name.match(ids) ?? []) listIn(fields, inner).push(id);
        visit(part, inner);
      }
  };
  const [resource = "", query = ""] = path.split("?");
  visit({ resource, query: fieldsOf(query), body: recordsOf(body) }, "");
  return fields;
}

/** A field may hold a message as a text of JSON. */
function parsed(text: string): Json | undefined {
  try {
    return /^[[{]/.test(text) ? (JSON.parse(text) as Json) : undefined;
  } catch {
    return undefined;
  }
}
