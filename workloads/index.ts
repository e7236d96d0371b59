/** The workloads by name. */

import type { WorkloadFactory } from "../core/workload.ts";
import { genericLock } from "./coordination/lock.ts";
import { jobs, outbox } from "./effects/delivery.ts";
import { leader } from "./effects/leader.ts";
import type { KvApi } from "./etcd/api.ts";
import { append } from "./etcd/append.ts";
import { bank } from "./etcd/bank.ts";
import { causal } from "./etcd/causal.ts";
import { config } from "./etcd/config.ts";
import { apiWorkload } from "./etcd/conformance/workload.ts";
import { counter } from "./etcd/counter.ts";
import { election } from "./etcd/election.ts";
import { g2 } from "./etcd/g2.ts";
import { kvWorkload } from "./etcd/kv.ts";
import { lapseWorkload } from "./etcd/lapse.ts";
import { lease } from "./etcd/lease.ts";
import { lock } from "./etcd/lock.ts";
import { longFork } from "./etcd/long-fork.ts";
import { mirror } from "./etcd/mirror.ts";
import { monotonic } from "./etcd/monotonic.ts";
import { queue } from "./etcd/queue.ts";
import { quiet } from "./etcd/quiet.ts";
import { registerWorkload } from "./etcd/register.ts";
import { registry } from "./etcd/registry.ts";
import { replica } from "./etcd/replica.ts";
import { rights } from "./etcd/rights.ts";
import { sequential } from "./etcd/sequential.ts";
import { set } from "./etcd/set.ts";
import { snapshot } from "./etcd/snapshot.ts";
import { uniqueIds } from "./etcd/unique-ids.ts";
import { watch } from "./etcd/watch.ts";
import { wr } from "./etcd/wr.ts";
import { genericCounter } from "./generic/counter.ts";
import { none } from "./generic/none.ts";
import { genericQueue } from "./generic/queue.ts";
import { genericRegister } from "./generic/register.ts";
import { genericSet } from "./generic/set.ts";
import { genericUniqueIds } from "./generic/unique-ids.ts";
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

/** Those that read an `effects` service. A project's own workload takes the name, or the client, of any of them. */
export const effectWorkloads: readonly WorkloadFactory<unknown>[] = [jobs, outbox, leader];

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
  ...effectWorkloads,
  { ...none, client: "none" },
];

/** Other names of workloads: Elle's. */
export const workloadAliases: ReadonlyMap<string, string> = new Map([
  ["list-append", "append"],
  ["rw-register", "wr"],
]);
