/**
 * Which values of a setting could name a program, image, module, file or host, going by its schema alone. Whatever the
 * schema does not prove harmless is guarded, so a new field is guarded until it is marked inert (core/plan/inert.ts).
 */
import { isDeepStrictEqual } from "node:util";
import type { z } from "zod";
import { inertMark } from "../../../core/plan/inert.ts";

/** A scalar, a list or an empty group, and the names that lead to it. A list is one value: it may be a command. */
export interface Leaf {
  readonly path: readonly string[];
  readonly value: unknown;
}

export interface Rule {
  /** Empty for a setting without a schema, whose strings are all guarded. */
  readonly schemas: readonly z.core.$ZodType[];
  /** Whether booleans are guarded. A switch of Faultline's own may lift a restriction; a system's chooses a variant. */
  readonly guardsSwitches: boolean;
}

type Definition = z.core.$ZodTypes["_zod"]["def"];

/** Schema types that never turn a number or a boolean into a string. */
const NEVER_TEXT = new Set([
  ...["number", "int", "bigint", "boolean", "enum", "literal", "null", "undefined", "never"],
  ...["array", "tuple", "object", "record"],
]);

/** No code of the schemas is run on `value`: a refinement may well try the program that it names. */
export function guardedValues(value: unknown, path: readonly string[], rule: Rule): readonly Leaf[] {
  const layers = rule.schemas.flatMap(layersOf);
  if (value === undefined || value === null) return [];
  const definitions = layers.map(definitionOf);
  if (definitions.some((each) => "defaultValue" in each && isDeepStrictEqual(each.defaultValue, value)))
    return [];
  if (layers.some((layer) => inertMark(layer) === false)) return leavesOf(value, path);
  const types = layers.filter((layer) => innerOf(layer).length === 0).map(definitionOf);
  if (types.length === 0 && rule.schemas.length > 0) return [];
  const takesText = types.some(({ type }) => !NEVER_TEXT.has(type));
  if (typeof value !== "object") {
    if (types.some((type) => valuesOf(type).includes(value))) return [];
    const isGuarded =
      takesText || typeof value === "string" || (typeof value === "boolean" && rule.guardsSwitches);
    return isGuarded ? [{ path, value }] : [];
  }
  if (takesText) return leavesOf(value, path);
  if (Array.isArray(value)) {
    const ofItems = { ...rule, schemas: types.flatMap(itemsOf) };
    return value.some((item) => guardedValues(item, path, ofItems).length > 0) ? [{ path, value }] : [];
  }
  return Object.entries(value).flatMap(([name, inner]) =>
    types.some((type) => takesAsText(type, name))
      ? leavesOf(inner, [...path, name])
      : guardedValues(inner, [...path, name], {
          ...rule,
          schemas: types.flatMap((type) => fieldOf(type, name)),
        }),
  );
}

export function leavesOf(value: unknown, path: readonly string[]): readonly Leaf[] {
  if (value === undefined) return [];
  const entries = typeof value === "object" && !Array.isArray(value) ? Object.entries(value ?? {}) : [];
  if (entries.length === 0) return [{ path, value }];
  return entries.flatMap(([name, inner]) => leavesOf(inner, [...path, name]));
}

function definitionOf(schema: z.core.$ZodType): Definition {
  return (schema as z.core.$ZodTypes)._zod.def;
}

/** A schema and all that it wraps or chooses from, except what is inert. */
function layersOf(schema: z.core.$ZodType): readonly z.core.$ZodType[] {
  return inertMark(schema) === true ? [] : [schema, ...innerOf(schema).flatMap(layersOf)];
}

function innerOf(schema: z.core.$ZodType): readonly z.core.$ZodType[] {
  const definition = definitionOf(schema);
  switch (definition.type) {
    case "union":
      return definition.options;
    case "intersection":
      return [definition.left, definition.right];
    case "lazy":
      return [definition.getter()];
    case "pipe":
      return [definitionOf(definition.in).type === "transform" ? definition.out : definition.in];
    default:
      return "innerType" in definition ? [definition.innerType] : [];
  }
}

function valuesOf(type: Definition): readonly unknown[] {
  if (type.type === "enum") return Object.values(type.entries);
  return type.type === "literal" ? type.values : [];
}

function itemsOf(type: Definition): readonly z.core.$ZodType[] {
  if (type.type === "tuple") return type.rest === null ? type.items : [...type.items, type.rest];
  return type.type === "array" ? [type.element] : [];
}

function fieldOf(type: Definition, name: string): readonly z.core.$ZodType[] {
  if (type.type === "record") return [type.valueType];
  return type.type === "object" && Object.hasOwn(type.shape, name)
    ? [type.shape[name] as z.core.$ZodType]
    : [];
}

/** Whether the name of a field is itself free text, as that of an environment variable is. */
function takesAsText(type: Definition, name: string): boolean {
  if (type.type === "record")
    return guardedValues(name, [], { schemas: [type.keyType], guardsSwitches: false }).length > 0;
  if (type.type !== "object" || Object.hasOwn(type.shape, name)) return false;
  return type.catchall !== undefined && definitionOf(type.catchall).type !== "never";
}
