/**
 * Changes a few keys in ways that members might apply differently, and asks each member for the hash of its store:
 * transactions that read at old, compacted and future revisions, deletes, and compactions (etcd#18667, #19179).
 */

import { z } from "zod";
import { type ReplicaSignature, replicaChecker } from "../../../checkers/etcd/replica.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Functions } from "../../../core/script/functions.ts";
import type { Workload, WorkloadFactory } from "../../../core/workload.ts";
import { keyUnder, natural, PLAIN_READ } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { revisionOf, sendRead, sendWrite, txn } from "../requests.ts";
import { withScan } from "../scan.ts";
import { type Misses, missesAfter, revisionToCompact } from "./compacting.ts";

const Options = z.strictObject({
  keys: int(1, 1_000).default(10).describe("keys in the pool"),
  hashes: share.default(0.3).describe("share of the operations that request a hash"),
  every: int(1, 10_000)
    .default(10)
    .describe("hashes are requested at multiples of this revision, so that nodes can be compared"),
});
type Options = z.infer<typeof Options>;

const PREFIX = "replica/";
/** How often a member is asked at the end, and the time between. */
const ATTEMPTS = 20;
const PATIENCE = 200 * MILLISECOND;

type Memory = {
  readonly values: number;
  readonly head: number;
  readonly compacted: number;
  readonly misses: Misses;
};

export const replica: WorkloadFactory<KvApi> = {
  name: "replica",
  summary: "writes keys and reads a hash of each node's data: nodes at the same revision have the same hash",
  narrow: { every: 1 },
  revisions: ["revision", "at"],
  swarm: { weight: 0.5, leastNodes: 2, options: { keys: [2, 10, 50], every: [1, 10] } },
  create({ options }) {
    const parsed = parseOptions("replica", Options, options);
    const workload: Workload<ReplicaSignature, KvApi> = {
      name: "replica",
      functions,
      generator: stateful<ReplicaSignature, Memory>(
        { values: 0, head: 1, compacted: 0, misses: 0 },
        traffic(parsed),
      ),
      final: eachThread(
        stateful<ReplicaSignature, Last>({ head: 0, done: false, attempts: 0, due: 0 }, lastHash),
      ),
      checkers: [replicaChecker],
      open: (api) => ({
        invoke: {
          put: ({ key, value }) => sendWrite(api, { kind: "put", key, value }, revisionOf),
          delete: ({ key }) => sendWrite(api, { kind: "delete-range", key }, revisionOf),
          txn: ({ key, value, at }) =>
            sendWrite(
              api,
              txn([
                { kind: "put", key, value },
                { kind: "range", key, revision: at },
              ]),
              revisionOf,
            ),
          compact: ({ revision }) => sendWrite(api, { kind: "compact", revision }, () => null),
          head: () => sendRead(api, { kind: "range", key: PREFIX, countOnly: true }, revisionOf),
          hash: ({ revision }) =>
            sendRead(api, { kind: "hash-kv", revision }, ({ hash, compactRevision }) => ({
              hash,
              compactRevision,
            })),
        },
        close: () => api.close(),
      }),
    };
    return withScan(workload, PREFIX, (operation) => {
      if (operation.f === "delete") return [[operation.input.key, null]];
      return operation.f === "put" || operation.f === "txn"
        ? [[operation.input.key, operation.input.value]]
        : [];
    });
  },
};

function traffic({ keys, hashes, every }: Options): Behaviour<ReplicaSignature, Memory> {
  return {
    draw(memory, _thread, random) {
      const { values, head, compacted } = memory;
      if (random.chance(hashes)) {
        const revision = Math.max(1, head - (head % every));
        return { call: { f: "hash", value: { revision } }, memory };
      }
      const key = PREFIX + random.below(keys);
      const draw = random.below(100);
      if (draw < 15) return { call: { f: "delete", value: { key } }, memory };
      if (draw < 18) {
        const revision = revisionToCompact(head - random.below(30), head, memory.misses);
        return { call: { f: "compact", value: { revision } }, memory };
      }
      const after = { ...memory, values: values + 1 };
      const value = `v${values}`;
      if (draw < 60) return { call: { f: "put", value: { key, value } }, memory: after };
      const at = revisionToRead(head, compacted, random);
      return { call: { f: "txn", value: { key, value, at } }, memory: after };
    },
    learn(memory, event) {
      if (event.f === "compact") return { ...memory, misses: missesAfter(memory.misses, event.type) };
      if (event.type !== "ok") return memory;
      if (event.f === "hash") {
        const compacted = Math.max(memory.compacted, event.value.compactRevision);
        return { ...memory, compacted };
      }
      return { ...memory, head: Math.max(memory.head, event.value.revision) };
    },
  };
}

/** Mostly one that can be read; now and then one that is compacted, or still to come. */
function revisionToRead(head: number, compacted: number, random: Random): number {
  const draw = random.below(10);
  if (draw < 6) return random.between(Math.max(1, compacted), Math.max(1, head));
  if (draw < 8) return Math.max(1, compacted - random.below(3));
  return head + random.between(1, 20);
}

/** What a thread does at the end: read the head, then ask for the hash at it until its member has caught up. */
type Last = { readonly head: number; readonly done: boolean; readonly attempts: number; readonly due: Nanos };

const lastHash: Behaviour<ReplicaSignature, Last> = {
  draw(last, _thread, _random, { time }) {
    if (last.done || last.attempts === ATTEMPTS) return undefined;
    if (time < last.due) return { until: last.due };
    const memory = { ...last, attempts: last.attempts + 1 };
    const { head } = last;
    if (head === 0) return { call: { f: "head", value: null }, memory };
    return { call: { f: "hash", value: { revision: head } }, memory };
  },
  learn(last, event, { time }) {
    if (event.type === "invoke") return last;
    if (event.type !== "ok") return { ...last, due: time + PATIENCE };
    if (event.f === "head") return { ...last, head: event.value.revision };
    return { ...last, done: event.f === "hash" };
  },
};

function functions(): Functions<ReplicaSignature> {
  const put = z.strictObject({ key: keyUnder(PREFIX), value: z.string() });
  const key = `${PREFIX}0`;
  const atRevision = { argument: z.strictObject({ revision: natural.min(1) }), example: { revision: 2 } };
  return {
    put: { argument: put, draw: (serial) => ({ key, value: `v${serial}` }) },
    txn: { argument: put.extend({ at: natural }), example: { key, value: "new", at: 2 } },
    delete: { argument: put.pick({ key: true }), example: { key } },
    head: PLAIN_READ,
    hash: { ...atRevision, isRead: true },
    compact: atRevision,
  };
}
