/** What a script may give as the `value` of an operation. Anything else would not be sent, or not as it was meant. */
import { z } from "zod";
import { groupBy } from "../../core/history/group.ts";
import type { Json } from "../../core/history/op.ts";
import type { Endpoint } from "./endpoints.ts";
import { examplesOf, listOf, type Part, partOf } from "./parts.ts";

/**
 * A shrunk run is a script too, so the document is followed only as far as the `typical` drawn value follows it. The
 * bounds and formats of values are left to the service, since a script may test them.
 */
export function argumentSchema({ parameters, body }: Endpoint, typical: Json): z.ZodType {
  const drawn = partOf(typical);
  const places = [...groupBy(parameters, (each) => each.in)].map(([place, own]) => {
    const fields = own.map(({ name, isRequired }) => {
      const isNeeded = (isRequired || place === "path") && partOf(drawn[place])[name] !== undefined;
      return [name, isNeeded ? PRESENT : z.unknown().optional()];
    });
    const schema = z.strictObject(Object.fromEntries(fields));
    return [place, schema.safeParse({}).success ? schema.optional() : schema];
  });
  const all = z.strictObject({
    ...Object.fromEntries(places),
    ...(body && { body: bodySchema(body.schema, partOf(drawn.body)) }),
  });
  return all.safeParse({}).success ? all.nullable() : all;
}

const PRESENT = z.unknown().refine((value) => value !== undefined, "it is required");

/** It refuses a text in place of a number or a boolean, unless the document itself suggests that text. */
function bodySchema(schema: Part, drawn: Part): z.ZodType {
  const typed = z.unknown().superRefine((given, context) => {
    for (const [name, value] of Object.entries(partOf(given))) {
      const field = partOf(partOf(schema.properties)[name]);
      const type = field.type === "integer" ? "number" : field.type;
      if (typeof value !== "string" || (type !== "number" && type !== "boolean")) continue;
      const suggested = [
        ...[field.default, ...listOf(field.enum), ...examplesOf(field)],
        ...examplesOf(schema).map((each) => partOf(each)[name]),
      ];
      if (typeof drawn[name] === type && suggested.every((each) => typeof each !== "string"))
        context.addIssue({ code: "custom", path: [name], message: `expected a ${type} without quotes` });
    }
  });
  return typed.optional();
}
