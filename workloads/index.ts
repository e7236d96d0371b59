/** The workloads by name. */

import type { WorkloadFactory } from "../core/workload.ts";
import { genericLock } from "./coordination/lock.ts";
import { jobs, outbox } from "./effects/delivery.ts";
import { leader } from "./effects/leader.ts";
import type { KvApi } from "./etcd/client/api.ts";
import { apiWorkload } from "./etcd/conformance/workload.ts";
import { election } from "./etcd/coordination/election.ts";
import { lease } from "./etcd/coordination/lease.ts";
import { lock } from "./etcd/coordination/lock.ts";
import { registry } from "./etcd/coordination/registry.ts";
import { causal } from "./etcd/keys/causal.ts";
import { config } from "./etcd/keys/config.ts";
import { counter } from "./etcd/keys/counter.ts";
import { kvWorkload } from "./etcd/keys/kv.ts";
import { monotonic } from "./etcd/keys/monotonic.ts";
import { queue } from "./etcd/keys/queue.ts";
import { registerWorkload } from "./etcd/keys/register.ts";
import { replica } from "./etcd/keys/replica.ts";
import { rights } from "./etcd/keys/rights.ts";
import { sequential } from "./etcd/keys/sequential.ts";
import { set } from "./etcd/keys/set.ts";
import { snapshot } from "./etcd/keys/snapshot.ts";
import { uniqueIds } from "./etcd/keys/unique-ids.ts";
import { bank } from "./etcd/transactions/bank.ts";
import { g2 } from "./etcd/transactions/g2.ts";
import { longFork } from "./etcd/transactions/long-fork.ts";
import { append, wr } from "./etcd/transactions/txn.ts";
import { lapseWorkload } from "./etcd/watch/lapse.ts";
import { mirror } from "./etcd/watch/mirror.ts";
import { quiet } from "./etcd/watch/quiet.ts";
import { watch } from "./etcd/watch/watch.ts";
import { genericAckQueue } from "./generic/ack-queue.ts";
import { genericCounter } from "./generic/counter.ts";
import { genericLog } from "./generic/log.ts";
import { none } from "./generic/none.ts";
import { genericQueue } from "./generic/queue.ts";
import { genericRegister } from "./generic/register.ts";
import { genericSet } from "./generic/set.ts";
import { genericUniqueIds } from "./generic/unique-ids.ts";
import { genericWatch } from "./generic/watch/workload.ts";
import { genericBank } from "./transactions/bank.ts";
import { genericIsolation } from "./transactions/isolation.ts";
import { genericAppend, genericWr } from "./transactions/txn.ts";

/** The built-in workloads that use etcd's API. */
export const workloads: readonly WorkloadFactory<KvApi>[] = [
  registerWorkload,
  kvWorkload,
  apiWorkload,
  watch,
  mirror,
  lock,
  election,
  lease,
  registry,
  rights,
  set,
  bank,
  append,
  wr,
  counter,
  uniqueIds,
  queue,
  replica,
  quiet,
  snapshot,
  config,
  longFork,
  g2,
  monotonic,
  sequential,
  causal,
  none,
];

/** The workloads that need a real server with etcd's API. */
export const serverWorkloads: readonly WorkloadFactory<unknown>[] = [lapseWorkload];

/** A project's own workload takes the name, or the client, of any of these: projects had such names before they came. */
export const replaceableWorkloads: readonly WorkloadFactory<unknown>[] = [
  genericLog,
  genericAckQueue,
  genericWatch,
  jobs,
  outbox,
  leader,
];

/** The workloads that need one of the small clients of `clients.ts`. */
export const genericWorkloads: readonly WorkloadFactory<unknown>[] = [
  genericRegister,
  genericSet,
  genericCounter,
  genericUniqueIds,
  genericQueue,
  genericBank,
  genericAppend,
  genericWr,
  genericIsolation,
  genericLock,
  ...replaceableWorkloads,
  { ...none, client: "none" },
];

/** Other names of workloads: Elle's. */
export const workloadAliases: ReadonlyMap<string, string> = new Map([
  ["list-append", "append"],
  ["rw-register", "wr"],
]);
