/** Systems under test by name. */

import type { System } from "../cluster/real/system.ts";
import type { KvApi } from "../workloads/etcd/api.ts";
import { etcd } from "./etcd/real.ts";
import { raftkv } from "./raftkv/real.ts";

export const systems: readonly System<KvApi>[] = [raftkv, etcd];
