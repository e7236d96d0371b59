/** The errors of HTTP and gRPC, whatever version of HTTP carries them. */
import { followsCall, formsOf } from "./names.ts";
import type { Failure, Failures } from "./session.ts";

/** For each error: the code and the message. */
type Statuses = { readonly [error: string]: readonly [code: number, message: string] };

export const HTTP: Statuses = {
  "429": [429, "Too Many Requests"],
  "503": [503, "Service Unavailable"],
  "504": [504, "Gateway Timeout"],
  "502": [502, "Bad Gateway"],
  "500": [500, "Internal Server Error"],
};

const UNKNOWN = 2;
const RESOURCE_EXHAUSTED = 8;
const UNAVAILABLE = 14;

const OF_GATEWAY: Statuses = { UNAVAILABLE: [UNAVAILABLE, "upstream connection failure"] };
const OF_SERVER: Statuses = { DEADLINE_EXCEEDED: [4, "deadline exceeded"], INTERNAL: [13, "internal error"] };

const ETCD_TIMEOUT: Statuses = { "etcd-timeout": [UNAVAILABLE, "etcdserver: request timed out"] };
/** What a member replies if it is too far behind to propose a write, or has not applied it in time. */
const ETCD_WRITES: Statuses = {
  ...ETCD_TIMEOUT,
  "etcd-leader-failure": [
    UNAVAILABLE,
    "etcdserver: request timed out, possibly due to previous leader failure",
  ],
  "etcd-connection-lost": [UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"],
  "etcd-too-many-requests": [UNKNOWN, "etcdserver: too many requests"],
};
/** The write that crosses the quota is applied, and fails all the same. */
const ETCD_PUTS: Statuses = {
  ...ETCD_WRITES,
  "etcd-no-space": [RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"],
};
const ETCD_READS: Statuses = {
  "etcd-leader-changed": [UNAVAILABLE, "etcdserver: leader changed"],
  ...ETCD_TIMEOUT,
};

/** The paths of etcd's methods, in gRPC and in its JSON gateway. */
const WRITES =
  /^(?:\/etcdserverpb\.\w+\/(?:Put|Txn|DeleteRange|Compact|LeaseGrant|LeaseRevoke)|POST \/v3\/(?:kv\/(?:put|txn|deleterange|compaction)|(?:kv\/)?lease\/(?:grant|revoke)))$/;
/** Those that always take space. A transaction may have no put. */
const PUTS = /\/(?:Put|LeaseGrant|put|grant)$/;
const READS = /^(?:\/etcdserverpb\.KV\/Range|POST \/v3\/kv\/range)$/;

/** The errors of etcd itself at this method; undefined if it is no read or write of etcd. */
export function etcdStatuses(method: string): Statuses | undefined {
  if (WRITES.test(method)) return PUTS.test(method) ? ETCD_PUTS : ETCD_WRITES;
  return READS.test(method) ? ETCD_READS : undefined;
}

/** The status of HTTP that etcd's gateway gives for a code of gRPC. */
export function gatewayStatus(code: number): number {
  return code === RESOURCE_EXHAUSTED ? 429 : code === UNKNOWN ? 500 : 503;
}

export function grpcStatuses(method: string): Statuses {
  const isEtcd = /^\/(?:etcdserver|v3lock|v3election)pb\./.test(method);
  return isEtcd ? { ...etcdStatuses(method), ...OF_GATEWAY } : { ...OF_GATEWAY, ...OF_SERVER };
}

interface Status {
  readonly code: number;
  readonly message: string;
  readonly isApplied: boolean;
}

/** Each status in each of its forms. */
export function failuresWith(statuses: Statuses, failure: (status: Status) => Failure): Failures {
  return Object.fromEntries(
    Object.entries(statuses).flatMap(([error, [code, message]]) =>
      formsOf(error).map((form) => [form, () => failure({ code, message, isApplied: followsCall(form) })]),
    ),
  );
}

/** The headers that tell a caller when to try again, if this status has them. */
export function retryAfter(status: number): [name: string, value: string][] {
  return status === 429 || status === 503 ? [["retry-after", "1"]] : [];
}
