/**
 * Transactions over lists (`append`) and over registers (`wr`). The responses tell the revision at which each value was
 * written, so the order of the versions is claimed and need not be guessed.
 */
import { z } from "zod";
import type { Entry, MicroOp, TransactionSignature } from "../../../checkers/transactions/transaction.ts";
import type { Json, Outcome, Signature } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { untyped, type Workload, type WorkloadFactory } from "../../../core/workload.ts";
import { inTurn } from "../../final-reads.ts";
import { transactionFunctions } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { readingBack } from "../../read-back.ts";
import {
  readsOf,
  type Shape,
  simplerTransactions,
  transactionLoad,
  transactionOptions,
  transactionSwarm,
  type Write,
} from "../../transactions/load.ts";
import { beforeWriting } from "../client/adapter.ts";
import type { KvApi, KvResponse } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { KeyValue, RangeRequest, RangeResponse, Revision } from "../client/request.ts";
import { type Guard, guarded } from "../guarded.ts";
import { txn, unchanged } from "../requests.ts";

const AppendOptions = z.strictObject({
  ...transactionOptions,
  group: int(1, 100).default(3).describe("keys of a group, which a range reads together"),
  ranges: share.default(0.2).describe("share of the reads that read a whole group"),
});

const WrOptions = AppendOptions.extend({
  optimistic: z
    .boolean()
    .default(true)
    .describe("read first, then write if nothing that was read has changed; otherwise both in one request"),
});

/** How a kind of transaction is made of requests. */
interface Kind {
  /** Also the prefix of its keys. */
  readonly name: string;
  readonly write: Write;
  /** The error if a guard does not hold. */
  readonly conflict: string;
  /** The value of a key that held `stored`, after the transaction's own writes. */
  valueAfter(stored: Json, own: readonly Json[]): Json;
  /** Of a transaction that writes: what is read `first` and must not change, and what is read `along` with the puts. */
  split(ops: readonly MicroOp[]): { readonly first?: readonly MicroOp[]; readonly along: readonly MicroOp[] };
}

export const append: WorkloadFactory<KvApi> = {
  name: "append",
  summary: "transactions that append to lists and read them are strictly serializable",
  simpler: simplerTransactions,
  swarm: { options: transactionSwarm },
  create: ({ options }) =>
    workloadOf(parseOptions("append", AppendOptions, options), {
      name: "append",
      write: "append",
      conflict: "a list changed meanwhile",
      valueAfter: (stored, own) => [...((stored ?? []) as readonly Json[]), ...own],
      // A list is the value of one key, so an append reads it and writes it back.
      split: (ops) => ({ first: ops.filter(([f]) => f === "append"), along: ops }),
    }),
};

export const wr: WorkloadFactory<KvApi> = {
  name: "wr",
  summary: "transactions that read and write registers are strictly serializable",
  simpler: simplerTransactions,
  swarm: { weight: 0.5, options: { ...transactionSwarm, optimistic: [true, false] } },
  create({ options }) {
    const { optimistic, ...shape } = parseOptions("wr", WrOptions, options);
    return workloadOf(shape, {
      name: "wr",
      write: "w",
      conflict: "a key changed meanwhile",
      valueAfter: (stored, own) => (own.length === 0 ? stored : (own.at(-1) as Json)),
      split(ops) {
        const reads = ops.filter(([f]) => f !== "w");
        return optimistic ? { first: reads, along: [] } : { along: reads };
      },
    });
  },
};

/** etcd takes 128 operations in one transaction. A report shows the read that misses a write, so fewer are better. */
const KEYS_PER_READ = 8;

function workloadOf(shape: Shape, kind: Kind): Workload<Signature, KvApi> {
  const { generator, models, durable } = transactionLoad(kind.write, shape);
  return untyped<TransactionSignature, KvApi>({
    name: kind.name,
    functions: () => transactionFunctions(kind.write, "k0", true),
    generator,
    // Every node gives the same, so any one is read.
    readBack: readingBack(durable, (keys) => inTurn(readsOf(keys, KEYS_PER_READ))),
    checkers: [...models, durable],
    open: (api) => ({ invoke: { txn: (ops) => run(api, kind, ops) }, close: () => api.close() }),
  });
}

