/** Validates the arguments of `kv`, which may be untyped JavaScript, and converts between them and etcd's requests. */
import { z } from "zod";
import { UsageError } from "../../../core/usage-error.ts";
import { show } from "../../client-errors.ts";
import type { Bytes, Compare, KeyValue, RequestOp, TxnRequest } from "../../etcd/client/request.ts";
import type { KvEntry } from "./protocol.ts";

const NO_LEASE = "0";
/** As the end of a range, it means that there is no end. No key is smaller. */
const ALL = "\0";

const bytesOf = (text: string): Bytes => Buffer.from(text).toString("latin1");
const textOf = (bytes: Bytes): string => Buffer.from(bytes, "latin1").toString();

/** UTF-8 has no byte 255, so the last byte can always be raised. */
function rangeOf(prefix: Bytes): { readonly key: Bytes; readonly rangeEnd: Bytes } {
  if (prefix === "") return { key: ALL, rangeEnd: ALL };
  const rangeEnd = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  return { key: prefix, rangeEnd };
}

/** Returns a function that converts an argument, or throws UsageError. */
function argument<Out>(form: string, schema: z.ZodType<Out>): (method: string, given: unknown) => Out {
  return (method, given) => {
    const parsed = schema.safeParse(given);
    if (parsed.success) return parsed.data;
    throw new UsageError(`kv.${method} needs ${form}, but got ${show(given)}`);
  };
}

const Value = z.string().transform(bytesOf);
const Key = z.string().min(1).transform(bytesOf);
const Keys = z.union([
  Key.transform((key) => ({ key })),
  z.strictObject({ prefix: Value }).transform(({ prefix }) => rangeOf(prefix)),
]);
const Lease = z.string().regex(/^-?\d{1,19}$/);
const Count = z.int().min(0);

function comparison<Operand>(operand: z.ZodType<Operand>) {
  return z.union([
    operand.transform((equal) => ({ result: "equal", operand: equal }) as const),
    z.strictObject({ not: operand }).transform(({ not }) => ({ result: "not-equal", operand: not }) as const),
    z
      .strictObject({ above: operand })
      .transform(({ above }) => ({ result: "greater", operand: above }) as const),
    z
      .strictObject({ below: operand })
      .transform(({ below }) => ({ result: "less", operand: below }) as const),
  ]);
}

const OfCount = comparison(Count).optional();
const Condition = z
  .strictObject({
    key: Key,
    value: comparison(Value).optional(),
    version: OfCount,
    modRevision: OfCount,
    createRevision: OfCount,
  })
  // A condition on undefined must not be dropped, since the transaction would then always succeed.
  .refine((fields) => Object.keys(fields).length > 1 && !Object.values(fields).includes(undefined))
  .transform(({ key, value, version, modRevision, createRevision }): Compare[] =>
    [
      value && ({ key, target: "value", ...value } as const),
      version && ({ key, target: "version", ...version } as const),
      modRevision && ({ key, target: "mod", ...modRevision } as const),
      createRevision && ({ key, target: "create", ...createRevision } as const),
    ].filter((each) => each !== undefined),
  );

const Step: z.ZodType<RequestOp> = z.union([
  z
    .strictObject({ put: Key, value: Value, lease: Lease.default(NO_LEASE) })
    .transform(({ put, value, lease }) => ({ kind: "put", key: put, value, lease }) as const),
  z.strictObject({ delete: Keys }).transform((step) => ({ kind: "delete-range", ...step.delete }) as const),
  z.strictObject({ get: Keys }).transform(({ get }) => ({ kind: "range", ...get }) as const),
]);

export const keyOf = argument("a key that is a string and not empty", Key);
export const keysOf = argument('a key, or { prefix: "…" }', Keys);
export const storedValueOf = argument("a value that is a string", Value);
export const leaseOf = argument("the id of a lease, as kv.grant returns it", Lease);
export const secondsOf = argument("a whole number of seconds from 1 up", z.int().min(1));
export const readOptionsOf = argument(
  "options such as { revision: 7, serializable: true }",
  z.strictObject({ revision: Count.default(0), serializable: z.boolean().default(false) }),
);
export const putOptionsOf = argument(
  "options such as { lease: await kv.grant(10) }",
  z.strictObject({ lease: Lease.default(NO_LEASE) }),
);
export const watchOptionsOf = argument(
  "options such as { from: 7 }",
  z.strictObject({ from: Count.default(0) }),
);

const List = z.array(z.unknown()).default([]);
const partsOf = argument(
  "{ if: [conditions], then: [steps], else: [steps] }",
  z.strictObject({ if: List, then: List, else: List }),
);
const conditionOf = argument(
  'a condition such as { key: "a", value: "1" } or { key: "a", version: { above: 0 } }',
  Condition,
);
const stepOf = argument('a step such as { put: "a", value: "1" }, { delete: "a" } or { get: "a" }', Step);

export function transactionOf(given: unknown): TxnRequest {
  const parts = partsOf("txn", given);
  return {
    kind: "txn",
    compare: parts.if.flatMap((condition) => conditionOf("txn", condition)),
    success: parts.then.map((step) => stepOf("txn", step)),
    failure: parts.else.map((step) => stepOf("txn", step)),
  };
}

export function entryOf({ key, value, version, createRevision, modRevision, lease }: KeyValue): KvEntry {
  const entry = { key: textOf(key), value: textOf(value), version, createRevision, modRevision };
  return lease === NO_LEASE ? entry : { ...entry, lease };
}
