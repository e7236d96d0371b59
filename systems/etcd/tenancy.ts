/** A store with etcd's API that somebody else runs: all keys of a run are under one prefix. */
import type { Tenancy } from "../../cluster/attached/definition.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { rangeOf } from "../../workloads/etcd/client/namespace.ts";
import { CLIENT_PORT, clientAt } from "./members.ts";

export const etcdTenancy: Tenancy = {
  name: "etcd",
  schemes: ["http", "https"],
  port: CLIENT_PORT,
  speaksGrpc: true,
  holds: "keys",
  clientOptions: [],
  async remove(endpoints, timeoutMs) {
    // Through every member, since one may still hold a write of a client that has gone.
    const outcomes = await Promise.allSettled(
      endpoints.map((endpoint) => {
        const client = clientAt(endpoint, timeoutMs * MILLISECOND);
        return client
          .request({ kind: "delete-range", ...rangeOf(endpoint.namespace) })
          .finally(() => client.close());
      }),
    );
    if (outcomes.every(({ status }) => status === "rejected"))
      throw (outcomes[0] as PromiseRejectedResult).reason;
  },
};
