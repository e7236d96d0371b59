/** The tester's own requests to a node that speaks etcd's API. */
import type { AdminOperations } from "../../cluster/real/definition.ts";
import type { ClientContext } from "../../core/system.ts";
import type { EtcdClient } from "./client/client.ts";
import { connect, peerUrl } from "./members.ts";
import { ClusterService, MaintenanceService } from "./protocol/generated/rpc.ts";

/** An operation with a connection of its own. */
function connected<Arguments extends readonly unknown[], T>(
  operation: (client: EtcdClient, ...rest: Arguments) => Promise<T>,
): (context: ClientContext, ...rest: Arguments) => Promise<T> {
  return async ({ address, timeout }, ...rest) => {
    const client = connect(address, timeout);
    try {
      return await operation(client, ...rest);
    } finally {
      client.close();
    }
  };
}

/** Has the cluster agree on something that leaves no trace in what workloads see: a lease that nothing hangs on. */
export const ready = connected(async (client) => {
  const { id } = await client.request({ kind: "lease-grant", id: "0", ttl: 60 });
  await client.request({ kind: "lease-revoke", id });
});

export const leads = connected(async (client) => {
  const { header, leader, raftTerm } = await client.ask(MaintenanceService.status, {});
  return leader !== 0n && leader === header?.memberId ? Number(raftTerm) : undefined;
});

export const defragment = connected(async (client) => {
  const { dbSize: before } = await client.ask(MaintenanceService.status, {});
  await client.ask(MaintenanceService.defragment, {});
  const { dbSize: after } = await client.ask(MaintenanceService.status, {});
  return { before: Number(before), after: Number(after) };
});

export const admin: Pick<AdminOperations, "compact" | "progress" | "members"> = {
  compact: connected(async (client, keep: number) => {
    const { header } = await client.request({ kind: "range", key: "\0", countOnly: true });
    const revision = header.revision - keep;
    if (revision < 1) return "nothing to compact";
    await client.request({ kind: "compact", revision });
    return { revision };
  }),
  progress: connected(async (client) => {
    const { raftIndex, raftAppliedIndex } = await client.ask(MaintenanceService.status, {});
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
