/** How a schema says which values a stored run, a report or a task on the queue may give it (docs/guides/security.md). */
import { z } from "zod";

/**
 * Marks a setting that names no program, image, module, file or host, so that a plan from data may set it freely.
 * Unmarked text counts only with a value that the project or the command line declares.
 */
export function inert<Schema extends z.ZodType>(schema: Schema): Schema {
  return schema.meta({ inert: true });
}

/** Undefined if the schema has no mark. `.meta({ inert: false })` guards a number or a switch as text is guarded. */
export function inertMark(schema: z.core.$ZodType): boolean | undefined {
  const mark = z.globalRegistry.get(schema)?.["inert"];
  return typeof mark === "boolean" ? mark : undefined;
}
