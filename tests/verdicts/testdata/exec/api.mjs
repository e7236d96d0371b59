// A shop that stores each order twice: in PostgreSQL, and in a file.
import { appendFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on("error", () => {});
rmSync("gone", { force: true });

createServer(async (request, response) => {
  if (request.method === "POST") {
    appendFileSync("journal", "tea\n");
    await pool.query("insert into orders values ('tea')");
    response.statusCode = Number(process.env.STATUS);
  }
  response.end((await pool.query("select count(*) from orders")).rows[0].count);
}).listen(8080, process.env.HOST);
