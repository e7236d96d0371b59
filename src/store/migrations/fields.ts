/** What migrations are written with. */
import { isObject } from "../../../core/history/json.ts";

/** An object as a file has it. It has not been validated, and today's types do not describe it. */
// biome-ignore lint/suspicious/noExplicitAny: only the result of a migration has a schema
export type Fields = { readonly [field: string]: any };

/** A pure function from one format of a kind of file to the next. If it throws, the file counts as damaged. */
export type Migration = (stored: Fields) => Fields;

/** Migrates the named fields. Each may be an object or a list of objects. Any other value is left for the schema to check. */
export function within(stored: Fields, parts: { readonly [field: string]: Migration }): Fields {
  const apply = (value: unknown, migrate: Migration): unknown =>
    Array.isArray(value)
      ? value.map((each) => apply(each, migrate))
      : isObject(value)
        ? migrate(value)
        : value;
  const changed = Object.entries(parts).flatMap(([field, migrate]) =>
    field in stored ? [[field, apply(stored[field], migrate)]] : [],
  );
  return { ...stored, ...Object.fromEntries(changed) };
}

/** The fields keep their order. */
export function renamed(stored: Fields, from: string, to: string): Fields {
  if (!(from in stored)) return stored;
  return Object.fromEntries(
    Object.entries(stored).map(([field, value]) => [field === from ? to : field, value]),
  );
}
