/** The messages of etcd's API as data: the `fields` of their records. A lease is named in hexadecimal, as by etcdctl. */

import { cut, finished, textOf } from "../../../core/cluster/traffic/text.ts";
import { type Fields, fields } from "../../../core/history/fault-spans.ts";
import type { Json } from "../../../core/history/op.ts";
import type { Side } from "../parser.ts";
import { type Keys, keysOf, keyText } from "./keys.ts";

export type Get = {
  readonly type: "get";
  readonly keys: Keys;
  /** The past revision that it reads. */
  readonly revision?: number;
  readonly limit?: number;
  /** Whether it leaves out keys by their revisions. */
  readonly isFiltered?: true;
  readonly isSerializable?: true;
};
type Put = {
  readonly type: "put";
  readonly keys: Keys;
  readonly value: string;
  readonly lease?: string;
  readonly keepsLease?: true;
};
type Comparison = {
  readonly keys: Keys;
  /** "create", "mod", "version", "value" or "lease" */
  readonly target: string;
  readonly relation: string;
  readonly operand: string | number;
};
export type Txn = {
  readonly type: "txn";
  readonly comparisons: readonly Comparison[];
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
};
export type Step = Get | Put | { readonly type: "del"; readonly keys: Keys } | Txn;

/** A key, as of the revision that changed it last. */
export type Version = {
  readonly key: string;
  readonly revision: number;
  readonly isDelete?: true;
  readonly value?: string;
};
/** The reply to a step. `revision` is the store's. */
export type Result = { readonly revision: number } & (
  | { readonly type: "found"; readonly count: number; readonly versions: readonly Version[] }
  | { readonly type: "written" }
  | { readonly type: "deleted"; readonly count: number }
  | { readonly type: "decided"; readonly succeeded: boolean; readonly results: readonly Result[] }
);

export type WatchRequest = {
  readonly type: "watch";
  readonly keys: Keys;
  /** Its first revision; without one, it reports what follows its creation. */
  readonly start?: number;
  readonly omits?: readonly ("put" | "del")[];
};
type WatchReply = {
  readonly type: "watched";
  readonly id: number;
  readonly revision: number;
  readonly events: readonly Version[];
  readonly isCreated?: true;
  readonly isCancelled?: true;
  readonly reason?: string;
  /** The oldest revision that the store still has, if the watch needs an older one. */
  readonly compacted?: number;
};

/** Watches and renewals share the `stream` that has this number on their connection. */
export type EtcdMessage = { readonly stream?: number } & (
  | Step
  | Result
  | WatchRequest
  | WatchReply
  | { readonly type: "unwatch"; readonly id: number }
  | { readonly type: "compact"; readonly revision: number }
  | { readonly type: "grant"; readonly ttl: number }
  | { readonly type: "renew" | "revoke"; readonly lease: string }
  /** `ttl` is in seconds, and 0 if the lease does not exist. */
  | { readonly type: "lease"; readonly lease: string; readonly ttl: number; readonly revision: number }
  | { readonly type: "closed"; readonly reason: string }
);

type Reader<Message = EtcdMessage | undefined> = (message: Fields) => Message;

const PACKAGE = "/etcdserverpb.";
const STREAMS = ["Watch/Watch", "Lease/LeaseKeepAlive"];
/** Of the keys that one read finds. */
const MOST_VERSIONS = 32;
const VALUE_LENGTH = 80;
const RELATIONS: { readonly [name: string]: string } = { GREATER: ">", LESS: "<", NOT_EQUAL: "!=" };

const bytes = (json: Json = ""): Buffer => Buffer.from(String(json), "base64");
const number = (json: Json = 0): number => Number(json);
const list = (json: Json = []): Fields[] => (Array.isArray(json) ? json.map(fields) : []);
const leaseOf = (json: Json = 0): string => BigInt.asUintN(64, BigInt(String(json))).toString(16);
const shortValue = (json?: Json): string => cut(finished(textOf(bytes(json))), VALUE_LENGTH);
const rangeOf: Reader<Keys> = ({ key, range_end }) => keysOf(bytes(key), bytes(range_end));
const revisionOf: Reader<number> = ({ header = null }) => number(fields(header).revision);

const get: Reader<Get> = (message) => ({
  type: "get",
  keys: rangeOf(message),
  ...(number(message.revision) > 0 && { revision: number(message.revision) }),
  ...(number(message.limit) > 0 && { limit: number(message.limit) }),
  ...(Object.keys(message).some((name) => /^(?:min|max)_/.test(name)) && { isFiltered: true }),
  ...(message.serializable === true && { isSerializable: true }),
});

const put: Reader<Put> = (message) => ({
  type: "put",
  keys: rangeOf(message),
  value: shortValue(message.value),
  ...(message.lease !== undefined && { lease: leaseOf(message.lease) }),
  ...(message.ignore_lease === true && { keepsLease: true }),
});

const del: Reader<Step> = (message) => ({ type: "del", keys: rangeOf(message) });

