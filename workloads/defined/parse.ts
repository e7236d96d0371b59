/** Validates a workload's definition, which may be untyped JavaScript, and normalizes it. */

import { z } from "zod";
import type { FinalProperty, Functions } from "../../checkers/properties/final-state.ts";
import type { Invariant } from "../../checkers/properties/invariant.ts";
import { mistake, type Property } from "../../checkers/properties/property.ts";
import type { SequentialModel } from "../../checkers/properties/sequential-model.ts";
import { FINAL } from "../../checkers/properties/settling.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import type { Intended } from "../../core/plan/case.ts";
import { suggestion } from "../../core/plan/names.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { REPLY_BYTES } from "../reply-limits.ts";
import { type ArgumentSource, isUnique } from "./arguments.ts";
import type { DefinedOperation } from "./definition.ts";
import { linkedArguments, requireMakers } from "./links.ts";
import type { Links } from "./made.ts";

type Callback = (...args: unknown[]) => unknown;

export interface ParsedOperation {
  readonly f: string;
  readonly writes: boolean;
  readonly args: ArgumentSource;
  /** Draws the arguments that are most likely to be accepted, if some are. */
  readonly typical?: ArgumentSource["draw"];
  readonly links: Links;
  /** Whether its `args` have the field `user`. */
  readonly namesUser?: boolean;
  readonly weight: number;
  readonly retries: number;
  readonly run: Callback;
  readonly invariants: readonly Invariant[];
}

export interface ParsedWorkload {
  readonly name: string;
  readonly summary: string | undefined;
  readonly service: string | undefined;
  readonly connect: Callback | undefined;
  readonly setup: Callback | undefined;
  readonly login: Callback | undefined;
  readonly loggedOut: Callback | undefined;
  readonly users: number;
  readonly maxReplyBytes: number;
  readonly openapi: ParsedOpenApi | undefined;
  readonly operations: readonly ParsedOperation[];
  readonly functions: Functions;
  readonly final:
    | {
        readonly read: Callback;
        readonly properties: readonly FinalProperty[];
        readonly withinMs: number;
        readonly stableMs: number;
      }
    | undefined;
  readonly intended: Intended;
  readonly compareEndState: boolean | undefined;
  readonly needsWrites: boolean | undefined;
  readonly model: SequentialModel | undefined;
}

export type ParsedOpenApi = z.infer<typeof OpenApiFields> & { readonly where: string };

const NAME = /^[A-Za-z0-9][\w-]*$/;
const OPERATIONS = "({ read, write }) => ({ add: write({ args, run }) })";
/** Names that an operation cannot have: the function of the final read, and the plan's options beside the weights. */
const RESERVED: readonly string[] = [FINAL, "withinMs", "stableMs"];
/** The limit for waits: an hour. */
const LONGEST_WAIT_MS = 3_600_000;
export const WITHIN_MS = 30_000;

const isFunction = (value: unknown): boolean => typeof value === "function";
const callback = (form = "a function") => z.custom<Callback>(isFunction, `must be ${form}`);
const ChecksField = z.custom<Callback | { readonly [name: string]: Callback }>(
  (value) =>
    isFunction(value) ||
    (Object.keys(Object(value)).length > 0 && Object.values(Object(value)).every(isFunction)),
  "must be a function, or an object of functions by the names of their properties",
);
export const Wait = z.number(`must be a number from 0 to ${LONGEST_WAIT_MS}`).min(0).max(LONGEST_WAIT_MS);
export const Weight = z.number("must be a number of at least 0").min(0);