async function run(api: KvApi, kind: Kind, ops: readonly MicroOp[]): Promise<Outcome<readonly MicroOp[]>> {
  const prefix = `${kind.name}/`;
  const writes = ops.filter(([f]) => f === kind.write);
  if (writes.length === 0)
    return attemptRead(async () => ok(answered(kind, ops, await readAll(api, prefix, ops), 0)));
  const { first, along } = kind.split(ops);
  return attemptWrite(async () => {
    const before = first === undefined ? NOTHING : await beforeWriting(readAll(api, prefix, first));
    // The store takes one put of a key.
    const puts = keysOf(writes).map((key) => {
      const own = writes.filter((op) => op[1] === key).map((op) => op[2] as Json);
      const value = JSON.stringify(kind.valueAfter(valueIn(before, key), own));
      return { kind: "put", key: prefix + key, value } as const;
    });
    const guards = guardsOf(prefix, first ?? [], before);
    const response = await guarded(api, [...rangesOf(prefix, along), ...puts], guards);
    if (!response.succeeded) return { type: "fail", error: kind.conflict };
    const seen = along.length === 0 ? before : found(prefix, along, response);
    return ok(answered(kind, ops, seen, response.header.revision));
  });
}

/** Keys of micro-operations on one key, once each, in order. */
function keysOf(ops: readonly MicroOp[]): string[] {
  return [...new Set(ops.flatMap((op) => (op[0] === "range" ? [] : [op[1] as string])))];
}

/** The bounds of ranges, once each, in order. */
function boundsOf(ops: readonly MicroOp[]): (readonly [from: string, to: string])[] {
  const bounds = ops.flatMap((op) => (op[0] === "range" ? [op[1] as readonly [string, string]] : []));
  return [...new Map(bounds.map((one) => [one[0], one])).values()];
}

/** Requests for all that micro-operations read, or will change. */
function rangesOf(prefix: string, ops: readonly MicroOp[]): RangeRequest[] {
  return [
    ...keysOf(ops).map((key) => ({ kind: "range", key: prefix + key }) as const),
    ...boundsOf(ops).map(
      ([from, to]) => ({ kind: "range", key: prefix + from, rangeEnd: prefix + to }) as const,
    ),
  ];
}

/** That no key of these micro-operations has changed since it was read, and none is new in their ranges. */
function guardsOf(prefix: string, ops: readonly MicroOp[], { values, revision }: Found): Guard[] {
  const isOlder = { target: "mod", result: "less", operand: revision + 1 } as const;
  return [
    ...keysOf(ops).map((key) => unchanged(prefix + key, values.get(key)?.modRevision ?? 0)),
    ...boundsOf(ops).map(([from, to]) => ({ key: prefix + from, rangeEnd: prefix + to, ...isOlder })),
  ];
}

/** What micro-operations have read, as of one revision. Keys without a value are missing. */
interface Found {
  readonly revision: Revision;
  readonly values: ReadonlyMap<string, KeyValue>;
  /** The keys that each range showed, by where it begins: one that was read alone as well need not be among them. */
  readonly ranges: ReadonlyMap<string, readonly string[]>;
}

const NOTHING: Found = { revision: 0, values: new Map(), ranges: new Map() };

function valueIn({ values }: Found, key: string): Json {
  return JSON.parse(values.get(key)?.value ?? "null") as Json;
}

async function readAll(api: KvApi, prefix: string, ops: readonly MicroOp[]): Promise<Found> {
  if (ops.length === 0) return NOTHING;
  return found(prefix, ops, await api.request(txn(rangesOf(prefix, ops))));
}

/** From the response to a transaction that begins with `rangesOf` these micro-operations. */
function found(prefix: string, ops: readonly MicroOp[], { responses, header }: KvResponse<"txn">): Found {
  const answers = responses
    .filter((response): response is RangeResponse => response.kind === "range")
    .map(({ kvs }) => kvs.map((kv) => [kv.key.slice(prefix.length), kv] as const));
  const ofRanges = answers.slice(keysOf(ops).length);
  return {
    revision: header.revision,
    values: new Map(answers.flat()),
    ranges: new Map(boundsOf(ops).map(([from], i) => [from, (ofRanges[i] ?? []).map(([key]) => key)])),
  };
}

/**
 * With what each read gave: the value as it was found, at its version, or with the transaction's own writes, which have
 * none yet. A write becomes a version by the `revision` of the transaction.
 */
function answered(kind: Kind, ops: readonly MicroOp[], seen: Found, revision: Revision): readonly MicroOp[] {
  const own = new Map<string, Json[]>();
  const read = (key: string): Entry => {
    const value = kind.valueAfter(valueIn(seen, key), own.get(key) ?? []);
    return own.has(key) ? [key, value] : [key, value, seen.values.get(key)?.modRevision ?? 0];
  };
  return ops.map((op): MicroOp => {
    if (op[0] === "range") {
      const [from, to] = op[1] as readonly [string, string];
      const written = [...own.keys()].filter((key) => key >= from && key < to);
      const keys = new Set([...(seen.ranges.get(from) ?? []), ...written]);
      return ["range", [from, to], [...keys].sort().map(read)];
    }
    const [f, key, value] = op as readonly [string, string, Json];
    if (f === "r") return ["r", ...read(key)];
    own.set(key, [...(own.get(key) ?? []), value]);
    return [kind.write, key, value, revision];
  });
}
