// POST /deposits queues a deposit. GET /balance is the sum of those that the worker has booked.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import Redis from "ioredis";
import pg from "pg";

const log = (error) => console.error(error.message);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on("error", log);
// Without its offline queue, a request fails at once while Redis is down.
const queue = new Redis(process.env.REDIS_URL, { enableOfflineQueue: false }).on("error", log);

async function respond(request) {
  if (request.method === "POST") return { queued: await queue.rpush("deposits", await text(request)) };
  const { rows } = await db.query("select balance from account");
  return rows[0].balance;
}

const server = createServer(async (request, response) => {
  try {
    const body = JSON.stringify(await respond(request));
    response.writeHead(200, { "content-type": "application/json" }).end(body);
  } catch (error) {
    log(error);
    response.writeHead(503).end(error.message);
  }
});
queue.once("ready", () => server.listen(8080, process.env.HOST));
