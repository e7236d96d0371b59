/** MariaDB: one server with InnoDB. */

import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { z } from "zod";
import type { NodeContext, Program } from "../../cluster/services/program.ts";
import { markOption } from "../../core/plan/option-marks.ts";
import { UsageError } from "../../core/usage-error.ts";
import { defineSystem } from "../define.ts";
import { sqlClients } from "../sql/clients.ts";
import type { Database, Dialect } from "../sql/database.ts";
import {
  checking,
  type Guarantee,
  LEVELS,
  LOST_UPDATES,
  READ_COMMITTED,
  READ_UNCOMMITTED,
  SERIALIZABLE,
  SNAPSHOT_ISOLATION,
  sqlOptions,
} from "../sql/levels.ts";
import { migrationOptions } from "../sql/migrations/dialect.ts";
import { connect, DATABASE, definite, driver, PORT } from "./connection.ts";
import { migrated, migrationOf } from "./migrations.ts";
import { mariadbTenancy } from "./tenancy.ts";

const MariadbOptions = z.object({
  ...sqlOptions,
  snapshotIsolation: markOption(
    {
      givesUp: (isOn, { isolation }: { isolation: string }) =>
        !isOn && isolation === "repeatable-read" && LOST_UPDATES,
    },
    z.boolean().default(false).describe("`innodb_snapshot_isolation`, on any version that has it"),
  ),
  ...migrationOptions,
  binary: z.string().min(1).optional().describe("the program `mariadbd`; by default Debian's, else the PATH"),
  image: z.string().min(1).default("mariadb:10.11").describe("the image in Docker"),
});
export type MariadbOptions = z.output<typeof MariadbOptions>;

/** It is not on the PATH of ordinary users. */
const DEBIAN = "/usr/sbin/mariadbd";

/** Plain reads see one snapshot, but a write goes to the newest version, and later reads of its row see that. */
const SNAPSHOT_READS: Guarantee = {
  consistency: READ_COMMITTED.consistency,
  allow: ["lost update", ...SNAPSHOT_ISOLATION.allow],
};

export const dialect: Dialect<Pick<MariadbOptions, "isolation" | "snapshotIsolation">> = {
  // From the manual's page SET TRANSACTION.
  guarantee: ({ isolation, snapshotIsolation }) =>
    ({
      "read-uncommitted": READ_UNCOMMITTED,
      "read-committed": READ_COMMITTED,
      "repeatable-read": snapshotIsolation ? SNAPSHOT_ISOLATION : SNAPSHOT_READS,
      serializable: SERIALIZABLE,
    })[isolation],
  setLevel: (level) => `set session transaction isolation level ${level}`,
  onDuplicate: (value) => `on duplicate key update v = ${value("values(v)")}`,
  definite,
};

const database: Database<MariadbOptions> = {
  ...dialect,
  async connect(context) {
    if (context.endpoint === undefined) return connect(context.address, context.timeoutMs);
    const connection = await mariadbTenancy.connect(context);
    // The checker expects what the option says, whatever the server was started with.
    if (context.options.snapshotIsolation)
      await connection.query("set session innodb_snapshot_isolation = on").catch((error: unknown) => {
        connection.close();
        throw error;
      });
    return connection;
  },
};

function program({
  listen,
  port = PORT,
  directory,
  backend,
  options,
  plan,
}: NodeContext<MariadbOptions>): Program {
  const installed = options.binary ?? (existsSync(DEBIAN) ? DEBIAN : "mariadbd");
  const server = [
    ...[backend === "docker" ? "mariadbd" : installed, "--no-defaults", `--datadir=${directory}`],
    ...["--socket=socket", `--tmpdir=${directory}`],
    // Without accounts, statistics and plugins it needs no system tables, which take seconds to install.
    ...["--skip-grant-tables", "--innodb-stats-persistent=0", `--init-file=${directory}/init.sql`],
    ...["--skip-name-resolve", "--log-warnings=1", "--character-set-server=utf8mb4"],
    // The built-in clients need room, while a service gets the stock limit.
    ...(plan.system === "mariadb" ? [`--max-connections=${100 + 2 * plan.concurrency}`] : []),
    ...["--innodb-buffer-pool-size=16M", "--innodb-log-file-size=8M", "--aria-pagecache-buffer-size=1M"],
    // Not every disk and container has direct and asynchronous I/O.
    ...["--loose-innodb-flush-method=fsync", "--innodb-use-native-aio=0"],
    // A version that lacks it must not start if it is asked for.
    options.snapshotIsolation ? "--innodb-snapshot-isolation=ON" : "--loose-innodb-snapshot-isolation=OFF",
  ];
  const command = isAbsolute(listen)
    ? [...server, "--skip-networking", `--socket=${listen}`]
    : server.toSpliced(3, 0, `--bind-address=${listen}`, `--port=${port}`);
  const isSimulated = plan.place === "simulated";
  const migration = migrationOf(options, server, isSimulated);
  const { files, install, steps = [] } = migration ?? {};
  // A first start does not sync the tablespace that it makes, and a simulated power loss may follow at once.
  const empty = install ? [install] : isSimulated ? [[...command, "--bootstrap"]] : [];
  return {
    user: "nobody",
    files: { "init.sql": `create database if not exists ${DATABASE};\n`, ...files },
    ...(isSimulated ? { prepare: [...empty, ...steps] } : { prepare: empty, init: steps }),
    command,
  };
}

program.takesSocket = (): boolean => true;

export const mariadb = defineSystem<MariadbOptions>({
  name: "mariadb",
  summary: "MariaDB with InnoDB at any isolation level",
  options: MariadbOptions,
  defaults: { nodes: 1, workload: "append", faultInterval: 5, duration: 20 },
  workloadDefaults: (workload, options) => checking(workload, database.guarantee(options)),
  check({ nodes, place }) {
    if (nodes > 1 && place !== "attached")
      throw new UsageError("system mariadb is one server; use --nodes 1");
    driver.check();
  },
  install: "apt-get install mariadb-server",
  program,
  loadDrivers: driver.load,
  image: ({ image }) => ({ name: image, entrypoint: [] }),
  ports: [PORT],
  clientDefaults: ({ address, port }) => {
    const flags = { "-h": address, "-P": port, "-u": "root", "-D": DATABASE };
    return { flags: { mariadb: flags, mysql: flags } };
  },
  setup: migrated,
  logs: { fatal: /\[FATAL\]|got signal \d+|Assertion failure|Assertion .* failed/ },
  clients: sqlClients(database),
  tenancy: mariadbTenancy,
  swarm: {
    faults: ["kill", "stop", "pause", "clock", "power", "call-hunt", "ack-hunt", "io-hunt"],
    options: { isolation: LEVELS, snapshotIsolation: [false, true] },
  },
});
