/** What an option of a system, a service or a workload declares about its values, with zod's `.meta()`. */
import { z } from "zod";

/** A guarantee that a value gives up, such as "durability", and a clause that says what may happen then. */
export interface Weakening {
  /** The name of the guarantee. */
  readonly guarantee: string;
  /** What may happen without it, as in "a power failure may lose acknowledged writes". */
  readonly risk: string;
}

/** The fields of a plan on which the meaning of an option may depend. */
export interface OptionContext {
  /** The number of nodes. */
  readonly nodes: number;
  /** The name of the workload. */
  readonly workload: string;
}

/** What an option declares about its values. */
export interface OptionMarks<Value, Options> {
  /** What this value gives up, although a run may pass its checks. A study warns of it. */
  givesUp?(
    value: Value,
    options: Options,
    plan: OptionContext,
  ): Weakening | readonly Weakening[] | false | undefined;
  /** Why this value leaves another option of its group without an effect, if it does. */
  overrides?(value: Value, option: string, options: Options): string | undefined;
}

/**
 * Does the same as `schema.meta(marks)`, but checks the types of the marks.
 *
 * @example
 * ```ts
 * const loss = { guarantee: "durability", risk: "a power failure may lose acknowledged writes" };
 * const options = z.object({
 *   fsync: markOption({ givesUp: (isOn) => !isOn && loss }, z.boolean().default(true)),
 * });
 * ```
 */
export function markOption<S extends z.ZodType, Options = unknown>(
  marks: NoInfer<OptionMarks<z.output<S>, Options>>,
  schema: S,
): S {
  return schema.meta({ ...marks });
}

/** Marks an option that gives up a guarantee with this one value. */
export function weakerAt<S extends z.ZodType>(weak: NoInfer<z.output<S>>, loss: Weakening, schema: S): S {
  return markOption<S>({ givesUp: (value) => value === weak && loss }, schema);
}

export const STALE_READS: Weakening = { guarantee: "linearizability", risk: "a read may return stale data" };
export const UNSYNCED_WRITES: Weakening = {
  guarantee: "durability",
  risk: "a power failure may lose acknowledged writes",
};
export const RENEWED_LEASES: Weakening = {
  guarantee: "lease expiry",
  risk: "each new leader restarts the TTL of every lease, and checkpoints prevent that only for a TTL above their interval, which is five minutes by default",
};

/** The parsed options of a system, a service or a workload. `prefix` begins their paths in a plan, as `etcd.` does. */
export interface OptionGroup {
  readonly prefix: string;
  readonly schema: z.ZodType | undefined;
  readonly values: unknown;
}

/** What the options of a group give up, each with the path of its option. */
export function weakeningsIn(
  group: OptionGroup,
  plan: OptionContext,
): (Weakening & { readonly path: string })[] {
  return optionsIn(group).flatMap(({ path, value, marks }) =>
    [marks.givesUp?.(value, group.values, plan) || []].flat().map((each) => ({ ...each, path })),
  );
}

/** Why the option at `path` has no effect, if another option of the group overrides it. */
export function overrideOf(path: string, group: OptionGroup): string | undefined {
  if (!path.startsWith(group.prefix)) return undefined;
  for (const other of optionsIn(group)) {
    const why = other.marks.overrides?.(other.value, path.slice(group.prefix.length), group.values);
    if (why !== undefined) return `${other.path} overrides it with ${why}`;
  }
  return undefined;
}

type Marks = OptionMarks<unknown, unknown>;

function optionsIn({
  prefix,
  schema,
  values,
}: OptionGroup): { path: string; value: unknown; marks: Marks }[] {
  return Object.entries(schema instanceof z.ZodObject ? schema.shape : {}).map(([name, option]) => ({
    path: prefix + name,
    value: Object(values)[name],
    marks: marksOf(option),
  }));
}

/** A mark may come before or after `.default()` and `.optional()`. */
function marksOf(schema: z.core.$ZodType): Marks {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  return { ...("innerType" in def && marksOf(def.innerType)), ...(z.globalRegistry.get(schema) as Marks) };
}