const comparison: Reader<Comparison> = (message) => {
  const { target = "VERSION", result, value, lease, version, create_revision, mod_revision } = message;
  const revision = number(version ?? create_revision ?? mod_revision);
  return {
    keys: rangeOf(message),
    target: String(target).toLowerCase(),
    relation: RELATIONS[String(result)] ?? "=",
    operand: target === "VALUE" ? shortValue(value) : target === "LEASE" ? leaseOf(lease) : revision,
  };
};

const txn: Reader<Txn> = ({ compare, success, failure }) => ({
  type: "txn",
  comparisons: list(compare).map(comparison),
  success: partsOf(success, "request", { range: get, put, delete_range: del, txn }),
  failure: partsOf(failure, "request", { range: get, put, delete_range: del, txn }),
});

/** Each part of a transaction has one field, such as `request_put`. */
function partsOf<Part>(
  parts: Json | undefined,
  prefix: string,
  readers: { readonly [name: string]: Reader<Part> },
): Part[] {
  return list(parts)
    .flatMap((part) => Object.entries(part))
    .flatMap(([name, part = null]) => readers[name.slice(prefix.length + 1)]?.(fields(part)) ?? []);
}

const version: Reader<Version> = ({ key, mod_revision }) => ({
  key: keyText(bytes(key)),
  revision: number(mod_revision),
});

const found: Reader<Result> = (message) => {
  const all = list(message.kvs);
  const versions = all
    .slice(0, MOST_VERSIONS)
    .map((each) => ({ ...version(each), ...(all.length === 1 && { value: shortValue(each.value) }) }));
  return { type: "found", revision: revisionOf(message), count: number(message.count), versions };
};

const written: Reader<Result> = (message) => ({ type: "written", revision: revisionOf(message) });

const deleted: Reader<Result> = (message) => ({
  type: "deleted",
  revision: revisionOf(message),
  count: number(message.deleted),
});

const decided: Reader<Result> = (message) => ({
  type: "decided",
  revision: revisionOf(message),
  succeeded: message.succeeded === true,
  results: partsOf(message.responses, "response", {
    range: found,
    put: written,
    delete_range: deleted,
    txn: decided,
  }),
});

const watch: Reader = ({ create_request, cancel_request }) => {
  if (cancel_request !== undefined) return { type: "unwatch", id: number(fields(cancel_request).watch_id) };
  if (create_request === undefined) return undefined;
  const { start_revision, filters } = fields(create_request);
  return {
    type: "watch",
    keys: rangeOf(fields(create_request)),
    ...(number(start_revision) > 0 && { start: number(start_revision) }),
    ...(Array.isArray(filters) && { omits: filters.map((name) => (name === "NOPUT" ? "put" : "del")) }),
  };
};

const watched: Reader = (message) => ({
  type: "watched",
  id: number(message.watch_id),
  revision: revisionOf(message),
  events: list(message.events).map(({ type, kv = null }) => ({
    ...version(fields(kv)),
    ...(type === "DELETE" && { isDelete: true as const }),
  })),
  ...(message.created === true && { isCreated: true }),
  ...(message.canceled === true && { isCancelled: true }),
  ...(typeof message.cancel_reason === "string" && { reason: finished(message.cancel_reason) }),
  ...(number(message.compact_revision) > 0 && { compacted: number(message.compact_revision) }),
});

const lease: Reader = (message) => ({
  type: "lease",
  lease: leaseOf(message.ID),
  ttl: Math.max(0, number(message.TTL)),
  revision: revisionOf(message),
});

const METHODS: { readonly [method: string]: Record<Side, Reader> } = {
  "KV/Range": { client: get, server: found },
  "KV/Put": { client: put, server: written },
  "KV/DeleteRange": { client: del, server: deleted },
  "KV/Txn": { client: txn, server: decided },
  "KV/Compact": {
    client: ({ revision }) => ({ type: "compact", revision: number(revision) }),
    server: written,
  },
  "Watch/Watch": { client: watch, server: watched },
  "Lease/LeaseGrant": { client: ({ TTL }) => ({ type: "grant", ttl: number(TTL) }), server: lease },
  "Lease/LeaseKeepAlive": { client: ({ ID }) => ({ type: "renew", lease: leaseOf(ID) }), server: lease },
  "Lease/LeaseRevoke": { client: ({ ID }) => ({ type: "revoke", lease: leaseOf(ID) }), server: written },
};

function methodOf(path: string): string {
  return path.startsWith(PACKAGE) ? path.slice(PACKAGE.length) : "";
}

/** Whether the method has any number of responses: those of watches and renewals. */
export function isEtcdStream(path: string): boolean {
  return STREAMS.includes(methodOf(path));
}

/** `decode` gives the message in the JSON form of Protocol Buffers. Undefined for other methods and other APIs. */
export function etcdMessage(
  path: string,
  side: Side,
  stream: number,
  decode: () => Json,
): EtcdMessage | undefined {
  const method = methodOf(path);
  const message = Object.hasOwn(METHODS, method) ? METHODS[method]?.[side](fields(decode())) : undefined;
  return message && isEtcdStream(path) ? { ...message, stream } : message;
}

/** The end of a stream of watches or renewals. */
export function etcdStreamEnd(path: string, stream: number, reason: string): EtcdMessage | undefined {
  return isEtcdStream(path) ? { type: "closed", stream, reason: finished(reason) } : undefined;
}
