/**
 * A key-value store with revisions: etcd's operations on a small pool of keys, as its own robustness tests mix
 * them (etcd-io/etcd, tests/robustness/traffic), with serializable reads, ranges, deletes of ranges, leases, and
 * transactions within transactions.
 *
 * Every value is written at most once, every reply tells its revision, and all are replayed in the order of these.
 */
import { z } from "zod";
import { etcdChecker } from "../../../checkers/etcd/checker.ts";
import type { EtcdOperation, EtcdSignature } from "../../../checkers/etcd/signature.ts";
import { recordedWatches, translated } from "../../../checkers/etcd/watches.ts";
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import type { Client } from "../../../core/client.ts";
import { concat, concurrencyLimit, weightedMix } from "../../../core/generator/combinators.ts";
import { int } from "../../../core/plan/bounds.ts";
import type { Runtime } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import {
  untyped,
  type Workload,
  type WorkloadFactory,
  type WorkloadOptions,
} from "../../../core/workload.ts";
import { finalRead } from "../../final-reads.ts";
import { parseOptions } from "../../options.ts";
import type { KvApi } from "../client/api.ts";
import type { ResponseOp } from "../client/request.ts";
import { patience } from "../client/wait-limit.ts";
import { revisionOf, sendRead, sendWrite } from "../requests.ts";
import { kvStandIns, simplerKv } from "../simpler.ts";
import { awaitUnfinished, follow, followAll } from "../watch/following.ts";
import { WatchClient } from "../watch/watch-client.ts";
import { kvFunctions } from "./kv-functions.ts";
import { ALL_KEYS, kvLoad, PREFIX } from "./kv-load.ts";
import { requestOf, resultOf } from "./kv-requests.ts";

const weight = z.number().int().min(0).max(1000);
const Options = z.strictObject({
  keys: int(1, 1000).default(10).describe("keys in the pool"),
  get: weight.default(15).describe("weight of reads of one key"),
  staleGet: weight.default(10).describe("weight of serializable reads of one key"),
  getAt: weight.default(5).describe("weight of reads of one key at an old revision"),
  range: weight.default(8).describe("weight of reads of all keys"),
  staleRange: weight.default(5).describe("weight of serializable reads of all keys"),
  list: weight
    .default(5)
    .describe("weight of reads with a limit, an order, keys only, a count or an old revision"),
  put: weight.default(22).describe("weight of puts"),
  delete: weight.default(8).describe("weight of deletes of one key"),
  deleteRange: weight.default(2).describe("weight of deletes of a few keys"),
  update: weight.default(10).describe("weight of puts that compare the key's mod revision"),
  txn: weight.default(10).describe("weight of transactions of several operations"),
  grant: weight.default(2).describe("weight of lease grants; these leases never expire"),
  leasedPut: weight.default(4).describe("weight of puts under a lease"),
  revoke: weight.default(2).describe("weight of revocations"),
  compact: weight.default(2).describe("weight of compactions"),
  watch: weight.default(15).describe("weight of watches of all keys; 0 for none"),
});
type Options = z.infer<typeof Options>;

/** Seconds: no lease expires in any run. */
const FOR_EVER = 1_000_000;

/**
 * How long one operation watches, and what share of the threads at most: the others are to work. What a watch tells of
 * writes that were never answered spares the checker from guessing who made which revision.
 */
const LIFETIME_MS = 3_000;
const WATCHERS = 1 / 3;

export const kvWorkload: WorkloadFactory<KvApi> = {
  name: "kv",
  summary: "reads, writes, transactions, leases and compactions match a single copy of etcd's store",
  simpler: simplerKv,
  standIns: kvStandIns,
  revisions: ["revision", "start", "until", "operand", "compact"],
  swarm: {
    weight: 5,
    options: {
      keys: [2, 4, 10, 30],
      getAt: [0, 5, 20],
      list: [5, 20],
      delete: [2, 8, 20],
      deleteRange: [0, 2, 10],
      txn: [0, 10, 40],
      leasedPut: [0, 4, 20],
      revoke: [2, 8],
      compact: [0, 2, 10],
    },
  },
  create(options) {
    const parsed = parseOptions("kv", Options, options.options);
    const { keys: _, watch, ...weights } = parsed;
    if (Object.values(weights).every((share) => share === 0))
      throw new UsageError(
        `workload kv: wrong options: ${Object.keys(weights).join(", ")}: all weights are 0`,
      );
    return untyped(create(parsed, options));
  },
};

function create(
  { keys: count, watch, ...weights }: Options,
  { concurrency, timeout, initialRevisions = 0, isScripted = false }: WorkloadOptions,
): Workload<EtcdSignature, KvApi> {
  const keys = Array.from({ length: count }, (_, i) => `${PREFIX}${i}`);
  const follower = concurrencyLimit(
    Math.floor(concurrency * WATCHERS),
    follow<EtcdSignature>(ALL_KEYS, patience(LIFETIME_MS, timeout)),
  );
  const shares = Object.values(weights).reduce((sum, share) => sum + share, 0);
  const ranges = [ALL_KEYS, ...keys.map((key) => ({ key }))].map((value) =>
    finalRead<EtcdSignature>({ f: "range", value }),
  );
  const rest = followAll<EtcdSignature>(
    ALL_KEYS,
    { f: "range", value: { ...ALL_KEYS, countOnly: true } },
    isScripted,
  );
  return {
    name: "kv",
    waits: ["watch"],
    functions: kvFunctions,
    generator: weightedMix([shares, kvLoad(weights, keys)], [watch, follower]),
    final: concurrencyLimit(1, concat(...ranges, ...(watch > 0 ? [rest] : []))),
    readBack: awaitUnfinished(translated),
    settlesWithin: LONGEST_SILENCE,
    checkers: [
      etcdChecker(1 + initialRevisions, true),
      ...(watch > 0 ? [recordedWatches(1 + initialRevisions)] : []),
    ],
    open: (api, _process, runtime) => open(api, runtime),
  };
}

function open(api: KvApi, runtime: Runtime): Client<EtcdSignature> {
  const watches = new WatchClient(api, runtime, { hasLeases: true });
  const send = async <Kind extends EtcdOperation["kind"]>(
    how: typeof sendWrite,
    operation: EtcdOperation & { readonly kind: Kind },
  ) =>
    how(api, requestOf<Kind>(operation), (answer) => ({
      ...revisionOf(answer),
      ...resultOf<Kind>(operation, answer as ResponseOp),
    }));
  return {
    invoke: {
      watch: watches.invoke.watch,
      range: (value) => send(sendRead, { kind: "range", ...value }),
      put: (value) => send(sendWrite, { kind: "put", ...value }),
      delete: (value) => send(sendWrite, { kind: "delete", ...value }),
      txn: (value) => send(sendWrite, { kind: "txn", ...value }),
      compact: (revision) => sendWrite(api, { kind: "compact", revision }, () => null),
      grant: (id) => sendWrite(api, { kind: "lease-grant", id, ttl: FOR_EVER }, revisionOf),
      revoke: (id) => sendWrite(api, { kind: "lease-revoke", id }, revisionOf),
    },
    close: () => watches.close(),
  };
}
