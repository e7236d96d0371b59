// POST /deposit adds to a balance in PostgreSQL, and GET /balance reads it. The program knows nothing of Faultline.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 1000 });
pool.on("error", (error) => console.error(error.message));

// The mistake: a query that failed may have been committed, and is then applied twice.
const query = (sql, values) => pool.query(sql, values).catch(() => pool.query(sql, values));

async function respond(request) {
  if (request.method === "GET") return (await query("select balance from wallet")).rows[0].balance;
  const { n } = await json(request);
  await query("update wallet set balance = balance + $1", [n]);
  return "ok";
}

createServer((request, response) =>
  respond(request).then(
    (body) => response.end(JSON.stringify(body)),
    (error) => response.writeHead(503).end(error.message),
  ),
).listen(8080);
