/** etcd's services on one member, but for Auth, whose tokens and passwords need real time and chance. */
import { ElectionService } from "../../etcd/protocol/generated/election.ts";
import { LockService } from "../../etcd/protocol/generated/lock.ts";
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../etcd/protocol/generated/rpc.ts";
import { clusterHandlers } from "./cluster.ts";
import { electionHandlers } from "./election.ts";
import { kvHandlers } from "./kv.ts";
import { leaseHandlers } from "./lease.ts";
import { lockHandlers } from "./lock.ts";
import { maintenanceHandlers } from "./maintenance.ts";
import type { MemberClient } from "./member.ts";
import { type Bound, bind } from "./rpc.ts";
import { watchHandlers } from "./watch.ts";
import { encodeWatchResponse } from "./watch-events.ts";

export const MAX_REQUEST_BYTES = 1.5 * 1024 * 1024;

export function storeServices(member: MemberClient, maxRequestBytes: number, quotaBytes: number): Bound[] {
  return [
    ...bind(KVService, kvHandlers(member)),
    ...bind(
      { watch: { ...WatchService.watch, responseSerialize: encodeWatchResponse } },
      watchHandlers(member, { fragmentBytes: maxRequestBytes }),
    ),
    ...bind(LeaseService, leaseHandlers(member)),
    ...bind(ClusterService, clusterHandlers(member)),
    ...bind(MaintenanceService, maintenanceHandlers(member, { quotaBytes })),
    ...bind(LockService, lockHandlers(member)),
    ...bind(ElectionService, electionHandlers(member)),
  ];
}
