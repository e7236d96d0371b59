/** Systems under test by name. */

import type { System } from "../cluster/real/system.ts";
import type { KvApi } from "../workloads/etcd/api.ts";
import { etcd } from "./etcd/system.ts";
import { raftkv } from "./raftkv/system.ts";

export const systems: readonly System<KvApi>[] = [raftkv, etcd];