const WorkloadFields = z.object({
  name: z.string("must consist of letters, digits and dashes").regex(NAME),
  summary: z.string("must be a string").optional(),
  service: z.string("must be the name of a service").optional(),
  connect: callback().optional(),
  setup: callback().optional(),
  operations: callback(`a function: ${OPERATIONS}`).optional(),
  login: callback().optional(),
  loggedOut: callback().optional(),
  users: z.int("must be a whole number from 1 to 100").min(1).max(100).default(1),
  maxReplyBytes: z
    .int(`must be a whole number from 1 to ${REPLY_BYTES.most}`)
    .min(1)
    .max(REPLY_BYTES.most)
    .default(REPLY_BYTES.usual),
  openapi: z.unknown().optional(),
  final: z.unknown().optional(),
  model: z.unknown().optional(),
  intended: z.unknown().default({}),
  compareEndState: z.boolean("must be true or false").optional(),
  needsWrites: z.boolean("must be true or false").optional(),
});
const Names = z.array(z.string("must be a string"), "must be a list of strings").default([]);
const OpenApiFields = z.object({
  file: z.union([z.string(), z.instanceof(URL)], "must be the path of a file").optional(),
  route: z.string("must be a path of the service, such as /openapi.json").startsWith("/").optional(),
  base: z
    .string("must be a path, such as /api")
    .regex(/^(\/|$)/)
    .optional(),
  tags: Names,
  paths: Names,
  exclude: Names,
  values: z.record(z.string(), z.unknown(), "must be an object of arguments by their names").default({}),
});
const IntendedFields = z.object({
  varying: Names,
  staleMs: Wait.optional(),
  partial: Names,
  repeated: Names,
  lost: Names,
});
const ReadFields = z.object({
  args: z.unknown().optional(),
  weight: Weight.default(1),
  run: callback(),
  invariant: ChecksField.optional(),
});
const WriteFields = ReadFields.extend({
  retries: z.int("must be a whole number of at least 0").min(0).default(0),
});
const FinalFields = z.object({
  read: callback(),
  check: ChecksField,
  withinMs: Wait.default(WITHIN_MS),
  stableMs: Wait.default(1_000),
});
const ModelFields = z.object({
  init: z.custom<unknown>((value) => value !== undefined, "must be the state at the start"),
  key: z.string("must be the name of an argument").optional(),
  step: z.record(z.string(), callback(), "must be an object of functions by the names of operations"),
});

/** Throws UsageError. */
export function parseWorkload(definition: unknown): ParsedWorkload {
  const title = `workload ${Object(definition).name ?? "without a name"}`;
  const { name, summary, service, connect, setup, login, loggedOut, users, ...given } = fieldsOf(
    WorkloadFields,
    definition,
    title,
    ": ",
  );
  const openapi = given.openapi === undefined ? undefined : openApiOf(given.openapi, `${title}: openapi`);
  const operations =
    given.operations === undefined ? [] : operationsOf(given.operations, `${title}: operations`, users);
  if (openapi === undefined && operations.length === 0)
    throw new UsageError(`${title} has no operation; add operations: ${OPERATIONS}, or openapi`);
  if (openapi === undefined) requireMakers(title, operations, setup !== undefined);
  else if (given.model !== undefined)
    throw new UsageError(
      `${title}: a model has no steps for the operations of openapi; give it a workload of its own`,
    );
  const namesOf = (some: readonly ParsedOperation[]): string[] => some.map(({ f }) => f);
  const functions = {
    all: namesOf(operations),
    writes: namesOf(operations.filter(({ writes }) => writes)),
    retried: namesOf(operations.filter(({ retries }) => retries > 0)),
  };
  const final = given.final === undefined ? undefined : finalOf(given.final, `${title}: final`);
  const model = given.model === undefined ? undefined : modelOf(given.model, `${title}: model`, functions);
  return {
    name,
    summary,
    service,
    connect,
    setup,
    login,
    loggedOut,
    users,
    maxReplyBytes: given.maxReplyBytes,
    openapi,
    operations,
    functions,
    final,
    model,
    intended: fieldsOf(IntendedFields, given.intended, `${title}: intended`),
    compareEndState: given.compareEndState,
    needsWrites: given.needsWrites,
  };
}

function openApiOf(given: unknown, where: string): ParsedOpenApi {
  const parsed = fieldsOf(
    OpenApiFields,
    typeof given === "string" || given instanceof URL ? { file: given } : given,
    where,
  );
  if ((parsed.file === undefined) === (parsed.route === undefined) || /^https?:/.test(String(parsed.file)))
    throw new UsageError(`${where} needs either { file: "./openapi.yaml" } or { route: "/openapi.json" }`);
  return { ...parsed, where };
}

