/** What a history of etcd's key-value operations says: requests, and the answers to them. */
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { WatchSignature } from "../watch/signature.ts";

/** One existing key in a response. A field is missing if the response does not have it. */
export type EtcdEntry = {
  readonly key: string;
  readonly value?: Json;
  readonly createRevision?: number;
  readonly modRevision: number;
  readonly version?: number;
  /** "": attached to none. */
  readonly lease?: string;
};

/** A key, or the keys from `key` up to and without `end`; "\0" as the end stands for no end. */
export type EtcdKeys = { readonly key: string; readonly end?: string };

export type EtcdRange = EtcdKeys & {
  /** 0, or missing: none. */
  readonly limit?: number;
  /** The state to show; 0, or missing: the newest. */
  readonly revision?: number;
  /** Served by one member alone, from the past perhaps. Within a transaction it means nothing. */
  readonly serializable?: boolean;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  /** Missing: by key, ascending. A limit takes the first in that order. Equals come in any. */
  readonly sortOrder?: "ascend" | "descend";
  /** Means nothing without an order; missing: the key. */
  readonly sortTarget?: "key" | "version" | "create" | "mod" | "value";
};

export type EtcdPut = {
  readonly key: string;
  readonly value: Json;
  /** Missing, or "": none. */
  readonly lease?: string;
  /** Whether the answer tells what was there before. */
  readonly previous?: boolean;
};

export type EtcdDelete = EtcdKeys & { readonly previous?: boolean };

/**
 * What must hold of every key found; without any, of one whose numbers are 0 and whose lease is "", and no
 * comparison of its value holds.
 */
export type EtcdCompare = EtcdKeys & {
  readonly target: "value" | "version" | "create" | "mod" | "lease";
  readonly operator: "=" | "!=" | "<" | ">";
  readonly operand: string | number;
};

/** The two sides of a comparison, in a form that `<` orders. The id of a lease is a number in a text, and "" is 0. */
export function orderedSides<Actual>(
  { target, operand }: EtcdCompare,
  actual: Actual,
): [Actual | bigint, EtcdCompare["operand"] | bigint] {
  const areIds = target === "lease" && [actual, operand].every((each) => /^(-?\d+)?$/.test(String(each)));
  return areIds ? [BigInt(String(actual)), BigInt(operand)] : [actual, operand];
}

/** The operations of `success` one after another if all comparisons hold, else those of `failure`. */
export type EtcdTxn = {
  readonly compare?: readonly EtcdCompare[];
  readonly success?: readonly EtcdOperation[];
  readonly failure?: readonly EtcdOperation[];
};

/** A part of a transaction. The comparisons of one within another are made before anything is changed. */
export type EtcdOperation =
  | ({ readonly kind: "range" } & EtcdRange)
  | ({ readonly kind: "put" } & EtcdPut)
  | ({ readonly kind: "delete" } & EtcdDelete)
  | ({ readonly kind: "txn" } & EtcdTxn);

export type EtcdRangeResult = {
  readonly entries: readonly EtcdEntry[];
  /** Keys found, whatever the limit. */
  readonly count: number;
  readonly more?: boolean;
};
/** The previous entry: null if there was none, missing if the response does not say. */
export type EtcdPutResult = { readonly previous?: EtcdEntry | null };
export type EtcdDeleteResult = { readonly deleted: number; readonly previous?: readonly EtcdEntry[] };
export type EtcdTxnResult = { readonly succeeded: boolean; readonly results: readonly EtcdResult[] };

export type EtcdResult =
  | ({ readonly kind: "range" } & EtcdRangeResult)
  | ({ readonly kind: "put" } & EtcdPutResult)
  | ({ readonly kind: "delete" } & EtcdDeleteResult)
  | ({ readonly kind: "txn" } & EtcdTxnResult);

/** Of the store: after a change the one it made, else the one that was current. */
type At = { readonly revision: number };

export type EtcdSignature = {
  range: { in: EtcdRange; out: At & EtcdRangeResult };
  put: { in: EtcdPut; out: At & EtcdPutResult };
  delete: { in: EtcdDelete; out: At & EtcdDeleteResult };
  txn: { in: EtcdTxn; out: At & EtcdTxnResult };
  /** The revision before which the history may be forgotten. */
  compact: { in: number; out: Json };
  /** The value is the lease. To revoke one deletes the keys attached to it, all in one revision. */
  grant: { in: string; out: At };
  revoke: { in: string; out: At };
  /** The changes that watches delivered, including those whose writer never got a response. */
  watch: WatchSignature["watch"];
};

export type EtcdRecord = Operation<EtcdSignature>;

/** Whether a key is among those that a request spells with `key` and `end`. */
export function isAmong(key: string, { key: from, end }: EtcdKeys): boolean {
  if (end === undefined || end === "") return key === from;
  return key >= from && (end === "\0" || key < end);
}

/** Whether a response reports a change. */
export function hasChanged(result: EtcdResult): boolean {
  switch (result.kind) {
    case "range":
      return false;
    case "put":
      return true;
    case "delete":
      return result.deleted > 0;
    case "txn":
      return result.results.some(hasChanged);
  }
}

/** How a response differs from one result of the right kind for each request of its branch. Undefined if it fits. */
export function mismatchOf(txn: EtcdTxn, { succeeded, results }: EtcdTxnResult): string | undefined {
  const branch = (succeeded ? txn.success : txn.failure) ?? [];
  if (results.length !== branch.length) return `has ${results.length} results to ${branch.length} requests`;
  for (const [i, request] of branch.entries()) {
    const result = results[i];
    if (result?.kind !== request.kind) return `has the result of a ${result?.kind} to a ${request.kind}`;
    const inner = request.kind === "txn" ? mismatchOf(request, result as EtcdTxnResult) : undefined;
    if (inner !== undefined) return inner;
  }
  return undefined;
}

/** What a transaction is made of in the end. */
export type Part = Exclude<EtcdOperation, { readonly kind: "txn" }>;

/** All operations of a transaction in which it has a choice, those of both branches, however deep. */
export function* partsOf({ success = [], failure = [] }: EtcdTxn): Generator<Part> {
  for (const branch of [success, failure])
    for (const operation of branch) {
      if (operation.kind === "txn") yield* partsOf(operation);
      else yield operation;
    }
}

/** The operations that a response reports, those within transactions too, with their results. */
export function* stepsOf(
  record: EtcdRecord & { readonly type: "ok" },
): Generator<readonly [Part, EtcdResult]> {
  const { f } = record;
  if (f === "txn") yield* stepsOfTxn(record.input, record.output);
  else if (f === "range" || f === "put" || f === "delete")
    yield [{ kind: f, ...record.input } as Part, { kind: f, ...record.output } as EtcdResult];
}

function* stepsOfTxn(
  txn: EtcdTxn,
  { succeeded, results }: EtcdTxnResult,
): Generator<readonly [Part, EtcdResult]> {
  for (const [i, operation] of ((succeeded ? txn.success : txn.failure) ?? []).entries()) {
    const result = results[i];
    if (result === undefined) continue;
    if (operation.kind !== "txn") yield [operation, result];
    else if (result.kind === "txn") yield* stepsOfTxn(operation, result);
  }
}
