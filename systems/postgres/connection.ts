/** Connections by the driver `pg`. */
import { Socket } from "node:net";
import type { ClientConfig } from "pg";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { optionalDriver } from "../driver.ts";
import type { Connection } from "../sql/database.ts";
import { DATABASE, USER } from "./names.ts";
import { PORT } from "./server.ts";

export const driver = optionalDriver<{ readonly default: typeof import("pg") }>("pg", "8", "8.11");

/**
 * By SQLSTATE, the errors after which the manual says to run the whole transaction again (Serialization Failure
 * Handling). Not all of class 40, which also has 40003, statement_completion_unknown.
 */
const DEFINITE = new Map([
  ["40001", "serialization_failure"],
  ["40P01", "deadlock_detected"],
]);

/** The built-in workloads deadlock all the time, and abandon connections in a partition. */
const SESSION =
  "-c jit=off -c deadlock_timeout=20ms -c tcp_keepalives_idle=5 -c tcp_keepalives_interval=1 -c tcp_keepalives_count=10";

export function definite(error: unknown): string | undefined {
  const { code = "" } = Object(error) as { readonly code?: string };
  return DEFINITE.has(code) ? `${code} ${DEFINITE.get(code)}` : undefined;
}

/** `server` is the address of a node that Faultline runs, or an endpoint. */
export async function connect(server: string | Endpoint, timeoutMs: number): Promise<Connection> {
  const { Client } = (await driver.load()).default;
  // The driver's own way to close waits for the server.
  const socket = new Socket();
  const client = new Client({
    ...settingsOf(server),
    connectionTimeoutMillis: timeoutMs,
    stream: () => socket,
  });
  // Every query that is pending, or comes later, rejects as well.
  client.on("error", () => {});
  await client.connect().catch((error: unknown) => {
    socket.destroy();
    throw error;
  });
  return {
    async query(sql, values = []) {
      let count = 0;
      const text = sql.replaceAll("?", () => `$${++count}`);
      return (await client.query({ text, values: [...values], rowMode: "array" })).rows;
    },
    close: () => void socket.destroy(),
  };
}

function settingsOf(server: string | Endpoint): ClientConfig {
  // Without the last two, the tester's PGSSLMODE and PGOPTIONS would apply.
  if (typeof server === "string")
    return { host: server, port: PORT, user: USER, database: DATABASE, ssl: false, options: SESSION };
  const { address, port, user, password, path, tls, namespace } = server;
  const database = decodeURIComponent(path.slice(1)) || undefined;
  // The driver changes the object that it gets.
  return {
    host: address,
    port,
    user,
    password,
    database,
    ssl: tls ? { ...tls } : false,
    application_name: namespace,
  };
}
