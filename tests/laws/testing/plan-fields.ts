/** The settings of a plan, read from its schema, so that the laws cover a new field without being told about it. */
import { z } from "zod";

export interface Field {
  readonly path: string;
  /** Values that the schema accepts. There are none for free text, lists and maps. */
  readonly values: readonly unknown[];
}

const PROBES: readonly unknown[] = [0.3, 2, 1, 7, 0.001, 40, 5_000, true, false];

export function fieldsOf(schema: z.ZodType, path = ""): Field[] {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault)
    return fieldsOf(schema.unwrap() as z.ZodType, path);
  // A group with a required field is set as a whole.
  if (schema instanceof z.ZodObject && (path === "" || schema.safeParse({}).success))
    return Object.entries(schema.shape).flatMap(([name, inner]) =>
      fieldsOf(inner, path === "" ? name : `${path}.${name}`),
    );
  const probes = schema instanceof z.ZodEnum ? schema.options : PROBES;
  return [{ path, values: probes.filter((value) => schema.safeParse(value).success) }];
}

/** Writes `value` into `group` below these keys. The laws use it in place of the merging that they test. */
export function put(
  group: Record<string, unknown>,
  [key = "", ...rest]: readonly string[],
  value: unknown,
): void {
  if (rest.length === 0) group[key] = value;
  else {
    group[key] ??= {};
    put(group[key] as Record<string, unknown>, rest, value);
  }
}
