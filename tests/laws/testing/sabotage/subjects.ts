/** Every workload that the law of sabotage tests. Each file in `oracles` holds the subjects of one family. */
import { collections } from "./oracles/collections.ts";
import { leases } from "./oracles/coordination/leases.ts";
import { locks } from "./oracles/coordination/locks.ts";
import { zookeeper } from "./oracles/coordination/zookeeper.ts";
import { delivered } from "./oracles/effects.ts";
import { conformance } from "./oracles/etcd/api.ts";
import { keys } from "./oracles/etcd/keys.ts";
import { orderings } from "./oracles/etcd/orderings.ts";
import { progress } from "./oracles/etcd/progress.ts";
import { watches } from "./oracles/etcd/watches.ts";
import { queues } from "./oracles/queues.ts";
import { registers } from "./oracles/registers.ts";
import { transactional } from "./oracles/transactions.ts";
import type { Subject } from "./subject.ts";

export const SUBJECTS: readonly Subject[] = [
  ...registers,
  ...collections,
  ...queues,
  ...transactional,
  ...delivered,
  ...keys,
  ...watches,
  ...conformance,
  ...orderings,
  ...progress,
  ...leases,
  ...locks,
  ...zookeeper,
];
