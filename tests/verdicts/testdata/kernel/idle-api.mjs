// Listens for notifications on a connection of its own, and reconnects when that ends.
import { createServer } from "node:http";
import pg from "pg";

const { DATABASE_URL: connectionString, KEEPALIVE } = process.env;
// "system" is what libpq does by default: keep-alive is on, and its first probe comes after two hours.
const keepAlive = { off: {}, system: { keepAlive: true }, slow: { keepAlive: true, keepAliveInitialDelayMillis: 90_000 }, short: { keepAlive: true, keepAliveInitialDelayMillis: 20_000 } };
const pool = new pg.Pool({ connectionString }).on("error", () => {});
let heard = 0;
async function listen() {
  const client = new pg.Client({ connectionString, ...keepAlive[KEEPALIVE] });
  client.on("notification", () => heard++).on("error", () => {}).on("end", listen);
  await client.connect();
  await client.query("listen news");
}
await listen();

createServer(async (request, response) => {
  if (request.method === "POST") await pool.query("notify news");
  response.end(String(heard));
}).listen(8080);
