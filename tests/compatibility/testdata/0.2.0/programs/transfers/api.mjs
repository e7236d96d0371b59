// Transfers between accounts. An ordinary Node program: it knows nothing of Faultline.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import pg from "pg";

const { BUG, DATABASE_URL, LISTEN } = process.env;
const pool = new pg.Pool({
  connectionString: DATABASE_URL,
  connectionTimeoutMillis: 2000,
  query_timeout: 2000,
});
pool.on("error", () => {});

async function transfer({ from, to, amount }) {
  const move =
    "update accounts set balance = balance + (id = $2)::int * $3 - (id = $1)::int * $3 where id in ($1, $2)";
  if (BUG !== "true") return void (await pool.query(move, [from, to, amount]));
  // The planted mistake: two statements, and no transaction around them.
  await pool.query("update accounts set balance = balance - $2 where id = $1", [from, amount]);
  await pool.query("update accounts set balance = balance + $2 where id = $1", [to, amount]);
}

async function balances() {
  return (await pool.query("select balance from accounts order by id")).rows.map(({ balance }) => balance);
}

createServer(async (request, response) => {
  try {
    response.end(
      JSON.stringify(await (request.method === "GET" ? balances() : transfer(await json(request)))),
    );
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
}).listen(8080, LISTEN);
