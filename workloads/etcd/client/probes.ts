/**
 * The probes of etcd's API: a write and a linearizable read of a spare key.
 *
 * A put would make revisions that no operation of the history explains, and several checkers rest on explaining every
 * revision. So the write is a transaction whose put has a condition that never holds. It goes through the log and is
 * refused by a full store, as any put is, but it changes nothing.
 */
import { type Probe, type ProberCalls, SPARE_KEY } from "../../../core/workload.ts";
import { txn, unchanged } from "../requests.ts";
import type { KvApi, KvRequest } from "./api.ts";
import { attemptRead, attemptWrite, ok } from "./outcome.ts";

const PROBES: readonly Probe[] = [
  { f: "write", isRead: false },
  { f: "read", isRead: true },
];
const PUT = { kind: "put", key: SPARE_KEY, value: "probe" } as const;

/** No key was changed at revision 1, which is that of the empty store. */
export const etcdProbes: ProberCalls<KvApi> = probesWith(txn([PUT], [unchanged(SPARE_KEY, 1)]));

/** For checkers that allow for the writes of others. A plain put also suits a store that lacks transactions. */
export const sharedEtcdProbes: ProberCalls<KvApi> = probesWith(PUT);

function probesWith(write: KvRequest): ProberCalls<KvApi> {
  return {
    probes: PROBES,
    open(api) {
      const send = (request: KvRequest) => api.request(request).then(() => ok(null));
      return {
        invoke: {
          write: () => attemptWrite(() => send(write)),
          read: () => attemptRead(() => send({ kind: "range", key: SPARE_KEY })),
        },
        close: () => api.close(),
      };
    },
  };
}
