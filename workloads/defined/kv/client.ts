/** The methods of `kv`, as requests of etcd's API. They are functions without `this`, so they may be destructured. */
import { txn, unchanged } from "../../etcd/requests.ts";
import type { KvCalls } from "./calls.ts";
import type { Kv, KvEvent, KvKeys, KvReadOptions } from "./protocol.ts";
import {
  entryOf,
  keyOf,
  keysOf,
  leaseOf,
  putOptionsOf,
  readOptionsOf,
  secondsOf,
  storedValueOf,
  transactionOf,
  watchOptionsOf,
} from "./requests.ts";

export function kvOf(calls: KvCalls): Kv {
  const get = async (keys: KvKeys, options: KvReadOptions = {}) => {
    const range = keysOf("get", keys);
    const { revision, serializable } = readOptionsOf("get", options);
    const request = { kind: "range", ...range, ...(revision > 0 && { revision }), serializable } as const;
    const entries = (await calls.send("get", request)).kvs.map(entryOf);
    return typeof keys === "string" ? entries[0] : entries;
  };
  return {
    get: get as Kv["get"],
    async put(key, value, options = {}) {
      const fields = { key: keyOf("put", key), value: storedValueOf("put", value) };
      const { header } = await calls.send("put", { kind: "put", ...fields, ...putOptionsOf("put", options) });
      return header.revision;
    },
    async delete(keys) {
      return (await calls.send("delete", { kind: "delete-range", ...keysOf("delete", keys) })).deleted;
    },
    async update(name, change) {
      const key = keyOf("update", name);
      const [old] = (await calls.send("update", { kind: "range", key })).kvs;
      const value = storedValueOf("update", change(old && entryOf(old).value));
      const put = { kind: "put", key, value, ...(old && { lease: old.lease }) } as const;
      return (await calls.send("update", txn([put], [unchanged(key, old?.modRevision ?? 0)]))).succeeded;
    },
    async txn(transaction) {
      const { succeeded, header, responses } = await calls.send("txn", transactionOf(transaction));
      const entries = responses.flatMap((each) => (each.kind === "range" ? each.kvs.map(entryOf) : []));
      return { succeeded, revision: header.revision, entries };
    },
    async grant(seconds) {
      return (await calls.send("grant", { kind: "lease-grant", id: "0", ttl: secondsOf("grant", seconds) }))
        .id;
    },
    async keepAlive(lease) {
      const id = leaseOf("keepAlive", lease);
      return (await calls.send("keepAlive", { kind: "lease-keep-alive", id })).ttl > 0;
    },
    async timeToLive(lease) {
      const id = leaseOf("timeToLive", lease);
      const { ttl, grantedTtl } = await calls.send("timeToLive", { kind: "lease-time-to-live", id });
      // A lease that is overdue has a negative time, and keeps its keys until the leader has revoked it.
      return grantedTtl > 0 ? Math.max(ttl, 0) : undefined;
    },
    async revoke(lease) {
      await calls.send("revoke", { kind: "lease-revoke", id: leaseOf("revoke", lease) });
    },
    async watch(keys, options = {}) {
      const range = keysOf("watch", keys);
      const take = await calls.watch({ ...range, startRevision: watchOptionsOf("watch", options).from });
      const next = async (): Promise<KvEvent> => {
        const { type, kv } = await take();
        return { type, ...entryOf(kv) };
      };
      return {
        next,
        async *[Symbol.asyncIterator]() {
          for (;;) yield await next();
        },
      };
    },
  };
}
