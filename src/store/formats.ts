/**
 * The formats of stored data. A file, or a line of JSON lines, has the number of its format in the field `version`, and
 * one without a number has format 1. Readers take the number off and writers add it, so no other code sees it.
 */
import type { z } from "zod";
import { isObject } from "../../core/history/json.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Fields, Migration } from "./migrations/fields.ts";

const migrationsOf = new WeakMap<z.ZodType, readonly Migration[]>();

/**
 * The schema of a kind of file that is written with a number. The first of the `migrations` leads from format 1 to
 * format 2, and the last one leads to `schema`.
 */
export function withFormats<Schema extends z.ZodType>(
  schema: Schema,
  migrations: readonly Migration[],
): Schema {
  const own = schema.clone();
  migrationsOf.set(own, migrations);
  return own;
}

function todaysFormat(schema: z.ZodType): number {
  return (migrationsOf.get(schema)?.length ?? 0) + 1;
}

/** `value` as it is written. */
export function numbered<T>(schema: z.ZodType, value: T): T {
  return migrationsOf.has(schema) ? { version: todaysFormat(schema), ...value } : value;
}

export function isOfLaterFormat(schema: z.ZodType, json: unknown): boolean {
  const { version } = Object(json);
  return typeof version === "number" && version > todaysFormat(schema);
}

/** Freshly parsed JSON in today's format, which has yet to be validated. Throws UsageError that begins with `source`. */
export function migrated(schema: z.ZodType, json: unknown, source: string): unknown {
  if (isOfLaterFormat(schema, json))
    throw new UsageError(
      `${source}: was written by a later release, in format ${Object(json).version}, and this release reads up to format ${todaysFormat(schema)}; upgrade Faultline`,
    );
  const migrations = migrationsOf.get(schema);
  if (migrations === undefined || typeof json !== "object" || json === null) return json;
  const { version = 1, ...fields }: Fields = json;
  if (!Number.isInteger(version) || version < 1)
    throw new UsageError(`${source}: is damaged: version: is not the number of a format`);
  try {
    return migrations
      .slice(version - 1)
      .reduce((stored, next) => next(stored), isObject(json) ? fields : json);
  } catch (cause) {
    throw new UsageError(`${source}: is damaged: it lacks what format ${version} has`, { cause });
  }
}
