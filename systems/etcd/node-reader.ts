/** The probe of a member that speaks etcd's API. */
import type { NodeReader } from "../../core/runner/faults/node-probes.ts";
import { ApiError, type KvApi } from "../../workloads/etcd/client/api.ts";

/** A member that refuses the read for another reason, such as a lack of permissions, is serving. */
const UNSERVED = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"];

export function readerOf(api: KvApi): NodeReader {
  return {
    read: () =>
      api.request({ kind: "range", key: "unwritten" }).then(
        () => true,
        (error: unknown) => error instanceof ApiError && !UNSERVED.includes(error.code),
      ),
    close: () => api.close(),
  };
}