function operationsOf(build: Callback, where: string, users: number): ParsedOperation[] {
  const builder = (kind: DefinedOperation["kind"]) => (definition: unknown) => ({ kind, definition });
  let built: unknown;
  try {
    built = build({ read: builder("read"), write: builder("write") });
  } catch (error) {
    throw mistake(where, error);
  }
  const entries = Object.entries(Object(built));
  if (entries.length === 0) throw new UsageError(`${where} returned no operation; write ${OPERATIONS}`);
  const names = new Map(entries.map(([f, each]) => [each, f]));
  return entries.map(([f, each]) => {
    const operation = operationOf(f, each, `${where}.${f}`, names);
    if (users === 1) return operation;
    const sample = operation.args.draw(seededRandom(0), 1);
    if (
      typeof sample !== "object" ||
      Array.isArray(sample) ||
      Object.keys(fields(sample))[0]?.startsWith("$")
    )
      throw new UsageError(
        `${where}.${f}.args must be an object, since it also holds the user; write args: { value: … }`,
      );
    return { ...operation, namesUser: "user" in fields(sample) };
  });
}

function operationOf(
  f: string,
  built: unknown,
  where: string,
  names: ReadonlyMap<unknown, string>,
): ParsedOperation {
  if (RESERVED.includes(f) || f in Object.prototype)
    throw new UsageError(`${where}: that name is taken; choose another`);
  const { kind, definition } = Object(built) as Partial<DefinedOperation>;
  if (kind !== "read" && kind !== "write")
    throw new UsageError(`${where} must be made with read({ run }) or write({ run })`);
  const parsed =
    kind === "write"
      ? fieldsOf(WriteFields, definition, where)
      : { ...fieldsOf(ReadFields, definition, where), retries: 0 };
  const { weight, retries, run, invariant = {} } = parsed;
  const { args, links } = linkedArguments(where, "args", parsed.args ?? null, names);
  if (!isUnique(args) && retries > 0)
    throw new UsageError(
      `${where} has retries, but no argument distinguishes a retry from another call; add id: uniqueId to its args`,
    );
  const invariants = propertiesOf<[Json, Json]>(invariant, `${where}.invariant`).map((each) => ({
    ...each,
    f,
  }));
  return { f, writes: kind === "write", args, links, weight, retries, run, invariants };
}

function finalOf(given: unknown, where: string): ParsedWorkload["final"] {
  const { check, ...rest } = fieldsOf(FinalFields, given, where);
  return { ...rest, properties: propertiesOf(check, `${where}.check`) };
}

function modelOf(given: unknown, where: string, { all, writes }: Functions): SequentialModel {
  const { init, key, step } = fieldsOf(ModelFields, given, where);
  const stray = Object.keys(step).find((f) => !all.includes(f));
  if (stray !== undefined)
    throw new UsageError(`${where}.step.${stray} is no operation; ${suggestion(stray, all)}`);
  const missing = writes.find((f) => !Object.hasOwn(step, f));
  if (missing !== undefined)
    throw new UsageError(
      `${where}.step lacks the write ${missing}; if it does not change the model, add ${missing}: (state) => ({ state })`,
    );
  return { where, init, key, step };
}

function propertiesOf<Subject extends unknown[]>(
  checks: z.infer<typeof ChecksField>,
  where: string,
): Property<Subject>[] {
  if (typeof checks === "function") return [{ name: undefined, where, check: checks }];
  return Object.entries(checks).map(([name, check]) => ({
    name,
    where: `${where}[${JSON.stringify(name)}]`,
    check,
  }));
}

/** Parses strictly, so that a misspelt field is not taken for a missing one. */
function fieldsOf<Schema extends z.ZodObject>(
  schema: Schema,
  given: unknown,
  where: string,
  separator = ".",
): z.infer<Schema> {
  const known = Object.keys(schema.shape);
  if (typeof given !== "object" || given === null)
    throw new UsageError(`${where} must be an object: { ${known.join(", ")} }`);
  const stray = Object.keys(given).find((field) => !known.includes(field));
  if (stray !== undefined)
    throw new UsageError(`${where} has no field ${stray}; ${suggestion(stray, known)}`);
  const { data, error } = schema.safeParse(given);
  const [issue] = error?.issues ?? [];
  if (issue !== undefined)
    throw new UsageError(`${where}${separator}${issue.path.join(".")} ${issue.message}`);
  return data as z.infer<Schema>;
}
