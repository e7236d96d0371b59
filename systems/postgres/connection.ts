/** Connections by the driver `pg`. */
import { Socket } from "node:net";
import { optionalDriver } from "../driver.ts";
import type { Connection } from "../sql/database.ts";
import { DATABASE, PORT, USER } from "./server.ts";

export const driver = optionalDriver<{ readonly default: typeof import("pg") }>("pg", "8", "8.11");

/**
 * By SQLSTATE, the errors after which the manual says to run the whole transaction again (Serialization Failure
 * Handling). Not all of class 40, which also has 40003, statement_completion_unknown.
 */
const DEFINITE = new Map([
  ["40001", "serialization_failure"],
  ["40P01", "deadlock_detected"],
]);

export function definite(error: unknown): string | undefined {
  const { code = "" } = Object(error) as { readonly code?: string };
  return DEFINITE.has(code) ? `${code} ${DEFINITE.get(code)}` : undefined;
}

export async function connect(host: string, timeoutMs: number): Promise<Connection> {
  const { Client } = (await driver.load()).default;
  // The driver's own way to close waits for the server.
  const socket = new Socket();
  const client = new Client({
    host,
    port: PORT,
    user: USER,
    database: DATABASE,
    connectionTimeoutMillis: timeoutMs,
    stream: () => socket,
    // Or the tester's PGSSLMODE and PGOPTIONS would apply.
    ssl: false,
    options: "-c jit=off",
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
