/** What operations become when one thing less is asked of them: see `ShrinkHints.simpler` and `standIns`. */
import type { EtcdOperation, EtcdRange, EtcdSignature, EtcdTxn } from "../../checkers/etcd/signature.ts";
import type { WatchRequest, WatchSignature } from "../../checkers/watch/signature.ts";
import type { Call } from "../../core/history/op.ts";
import { type Simpler, simplifier } from "../../core/workload.ts";
import { each, fewer, replaced, within } from "../simpler.ts";

export const simplerWatches = simplifier<WatchSignature>({
  txn: (txn) => within(txn, "changes", fewer(txn.changes)),
  delete: (keys) => replaced(keys, { end: "" }),
  watch: simplerWatching,
});

export const simplerKv = simplifier<EtcdSignature>({
  range: simplerRange,
  put: (put) => omitted(put, "previous", "lease"),
  delete: (keys) => omitted(keys, "previous", "end"),
  txn: simplerTxn,
  watch: simplerWatching,
});

/** A txn of one step and no condition is that step. */
export function kvStandIns({ f, value }: Call): Call[] {
  if (f !== "txn" || value === null) return [];
  const { compare = [], success: [step, another] = [] } = value as EtcdTxn;
  if (compare.length > 0 || step === undefined || another !== undefined) return [];
  const { kind, ...request } = step;
  return [{ f: kind, value: request }];
}

function simplerWatching(watching: WatchSignature["watch"]["in"]): Simpler<typeof watching>[] {
  const { watches } = watching;
  return [
    ...replaced(watching, { continues: false }),
    ...within(watching, "watches", [...fewer(watches), ...each(watches, simplerWatch)]),
    ...replaced(watching, { ask: [] }),
  ];
}

function simplerWatch(request: WatchRequest): Simpler<WatchRequest>[] {
  return [
    ...replaced(request, { start: 0 }),
    ...replaced(request, { filters: [] }, "without a filter"),
    ...replaced(request, { previous: false }),
    ...replaced(request, { progress: false }),
    ...replaced(request, { fragment: false }, "without fragments"),
  ];
}

function simplerRange<Range extends EtcdRange>(range: Range): Simpler<Range>[] {
  const order = range.sortTarget === undefined ? "sortOrder" : "sortTarget";
  return omitted(range, "limit", "revision", "serializable", "keysOnly", "countOnly", order, "end");
}

function simplerTxn<Txn extends EtcdTxn>(txn: Txn): Simpler<Txn>[] {
  const branch = (operations: readonly EtcdOperation[] = []) => [
    ...fewer(operations),
    ...each(operations, simplerOperation),
  ];
  const { compare = [], success, failure } = txn;
  return [
    ...omitted(txn, "failure", "compare"),
    ...within(txn, "compare", fewer(compare)),
    ...within(txn, "success", branch(success)),
    ...within(txn, "failure", branch(failure)),
  ];
}

function simplerOperation(operation: EtcdOperation): Simpler<EtcdOperation>[] {
  if (operation.kind === "txn") return simplerTxn(operation);
  if (operation.kind === "put") return omitted(operation, "previous", "lease");
  return operation.kind === "range" ? simplerRange(operation) : omitted(operation, "previous");
}

/** Fields without which a request still does and shows all that it did. */
const MANNERS: ReadonlySet<string> = new Set(["limit", "serializable", "keysOnly", "countOnly"]);

/** Without one of the optional fields that it has. */
function omitted<T extends object>(whole: T, ...fields: readonly (keyof T & string)[]): Simpler<T>[] {
  return fields.flatMap((field) => {
    const { [field]: left, ...value } = whole;
    return left === undefined
      ? []
      : { change: MANNERS.has(field) ? `without "${field}"` : undefined, value: value as T };
  });
}
