/** An SQL database that somebody else runs: the names of a run's tables begin with its namespace. */
import type { Tenancy } from "../../cluster/attached/definition.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { ClientContext } from "../../core/system.ts";
import type { Connection } from "./database.ts";

const TABLES = ["lists", "registers", "accounts", "elements", "items"] as const;
export type Table = (typeof TABLES)[number];

export function tableName(table: Table, endpoint: Endpoint | undefined): string {
  return endpoint === undefined ? table : `${endpoint.namespace}_${table}`;
}

export interface SqlServer extends Pick<Tenancy, "name" | "schemes" | "port" | "clientOptions"> {
  connect(endpoint: Endpoint, timeoutMs: number): Promise<Connection>;
  /** A query whose one value is 1 on a server that takes no writes. */
  readonly isReadOnly: string;
  /** Statements after which a `drop table` does not wait long for a session of the run. */
  beforeDrop(namespace: string): readonly string[];
}

export interface SqlTenancy extends Tenancy {
  /** To the client's own endpoint if that takes writes, else to the first that does. */
  connect(context: ClientContext): Promise<Connection>;
}

export function sqlTenancy({ connect, isReadOnly, beforeDrop, ...described }: SqlServer): SqlTenancy {
  async function writable(
    endpoints: readonly Endpoint[],
    timeoutMs: number,
    found?: (endpoint: Endpoint) => void,
  ): Promise<Connection> {
    let refusal: unknown;
    for (const endpoint of endpoints) {
      let connection: Connection | undefined;
      try {
        connection = await connect(endpoint, timeoutMs / endpoints.length);
        const [row] = await bounded(connection, isReadOnly, timeoutMs / endpoints.length);
        if (Number(row?.[0]) === 0) {
          found?.(endpoint);
          return connection;
        }
      } catch (error) {
        refusal ??= error;
      }
      connection?.close();
    }
    throw refusal ?? new Error("the server is read-only");
  }
  return {
    ...described,
    holds: "tables",
    prefixes: { pattern: /^[a-z_][a-z\d_]*$/, advice: "use small letters, digits and _" },
    connect: ({ endpoint, endpoints = [], nodes, timeoutMs, servedBy }) =>
      writable([...new Set([endpoint as Endpoint, ...endpoints])], timeoutMs, (found) =>
        servedBy?.(nodes[endpoints.indexOf(found)] as NodeId),
      ),
    async ready({ endpoint, endpoints = [], timeoutMs }) {
      (await connect(endpoint as Endpoint, timeoutMs)).close();
      (await writable(endpoints, timeoutMs)).close();
    },
    async leads({ endpoint, timeoutMs }) {
      (await writable([endpoint as Endpoint], timeoutMs)).close();
      return true;
    },
    async remove(endpoints, timeoutMs) {
      const first = endpoints[0] as Endpoint;
      const tables = TABLES.map((table) => tableName(table, first)).join(", ");
      const connection = await writable(endpoints, timeoutMs);
      try {
        for (const sql of [...beforeDrop(first.namespace), `drop table if exists ${tables}`])
          await bounded(connection, sql, timeoutMs);
      } finally {
        connection.close();
      }
    },
  };
}

function bounded(connection: Connection, sql: string, timeoutMs: number): ReturnType<Connection["query"]> {
  const timer = setTimeout(connection.close, timeoutMs);
  return connection.query(sql).finally(() => clearTimeout(timer));
}
