/** The tester's own requests to a node that speaks etcd's API. */

import type { AdminOperations, NodeState, QuotaOperations } from "../../cluster/services/program.ts";
import type { ClientContext } from "../../core/system.ts";
import { ApiError } from "../../workloads/etcd/client/api.ts";
import { TENANT_KEY } from "../../workloads/etcd/client/outside-writes.ts";
import type { EtcdClient } from "./client/client.ts";
import { isAlarm } from "./errors.ts";
import { listKeys } from "./keys.ts";
import { connect, peerUrl } from "./members.ts";
import type { EtcdOptions } from "./options.ts";
import { ClusterService, MaintenanceService } from "./protocol/generated/rpc.ts";

/** An operation with a connection of its own. */
export function connected<Arguments extends readonly unknown[], T>(
  operation: (client: EtcdClient, ...rest: Arguments) => Promise<T>,
): (context: ClientContext, ...rest: Arguments) => Promise<T> {
  return async (context, ...rest) => {
    const client = connect(context);
    try {
      return await operation(client, ...rest);
    } finally {
      client.close();
    }
  };
}

/** Has the cluster agree on something that leaves no trace in what workloads see: a lease that nothing hangs on. */
export const ready = connected(async (client) => {
  try {
    const { id } = await client.request({ kind: "lease-grant", id: "0", ttl: 60 });
    await client.request({ kind: "lease-revoke", id });
  } catch (error) {
    // A refusal under an alarm has gone through the log as well, and a workload may have raised it.
    if (!isAlarm(error)) throw error;
  }
});

export const leads = connected(async (client) => {
  const { header, leader, raftTerm } = await client.ask(MaintenanceService.status);
  return leader !== 0n && leader === header?.memberId ? Number(raftTerm) : undefined;
});

export const runningVersion = connected(
  async (client) => (await client.ask(MaintenanceService.status)).version,
);

export const defragment = connected(async (client) => {
  const { dbSize: before } = await client.ask(MaintenanceService.status);
  await client.ask(MaintenanceService.defragment);
  const { dbSize: after } = await client.ask(MaintenanceService.status);
  return { before: Number(before), after: Number(after) };
});

export const quota: QuotaOperations<EtcdOptions> = {
  limit: connected(async (client, room: number) => {
    const { dbSize } = await client.ask(MaintenanceService.status);
    return { quotaBytes: Number(dbSize) + room };
  }),
  clear: connected(async (client) => {
    const { alarms } = await client.request({ kind: "alarm", action: "get", member: "0", alarm: "none" });
    const full = alarms.filter(({ alarm }) => alarm === "nospace");
    for (const alarm of full) await client.request({ kind: "alarm", action: "deactivate", ...alarm });
    return full.length > 0;
  }),
};

/** The position is asked for last: a login, as the first request may need, is an entry of the log too. */
const state = connected(async (client): Promise<NodeState | Pick<NodeState, "parts">> => {
  const { kvs, header } = await client.request({
    kind: "range",
    key: "\0",
    rangeEnd: "\0",
    serializable: true,
  });
  // etcd lists its leases since 3.3, and reports the applied index since 3.4.
  const listed = await client.request({ kind: "lease-leases" }).catch((error: unknown) => {
    if (error instanceof ApiError && error.code === "UNIMPLEMENTED") return undefined;
    throw error;
  });
  const { members } = await client.ask(ClusterService.memberList, { linearizable: false });
  const { raftAppliedIndex } = await client.ask(MaintenanceService.status);
  return {
    ...(raftAppliedIndex > 0 && { position: Number(raftAppliedIndex) }),
    parts: {
      revision: header.revision,
      keys: kvs,
      ...(listed && { leases: listed.leases.toSorted() }),
      members: members.map(({ ID, isLearner }) => `${ID}${isLearner ? " (learner)" : ""}`).toSorted(),
    },
  };
});

export const admin: Required<Pick<AdminOperations, "compact" | "progress" | "members" | "state" | "keys">> = {
  state,
  keys: connected(listKeys),
  compact: connected(async (client, keep: number, isShared?: boolean) => {
    if (isShared) {
      await client.request({ kind: "put", key: TENANT_KEY, value: "" });
      await client.request({ kind: "delete-range", key: TENANT_KEY });
    }
    const { header } = await client.request({ kind: "range", key: "\0", countOnly: true });
    // A store with fewer revisions keeps none, or else the compaction would have no effect.
    const revision = header.revision > keep ? header.revision - keep : header.revision;
    await client.request({ kind: "compact", revision });
    return { revision };
  }),
  progress: connected(async (client) => {
    const { raftIndex, raftAppliedIndex } = await client.ask(MaintenanceService.status);
    return { committed: Number(raftIndex), applied: Number(raftAppliedIndex) };
  }),
  members: {
    list: connected(async (client) => {
      const { members } = await client.ask(ClusterService.memberList, { linearizable: true });
      return members.map(({ ID, peerURLs, isLearner }) => ({
        id: String(ID),
        address: new URL(peerURLs[0] as string).hostname,
        learner: isLearner,
      }));
    }),
    add: connected(async (client, address: string, isLearner: boolean) => {
      const added = await client.ask(ClusterService.memberAdd, { peerURLs: [peerUrl(address)], isLearner });
      return String(added.member?.ID);
    }),
    promote: connected((client, id: string) => client.ask(ClusterService.memberPromote, { ID: BigInt(id) })),
    remove: connected((client, id: string) => client.ask(ClusterService.memberRemove, { ID: BigInt(id) })),
    transferLeader: connected((client, id: string) =>
      client.ask(MaintenanceService.moveLeader, { targetID: BigInt(id) }),
    ),
  },
};
