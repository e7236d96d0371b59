/** The program that cleans up after a run on an attached cluster. */
import { serveAsReaper } from "../cluster/attached/reap.ts";
import { etcdTenancy } from "./etcd/tenancy.ts";
import { mariadbTenancy } from "./mariadb/tenancy.ts";
import { postgresTenancy } from "./postgres/tenancy.ts";
import { redisTenancy } from "./redis/tenancy.ts";
import { zookeeperTenancy } from "./zookeeper/tenancy.ts";

serveAsReaper([etcdTenancy, postgresTenancy, mariadbTenancy, redisTenancy, zookeeperTenancy]);
