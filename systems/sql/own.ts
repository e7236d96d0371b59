/** The SQL clients for a system of one's own that speaks a built-in database's protocol. */

import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { tlsOf } from "../../core/cluster/endpoint.ts";
import type { ServiceContext } from "../../core/system.ts";
import type { Clients } from "../../workloads/clients.ts";
import type { ProtocolClients } from "../define.ts";
import type { Driver } from "../driver.ts";
import { sqlClients } from "./clients.ts";
import type { Connection, Dialect } from "./database.ts";
import { checking, type SqlOptions } from "./levels.ts";

/** How the SQL clients log in, and what they ask of the database. */
export interface SqlSettings {
  readonly user?: string;
  readonly password?: string;
  /** A database that exists when the nodes are up. The clients create their tables in it. */
  readonly database?: string;
  /** The level of every transaction; "serializable" by default. The workloads check what one server guarantees at it. */
  readonly isolation?: SqlOptions["isolation"];
  /**
   * If true, the workload `bank` reads balances with `FOR UPDATE` before it changes them. The default is true if the
   * isolation level allows lost updates.
   */
  readonly forUpdate?: boolean;
}

export function sqlProtocol<Options, Settings extends SqlSettings & SqlOptions>(
  dialect: Dialect<NoInfer<Settings>>,
  driver: Driver<unknown>,
  connect: (endpoint: Endpoint, timeoutMs: number) => Promise<Connection>,
  settingsOf: (options: Options) => Settings,
): ProtocolClients<Options, Connection> {
  const kinds = sqlClients<Settings>({
    ...dialect,
    connect: async (context) => Object(context).connection as Connection,
  });
  const clients = Object.entries(kinds).map(([kind, open]) => [
    kind,
    (context: ServiceContext<Options>) => open?.({ ...context, options: settingsOf(context.options) }),
  ]);
  return {
    connect(context) {
      const { address, port, endpoint, options, timeoutMs } = context;
      const { user, password, database = "" } = settingsOf(options);
      const own = {
        address,
        port,
        user,
        password,
        tls: tlsOf(context),
        path: `/${encodeURIComponent(database)}`,
      };
      return connect(endpoint ?? (own as Endpoint), timeoutMs);
    },
    clients: Object.fromEntries(clients) as Clients<Options>,
    workloadDefaults: (workload, options) => checking(workload, dialect.guarantee(settingsOf(options))),
    check: driver.check,
    loadDrivers: driver.load,
  };
}
