/** Ranges, puts, deletes and transactions: what they do to the keys, and when the state forbids them. */
import type {
  Compare,
  DeleteRangeRequest,
  KeyValue,
  PutRequest,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  WatchEvent,
} from "../../client/request.ts";
import { COMPACTED, type Errors, FUTURE_REVISION, KEY_NOT_FOUND, LEASE_NOT_FOUND } from "./errors.ts";
import { commitAt, compare, contains, type State } from "./state.ts";

const ABSENT: KeyValue = { key: "", value: "", createRevision: 0, modRevision: 0, version: 0, lease: "0" };

/** One revision in the making. An operation that is refused does what it can, for a server that serves it anyway. */
export class Draft {
  readonly #state: State;
  readonly #errors: Errors;
  readonly #events: WatchEvent[] = [];
  #kvs: readonly KeyValue[];

  constructor(state: State, errors: Errors) {
    this.#state = state;
    this.#errors = errors;
    this.#kvs = state.head.kvs;
  }

  get after(): State {
    const { head } = this.#state;
    if (this.#events.length === 0) return this.#state;
    const commit = { revision: head.revision + 1, kvs: this.#kvs, events: this.#events, previous: head };
    return { ...this.#state, head: commit };
  }

  /** `seen` is the server's response, if there is one: it decides the order of keys that sort as equal. */
  run(op: RequestOp, seen?: ResponseOp): ResponseOp {
    switch (op.kind) {
      case "range":
        return this.#range(op, seen?.kind === "range" ? seen.kvs : []);
      case "put":
        return this.#put(op);
      case "delete-range":
        return this.#delete(op);
      case "txn":
        return this.#txn(op, seen?.kind === "txn" ? seen.responses : []);
    }
  }

  /** Comparisons see the state before the transaction, nested ones too. */
  #txn(txn: TxnRequest, seen: readonly ResponseOp[]): ResponseOp {
    const succeeded = txn.compare.every((comparison) => holds(comparison, this.#state.head.kvs));
    const responses = (succeeded ? txn.success : txn.failure).map((op, i) => this.run(op, seen[i]));
    return { kind: "txn", succeeded, responses };
  }

  #range(range: RangeRequest, seen: readonly KeyValue[]): RangeResponse {
    const { revision = 0, limit = 0 } = range;
    const { head, compacted } = this.#state;
    this.#errors.require(revision > head.revision, FUTURE_REVISION);
    this.#errors.require(revision > 0 && revision < compacted, COMPACTED);
    const all = (revision > 0 ? commitAt(head, revision).kvs : this.#kvs).filter(({ key }) =>
      contains(range, key),
    );
    const found = range.countOnly === true ? [] : all.filter((kv) => passes(range, kv));
    const page = limit > 0 ? pageOf(found, range, limit, seen) : sorted(found, range, seen);
    const kvs = range.keysOnly === true ? page.map((kv) => ({ ...kv, value: "" })) : page;
    return { kind: "range", kvs, more: page.length < found.length, count: all.length };
  }

  #put(put: PutRequest): ResponseOp {
    const { key, lease = "0", ignoreValue = false, ignoreLease = false } = put;
    const { head, leases } = this.#state;
    const before = this.#kvs.find((kv) => kv.key === key);
    this.#errors.require(lease !== "0" && !leases.has(lease), LEASE_NOT_FOUND);
    this.#errors.require((ignoreValue || ignoreLease) && before === undefined, KEY_NOT_FOUND);
    const kv: KeyValue = {
      key,
      value: ignoreValue ? (before?.value ?? "") : put.value,
      lease: ignoreLease ? (before?.lease ?? "0") : lease,
      createRevision: before?.createRevision ?? head.revision + 1,
      modRevision: head.revision + 1,
      version: (before?.version ?? 0) + 1,
    };
    this.#kvs = [...this.#kvs.filter((other) => other !== before), kv].sort((a, b) => compare(a.key, b.key));
    const previous = before === undefined ? {} : { prevKv: before };
    this.#events.push({ type: "put", kv, ...previous });
    return { kind: "put", ...(put.prevKv === true ? previous : {}) };
  }

  #delete(range: DeleteRangeRequest): ResponseOp {
    const doomed = this.#kvs.filter(({ key }) => contains(range, key));
    this.#kvs = this.#kvs.filter((kv) => !doomed.includes(kv));
    const modRevision = this.#state.head.revision + 1;
    for (const prevKv of doomed)
      this.#events.push({ type: "delete", kv: { ...ABSENT, key: prevKv.key, modRevision }, prevKv });
    return { kind: "delete-range", deleted: doomed.length, prevKvs: range.prevKv === true ? doomed : [] };
  }
}

function passes(range: RangeRequest, { modRevision, createRevision }: KeyValue): boolean {
  const within = (revision: number, least = 0, most = 0): boolean =>
    (least === 0 || revision >= least) && (most === 0 || revision <= most);
  return (
    within(modRevision, range.minModRevision, range.maxModRevision) &&
    within(createRevision, range.minCreateRevision, range.maxCreateRevision)
  );
}

const FIELDS = {
  key: "key",
  value: "value",
  version: "version",
  create: "createRevision",
  mod: "modRevision",
} as const;

/**
 * Without an order or a filter, etcd sorts only the first keys, one more than the limit. Its documentation does not say
 * what is right, so a server may also sort them all.
 */
function pageOf(
  kvs: readonly KeyValue[],
  range: RangeRequest,
  limit: number,
  seen: readonly KeyValue[],
): KeyValue[] {
  const { sortOrder = "none", minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
  const hasFilter = [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision].some(Boolean);
  const early = sorted(kvs.slice(0, limit + 1), range, seen).slice(0, limit);
  const isEarly = sortOrder === "none" && !hasFilter && early.every(({ key }, i) => key === seen[i]?.key);
  return isEarly ? early : sorted(kvs, range, seen).slice(0, limit);
}

function sorted(kvs: readonly KeyValue[], range: RangeRequest, seen: readonly KeyValue[]): KeyValue[] {
  const field = FIELDS[range.sortTarget ?? "key"];
  const sign = range.sortOrder === "descend" ? -1 : 1;
  const place = ({ key }: KeyValue): number => {
    const index = seen.findIndex((kv) => kv.key === key);
    return index < 0 ? seen.length : index;
  };
  return kvs.toSorted((a, b) => sign * compare(a[field], b[field]) || place(a) - place(b));
}

/** For every key of its interval. A missing key has all numbers 0, and no value that could be compared. */
export function holds(comparison: Compare, kvs: readonly KeyValue[]): boolean {
  const found = kvs.filter(({ key }) => contains(comparison, key));
  if (found.length === 0 && comparison.target === "value") return false;
  return (found.length === 0 ? [ABSENT] : found).every((kv) => {
    const order =
      comparison.target === "lease"
        ? compare(BigInt(kv.lease), BigInt(comparison.operand))
        : compare(kv[FIELDS[comparison.target]], comparison.operand);
    return { equal: order === 0, "not-equal": order !== 0, greater: order > 0, less: order < 0 }[
      comparison.result
    ];
  });
}

/** The operation itself and all in it, in both branches. */
export function partsOf(op: RequestOp): RequestOp[] {
  return op.kind === "txn" ? [op, ...[...op.success, ...op.failure].flatMap(partsOf)] : [op];
}
