/** etcd's API within a prefix, in a store that holds other data. What is not known to stay within it is refused. */
import { CONNECT, type Connectable, connectAhead } from "../../../core/runtime/connectable.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { KvApi, KvRequest, KvResponse } from "./api.ts";
import type { Bytes, LeaseId } from "./request.ts";

/** The fields of requests and responses that hold a key, or a list of keys. */
const KEYS = ["key", "keys", "name"];

/** The keys of a namespace. */
export function rangeOf(namespace: string): { readonly key: Bytes; readonly rangeEnd: Bytes } {
  return { key: `${namespace}/`, rangeEnd: `${namespace}0` };
}

/** `leases` are those that the run was granted; its clients share the set. */
export function withinNamespace(api: KvApi, namespace: string, leases: Set<LeaseId>): KvApi & Connectable {
  const { key: prefix, rangeEnd: end } = rangeOf(namespace);
  const inward = <T>(request: T): T =>
    withKeys(request, (key, field) => {
      if (field !== "rangeEnd") return prefix + key;
      return key === "" ? key : key === "\0" ? end : prefix + key;
    });
  const outward = <T>(response: T): T => withKeys(response, (key) => key.slice(prefix.length));
  return {
    [CONNECT]: () => connectAhead(api),
    async request<R extends KvRequest>(request: R): Promise<KvResponse<R["kind"]>> {
      if (!staysWithin(request, leases))
        throw new UsageError(`the request ${request.kind} could affect other data of an attached cluster`);
      const response = await api.request(inward(request));
      const answer = response as KvResponse;
      if (answer.kind === "lease-grant") leases.add(answer.id);
      return outward(response);
    },
    watch: (request, handlers) =>
      api.watch(inward(request), {
        response: (heard) => handlers.response(outward(heard)),
        ended: (reason) => handlers.ended(reason),
      }),
    close: () => api.close(),
  };
}

function staysWithin(request: KvRequest, leases: ReadonlySet<LeaseId>): boolean {
  switch (request.kind) {
    case "range":
    case "put":
    case "delete-range":
    case "txn":
    case "lock":
    case "unlock":
    case "proclaim":
    case "resign":
    case "leader":
    case "status":
      return true;
    case "lease-grant":
      return request.id === "0";
    case "lease-revoke":
    case "lease-keep-alive":
    case "lease-time-to-live":
      return leases.has(request.id);
    default:
      return false;
  }
}

function withKeys<T>(value: T, change: (key: Bytes, field: string) => Bytes, field = ""): T {
  if (typeof value === "string")
    return (KEYS.includes(field) || field === "rangeEnd" ? change(value, field) : value) as T;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => withKeys(item, change, field)) as T;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, withKeys(inner, change, name)]),
  ) as T;
}
