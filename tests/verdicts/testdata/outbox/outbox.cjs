// Relays the rows of an outbox. The planted bug remembers the highest id, and the fix looks for every unsent row.
const { setTimeout: sleep } = require("node:timers/promises");
const { Pool } = require("pg");

const pool = new Pool({ connectionString: process.env.DATABASE }).on("error", () => {});
const UNSENT = process.env.FIXED ? "not sent" : "id > (select coalesce(max(id), 0) from outbox where sent)";

async function relay() {
  const { rows } = await pool.query(`select id from outbox where ${UNSENT}`);
  if (rows.length > 0) await pool.query("update outbox set sent = true where id = any($1)", [rows.map(({ id }) => id)]);
}

(async () => {
  for (;; await sleep(100)) await relay().catch(() => {});
})();

require("node:http")
  .createServer(async (request, response) => {
    try {
      if (request.method === "POST") await pool.query("insert into outbox (item) values ($1)", [request.url.slice(1)]);
      else await relay();
      const { rows } = request.method === "POST" ? { rows: [] } : await pool.query("select item from outbox where sent");
      response.setHeader("content-type", "application/json").end(JSON.stringify(rows.map(({ item }) => item)));
    } catch {
      response.destroy();
    }
  })
  .listen(8080);
