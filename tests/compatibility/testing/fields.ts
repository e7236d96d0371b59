/** The fields that a JSON schema offers, and those that a result has. */

interface Schema {
  readonly $ref?: string;
  readonly properties?: Record<string, Schema>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly allOf?: Schema[];
}

/** Paths such as "exploredCase.faults.nth". Positions in lists and keys of records are skipped. */
export function fieldsOf(root: Schema): string[] {
  const walk = (schema: Schema | boolean | undefined, path: string[], seen: string[]): string[] => {
    if (typeof schema !== "object") return [];
    const { $ref, properties = {}, items, additionalProperties, anyOf = [], oneOf = [], allOf = [] } = schema;
    const referred =
      $ref === undefined || seen.includes($ref) ? [] : walk(at(root, $ref), path, [...seen, $ref]);
    return [
      ...referred,
      ...[items, additionalProperties, ...anyOf, ...oneOf, ...allOf].flatMap((each) =>
        walk(each, path, seen),
      ),
      ...Object.entries(properties).flatMap(([name, each]) => [
        [...path, name].join("."),
        ...walk(each, [...path, name], seen),
      ]),
    ];
  };
  return [...new Set(walk(root, [], []))];
}

function at(root: Schema, pointer: string): Schema {
  const steps = pointer.split("/").slice(1);
  return steps.reduce((schema, step) => (schema as Record<string, Schema>)[step] as Schema, root);
}

/** The paths of a value's fields and of their fields, each with its type, such as "cells.id: string". */
export function fieldsIn(value: unknown, depth = 2): string[] {
  if (Array.isArray(value)) return [...new Set(value.flatMap((each) => fieldsIn(each, depth)))];
  if (typeof value !== "object" || value === null || depth === 0) return [];
  return Object.entries(value).flatMap(([name, each]) => [
    `${name}: ${Array.isArray(each) ? "array" : typeof each}`,
    ...fieldsIn(each, depth - 1).map((path) => `${name}.${path}`),
  ]);
}
