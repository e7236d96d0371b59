/** The built-in services by name, for systems in YAML. */
import type { SharedService } from "./define.ts";
import { effects } from "./effects/service.ts";
import { etcd } from "./etcd/service.ts";
import { mariadb } from "./mariadb/service.ts";
import { postgres } from "./postgres/service.ts";
import { redis } from "./redis/service.ts";
import { zookeeper } from "./zookeeper/service.ts";

export const builtinServices: { readonly [name: string]: (options: object) => SharedService } = {
  effects,
  etcd,
  mariadb,
  postgres,
  redis,
  zookeeper,
};
