/** Compares the fields of a result with those that an earlier release gave it. */

/** The paths of a value's fields and of their fields, each with its type, such as "cells.id: string". */
export function fieldsIn(value: unknown, depth = 2): string[] {
  if (Array.isArray(value)) return [...new Set(value.flatMap((each) => fieldsIn(each, depth)))];
  if (typeof value !== "object" || value === null || depth === 0) return [];
  return Object.entries(value).flatMap(([name, each]) => [
    `${name}: ${Array.isArray(each) ? "array" : typeof each}`,
    ...fieldsIn(each, depth - 1).map((path) => `${name}.${path}`),
  ]);
}

/** What of `then` is not in `now`. */
export function missing(then: readonly string[], now: readonly string[]): string[] {
  return then.filter((name) => !now.includes(name));
}
