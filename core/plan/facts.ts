/** What the rest of Faultline needs to know about a field of a plan. Each field states it where it is declared. */
import { z } from "zod";

export interface Facts {
  /** Where the first screen of a report lists a value that is not the default. */
  readonly listed: "first" | "last" | "never";
  /**
   * Whether the value limits the hunt that tests a fix. `ifGiven` means that a user must have given the value to a
   * search, since the value in a single plan may have been drawn or shrunk.
   */
  readonly limitsHunt: "always" | "ifGiven" | "never";
  /** Whether the field says what boots. */
  readonly boots: boolean;
  /** Whether the field stays when a run is turned into a script of calls. */
  readonly isRecorded: boolean;
  /** What the field decides, if a script decides that too. src/run/idle-fields.ts says when the script prevails. */
  readonly decides?: "length" | "arrivals" | "pace" | "faultTimes" | "faultEnds" | "targets" | "stepTimes";
  /** What the field needs to have an effect. With `ownRule`, src/run/idle-settings.ts needs a rule for the field. */
  readonly needs: "nothing" | "simulator" | "programs" | "pacing" | "ownRule";
}

const USUAL = { limitsHunt: "ifGiven", boots: false, isRecorded: true, needs: "nothing" } as const;

/** The facts that follow from the role of a field. */
export const ROLES = {
  /** What runs and where. The head of a report shows it. */
  name: { ...USUAL, listed: "never", limitsHunt: "never", boots: true },
  /** Any other part of what boots. */
  system: { ...USUAL, listed: "first", boots: true },
  /** A condition under which the system is tested, and which may explain a failure. */
  condition: { ...USUAL, listed: "first" },
  /** The size of the load or of the faults, which rarely explains a failure. */
  size: { ...USUAL, listed: "last" },
  /** How Faultline conducts the run. */
  control: { ...USUAL, listed: "never" },
  /** The course of one run, which says nothing about other runs. */
  course: { ...USUAL, listed: "never", limitsHunt: "never" },
} satisfies Record<string, Facts>;

/** Lets the compiler demand the facts of a field, and its rule. The property exists only in the type. */
export type Declared<Need = Facts["needs"]> = { readonly "~needs": Need };

export const marks = z.registry<{ facts?: Facts; spelling?: Spelling | object }>();

/** Declares a field by its role, the facts in which it differs from that role, its schema and its description. */
export function setting<Need extends Facts["needs"] = "nothing">(
  role: keyof typeof ROLES,
  facts?: Partial<Omit<Facts, "needs"> & { needs: Need }>,
): <S extends z.ZodType>(schema: S, description: string) => S & Declared<NoInfer<Need>> {
  const all: Facts = { ...ROLES[role], ...facts };
  return (schema: z.ZodType, text) => schema.describe(text).register(marks, { facts: all }) as never;
}

/** Like `z.strictObject`, but a field without its facts does not compile. */
export const declaredFields: <Shape extends Record<string, z.ZodType & Declared>>(
  shape: Shape,
) => z.ZodObject<Shape, z.core.$strict> = z.strictObject;

/** The text that users may write in place of a value, such as `1m30s`, `kill,pause` or `2n`. */
export type Spelling = "seconds" | "milliseconds" | "number" | "list" | "faults" | "threads";

/** Marks a value at any depth of a plan. For a list of maps, `spelling` is the schema by which users write an entry. */
export function spelled<S extends z.ZodType>(spelling: Spelling | z.ZodObject, schema: S): S {
  marks.add(schema as z.ZodType, { spelling });
  return schema;
}

export const seconds = (schema: z.ZodNumber): z.ZodNumber => spelled("seconds", schema);

/** The paths of the marked values below `schema`. In a path, `*` stands for each entry of a list. */
export function spelledPaths(schema: z.core.$ZodType, path: readonly string[] = []): [string, Spelling][] {
  const mark = marks.get(schema)?.spelling;
  if (typeof mark === "string") return [[path.join("."), mark]];
  if (mark instanceof z.ZodObject) return spelledPaths(mark, [...path, "*"]);
  if (schema instanceof z.ZodObject)
    return Object.entries(schema.shape).flatMap(([name, inner]) => spelledPaths(inner, [...path, name]));
  const { def } = (schema as z.core.$ZodTypes)._zod;
  return "innerType" in def ? spelledPaths(def.innerType, path) : [];
}
