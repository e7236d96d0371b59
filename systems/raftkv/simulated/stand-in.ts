/** The built-in store in place of etcd in the simulator: the server that real members run, as a guest. */
import { serverBundle } from "../../../cluster/installation.ts";
import type { ClientContext, ServiceContext } from "../../../core/system.ts";
import { httpClient } from "../../../workloads/http/client.ts";
import { defineService, type SharedService } from "../../define.ts";
import { createUsers, withTls } from "../../etcd/access.ts";
import { admin, defragment, leads, quota, ready } from "../../etcd/admin.ts";
import { tokenSettings } from "../../etcd/flags.ts";
import { clientDefaults, ETCDCTL_PORT, hasUsers, memberFlags, PORTS } from "../../etcd/members.ts";
import { EtcdServiceOptions } from "../../etcd/options.ts";
import { descriptors } from "../../etcd/protocol/generated/descriptors.ts";
import { real } from "../real.ts";

/** In the JSON gateway, numbers of 64 bits are text. */
interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftTerm?: string;
}

/** The options of etcd that tune its storage engine, or name its program. */
const WITHOUT_EFFECT = [
  "binary",
  "compactionBatchLimit",
  "compactionSleepMs",
  "batchIntervalMs",
  "batchLimit",
  "leaseCheckpoints",
  "corruptCheckMs",
] as const;

export function etcdStandIn(given: Partial<EtcdServiceOptions>): SharedService {
  return defineService<EtcdServiceOptions>({
    name: "etcd",
    options: EtcdServiceOptions,
    settings: given,
    standIn: { by: "raftkv", of: "etcd" },
    remarks,
    program: withTls((node) => ({
      command: [
        "node",
        serverBundle("serving"),
        "start",
        ...memberFlags({ ...node, options: undefined, cluster: node.nodes }),
        ...flagsOf(node.options),
      ],
    })),
    simulation: { protobuf: descriptors },
    ports: [...PORTS, ETCDCTL_PORT],
    clientDefaults,
    setup: createUsers,
    ...(given.tls || hasUsers(given) ? { ready, leads } : { ready: "/health", leads: leadsByGateway }),
    logs: { ...real.logs },
    admin: { ...admin, defragment, quota },
    syncsDirectories: true,
  });
}

function remarks(options: EtcdServiceOptions): string[] {
  const usual = EtcdServiceOptions.parse({});
  const set = WITHOUT_EFFECT.filter((name) => options[name] !== usual[name]);
  return set.length === 0
    ? []
    : [
        `The built-in store stands in for etcd, and ignores ${set.join(" and ")}; to run etcd itself, name its service in linuxPrograms.`,
      ];
}

function flagsOf(options: EtcdServiceOptions): string[] {
  const settings = {
    "heartbeat-interval": options.heartbeatMs,
    "election-timeout": options.electionMs,
    "pre-vote": options.preVote,
    "snapshot-count": options.snapshotCount,
    "snapshot-catchup-entries": options.catchUpEntries,
    "watch-progress-notify-interval": `${options.watchProgressMs}ms`,
    // A connection can break between the confirmation of a resumed watch and its events, as it can with etcd.
    "watch-sync-interval": "100ms",
    "quota-backend-bytes": options.quotaBytes,
    ...tokenSettings(options),
  };
  const set = Object.entries(settings).filter(([, value]) => value !== undefined);
  return [...set.map(([name, value]) => `--${name}=${value}`), ...options.flags];
}

async function leadsByGateway(context: ClientContext): Promise<number | false> {
  const { header, leader, raftTerm } = await httpClient(context as ServiceContext).post<Status>(
    "/v3/maintenance/status",
    {},
  );
  return leader === header.member_id && Number(raftTerm);
}
