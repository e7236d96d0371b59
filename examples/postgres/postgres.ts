/**
 * One PostgreSQL server under list-append, as a model for a system of your own. Try
 * --set 'postgres.isolation=read committed'. The built-in `postgres` does more: see docs/databases/sql.md.
 */
import { existsSync, readdirSync } from "node:fs";
import { defineSystem, z } from "faultline";
import pg from "pg";

/** Debian keeps the server's programs off the PATH, in a directory for each version. */
const DEBIAN = "/usr/lib/postgresql";
const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN) : [];
const newest = versions
  .filter((version) => existsSync(`${DEBIAN}/${version}/bin/postgres`))
  .sort((a, b) => Number(b) - Number(a))[0];

const APPEND =
  "insert into lists values ($1, array[$2::int]) on conflict (k) do update set v = lists.v || $2::int";

export default defineSystem({
  name: "postgres",
  options: z.object({
    bin: z.string().default(newest === undefined ? "/usr/bin" : `${DEBIAN}/${newest}/bin`),
    isolation: z.enum(["read committed", "repeatable read", "serializable"]).default("serializable"),
  }),
  defaults: { nodes: 1, workload: "append", faults: ["kill", "pause"], faultInterval: 3, duration: 15 },
  ports: [5433],
  logs: { fatal: /PANIC|TRAP/ },
  program: ({ listen, options: { bin } }) => ({
    user: "postgres",
    files: { "hba.conf": "host all all all trust\n" },
    init: [[`${bin}/initdb`, "--no-sync", "-A", "trust", "-U", "postgres", "data"]],
    command: [
      ...[`${bin}/postgres`, "-D", "data", "-h", listen, "-p", 5433, "-k", ""],
      ...["--hba_file=hba.conf", "--deadlock_timeout=20ms"],
    ],
    stopSignal: "SIGINT",
  }),
  clients: {
    async "list-append"({ address, options, timeoutMs }) {
      const sql = new pg.Client({
        host: address,
        port: 5433,
        user: "postgres",
        connectionTimeoutMillis: timeoutMs,
      });
      await sql.on("error", () => {}).connect();
      return {
        setup: () => sql.query("create table if not exists lists (k text primary key, v int[])"),
        async txn(ops) {
          try {
            await sql.query(`begin isolation level ${options.isolation}`);
            for (const op of ops) {
              if (op[0] === "append") await sql.query(APPEND, [op[1], op[2]]);
              else op[2] = (await sql.query("select v from lists where k = $1", [op[1]])).rows[0]?.v ?? [];
            }
            await sql.query("commit");
            return ops;
          } catch (error) {
            // Class 40: the server has rolled the transaction back.
            if (!(error instanceof pg.DatabaseError && error.code?.startsWith("40"))) throw error;
            await sql.query("rollback");
            throw Object.assign(error, { definite: true });
          }
        },
        close: () => sql.end(),
      };
    },
  },
});
