/**
 * The shared parts of the schemas of stored files. A stored type is derived from its schema, except for the contracts
 * here: `faultline/checkers` and the programs in containers import those, and must not depend on Zod.
 */
import { z } from "zod";
import type { Anomaly, Excused, Facts, Prefix, Verdict } from "../checker.ts";
import type { CallSite, FileOperation } from "../cluster/call-site.ts";
import type { ClusterEvent } from "../cluster.ts";
import { isObject } from "../history/json.ts";
import type { Json } from "../history/op.ts";
import type { PlanInput } from "../plan.ts";
import type { Checked, Omission, Scope } from "../scope.ts";

type Fields<T> = { readonly [Name in keyof Required<T>]: z.ZodType<T[Name]> };

/** Makes the schema of an interface. The call compiles only if it names every field, and accepts every value of `T`. */
export function schemaOf<T>() {
  return <Shape extends Fields<T> & z.ZodRawShape>(
    shape: Shape & (T extends z.output<z.ZodObject<Shape>> ? unknown : never),
  ): z.ZodType<T> => z.object(shape) as z.ZodType as z.ZodType<T>;
}

/** An object whose fields are free, or are checked where they are used. */
export function unchecked<T>(): z.ZodType<T> {
  return z.custom<T>(isObject, "is not a map");
}

/** An object with one field for each name. Unlike a record of an enum, it allows further names. */
export function byName<Name extends string, Value extends z.ZodType>(names: readonly Name[], value: Value) {
  return z.object(Object.fromEntries(names.map((name) => [name, value])) as Record<Name, Value>).readonly();
}

/** A number that need not be finite. JSON has null in its place, which is read as `meaning`. */
export function numberOr(meaning: number): z.ZodType<number> {
  return z
    .number()
    .nullable()
    .transform((value) => value ?? meaning);
}

/** Whatever was parsed from JSON is JSON. */
export const AnyJson: z.ZodType<Json> = z.custom<Json>();

/** A plan inside another file. It must pass the gate before it is run. */
export const UncheckedPlan = unchecked<PlanInput>();

export const ValiditySchema = z.enum(["valid", "invalid", "unknown"]);

const CheckedKind = z.enum(["checker", "operation", "fault", "case"]);

export const OmissionSchema = schemaOf<Omission>()({
  what: z.string(),
  why: z.string(),
  detail: z.string().exactOptional(),
  remedy: z.string().exactOptional(),
  remark: z.string().exactOptional(),
  isRequired: z.boolean().exactOptional(),
  isRoutine: z.boolean().exactOptional(),
  isFixed: z.boolean().exactOptional(),
  ofFault: z.string().exactOptional(),
  kind: CheckedKind.exactOptional(),
});

const CheckedSchema = schemaOf<Checked>()({
  what: z.string(),
  count: numberOr(0).default(0),
  guarantees: z.array(z.string()).readonly().exactOptional(),
  parts: z.array(z.string()).readonly().exactOptional(),
  unit: z.literal("injections").exactOptional(),
  kind: CheckedKind,
});

export const ScopeSchema = schemaOf<Scope>()({
  checked: z.array(CheckedSchema).readonly(),
  notCompared: z.array(OmissionSchema).readonly(),
  notTried: z.array(OmissionSchema).readonly(),
});

const Operation = z.object({ event: z.number(), text: z.string() });
const Order = z.array(Operation.extend({ state: z.string() })).readonly();

const PrefixSchema = schemaOf<Prefix>()({
  length: z.number(),
  before: z.string(),
  last: Order,
  order: Order.exactOptional(),
  next: z.array(Operation).readonly(),
  open: z.number(),
});

// A checker that is written in JavaScript may have left out the fields that have defaults.
const AnomalySchema = schemaOf<Anomaly>()({
  name: z.string(),
  guarantee: z.string().default(""),
  explanation: z.string(),
  witness: z.array(z.number()).readonly(),
  time: numberOr(Number.POSITIVE_INFINITY).exactOptional(),
  facts: unchecked<Facts>().exactOptional(),
  prefix: PrefixSchema.exactOptional(),
});

const ExcusedSchema = schemaOf<Excused>()({
  guarantee: z.string(),
  unit: z.string(),
  checked: numberOr(0),
  causes: z.record(z.string(), numberOr(0)),
  remedy: z.string().exactOptional(),
  isWhole: z.boolean().exactOptional(),
  isEssential: z.boolean().exactOptional(),
});

export const VerdictSchema = schemaOf<Verdict>()({
  checker: z.string(),
  guarantee: z.string().exactOptional(),
  validity: ValiditySchema,
  reason: z.string(),
  checked: numberOr(0).default(0),
  anomalies: z.array(AnomalySchema).readonly(),
  notCompared: z.array(OmissionSchema).readonly().exactOptional(),
  excused: z.array(ExcusedSchema).readonly().exactOptional(),
  parts: z.array(z.string()).readonly().exactOptional(),
  isUnexercised: z.boolean().exactOptional(),
  evidence: AnyJson.exactOptional(),
});

export const CallSiteSchema: z.ZodType<CallSite> = z.lazy(() =>
  schemaOf<CallSite>()({
    file: z.string(),
    line: z.number(),
    text: z.string(),
    functionId: z.number().exactOptional(),
    callers: z.array(CallSiteSchema).readonly().exactOptional(),
  }),
);

export const FileOperationSchema = schemaOf<FileOperation>()({
  time: z.number(),
  node: z.string(),
  call: z.string(),
  path: z.string(),
  from: z.string().exactOptional(),
  isAfterMessage: z.literal(true).exactOptional(),
  site: CallSiteSchema.exactOptional(),
  serves: z.number().nullable().exactOptional(),
  isAsked: z.literal(true).exactOptional(),
});

export const ClusterEventSchema = schemaOf<ClusterEvent>()({
  time: z.number(),
  node: z.string(),
  kind: z.string(),
  detail: z.custom<ClusterEvent["detail"]>().default({}),
});
