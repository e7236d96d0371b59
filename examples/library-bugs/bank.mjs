// node bank.mjs LIBRARY: moves money to the next account, in a transaction of that library.
import pg from "pg";
import { log, serve } from "./serve.mjs";

const url = process.env.DATABASE_URL;
const TOTAL = "select sum(balance)::int as total from accounts";

function pool() {
  const clients = new pg.Pool({ connectionString: url, max: 1, connectionTimeoutMillis: 5_000 });
  return clients.on("error", log).on("connect", (client) => client.on("error", log));
}

// Each gives `transaction(work)`, where `work` gets a function that runs a statement, and `total()`.
async function postgresJs(name) {
  const { default: postgres } = await import(name);
  const sql = postgres(url, { max: 3 });
  return {
    transaction: (work) => sql.begin((inside) => work((text) => inside.unsafe(text))),
    total: async () => (await sql.unsafe(TOTAL))[0].total,
  };
}

async function drizzle() {
  const db = (await import("drizzle-orm/node-postgres")).drizzle(pool());
  return {
    transaction: (work) => db.transaction((inside) => work((text) => inside.execute(text))),
    total: async () => (await db.execute(TOTAL)).rows[0].total,
  };
}

async function kysely() {
  const { Kysely, PostgresDialect, sql } = await import("kysely");
  const db = new Kysely({ dialect: new PostgresDialect({ pool: pool() }) });
  return {
    transaction: (work) =>
      db.transaction().execute((inside) => work((text) => sql.raw(text).execute(inside))),
    total: async () => (await sql.raw(TOTAL).execute(db)).rows[0].total,
  };
}

const [library] = process.argv.slice(2);
const { transaction, total } = await ({ drizzle, kysely }[library] ?? postgresJs)(library);

serve({
  total,
  transfer: ({ from, amount }) =>
    transaction(async (run) => {
      await run(`update accounts set balance = balance - ${Number(amount)} where id = ${Number(from)}`);
      // Stands for a call of another service.
      await new Promise((resolve) => setTimeout(resolve, 100));
      await run(`update accounts set balance = balance + ${Number(amount)} where id = ${Number(from) + 1}`);
    }),
});
