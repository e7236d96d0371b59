/** MariaDB Galera Cluster. `flush` is `innodb_flush_log_at_trx_commit`, and `snapshot` `innodb_snapshot_isolation`. */
import { defineSystem, mariadbClients, z } from "faultline";

const options = z.object({ flush: z.number().default(1), snapshot: z.boolean().default(true) });
const uuid = (n: number) => `${String(n).padStart(8, "0")}-0000-1000-8000-000000000000`;

export default defineSystem({
  name: "galera",
  install: "apt-get install mariadb-server galera-4 rsync",
  options,
  defaults: { place: "simulated", nodes: 3, workload: "append", faults: ["power"], target: "all", rate: 50 },
  swarm: { workloads: ["append"] },
  ports: [3306, 4567, 4568, 4444],
  durableBoot: true,
  failoverMs: () => 10_000,
  program: ({ id, address, listen, nodes, directory, options }) => ({
    files: {
      "my.cnf": `[mariadbd]
        datadir=${directory}/data \n socket=${directory}/socket \n bind_address=${listen}
        skip_grant_tables \n skip_name_resolve \n innodb_stats_persistent=0
        innodb_buffer_pool_size=16M \n innodb_log_file_size=4M \n innodb_autoinc_lock_mode=2
        innodb_flush_log_at_trx_commit=${options.flush} \n innodb_snapshot_isolation=${options.snapshot}
        binlog_format=row \n wsrep_on \n wsrep_provider=/usr/lib/galera/libgalera_smm.so
        wsrep_provider_options=gcache.size=4M \n wsrep_sync_wait=1 \n wsrep_node_address=${address}
        wsrep_cluster_address=gcomm://${nodes.map((node) => node.address)}`,
      // The nodes begin as the members of an empty cluster, which spares each run two state transfers.
      "data/grastate.dat": `version: 2.1\nuuid: ${uuid(1000)}\nseqno: 0\n`,
      "data/gvwstate.dat": `my_uuid: ${uuid(id)}\n#vwbeg\nview_id: 3 ${uuid(1)} 1
${nodes.map((node) => `member: ${uuid(node.id)} 0\n`).join("")}#vwend\n`,
      "data/mysql/db.opt": "",
      "data/test/db.opt": "",
      // A node that has run before recovers its position first, as Debian's service does.
      start: `server="/usr/sbin/mariadbd --defaults-file=${directory}/my.cnf"
        [ -e data/ibdata1 ] || exec $server
        position=$($server --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: //p')
        exec $server --wsrep-start-position=$position`,
    },
    command: ["sh", "start"],
    user: "mysql",
  }),
  // The manual promises more than repeatable read, so no update may be lost with either value of `snapshot`.
  ...mariadbClients<z.infer<typeof options>>({ isolation: "repeatable-read", snapshotIsolation: true }),
  async ready({ connection }) {
    const [row] = await connection.query("show status like 'wsrep_local_state_comment'");
    if (row?.[1] !== "Synced") throw new Error(`the node is ${row?.[1]}`);
  },
});
