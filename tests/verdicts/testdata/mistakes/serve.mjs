// What the services share. Each function is served at /NAME, with the id of the query as its argument.
import { createServer } from "node:http";
import { formOf } from "./forms.mjs";

export const right = process.env.RIGHT === "true";
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const logged = (emitter) => emitter.on("error", (error) => console.error(error.message));
const { DB_URL, REDIS_URL, OUTSIDE_URL } = process.env;
export const db =
  DB_URL && logged(new (await import("pg")).default.Pool({ connectionString: DB_URL, max: Number(process.env.POOL) })).on("connect", logged);
// By default ioredis repeats a command whose reply was lost, which would be a mistake of every service.
export const redis =
  REDIS_URL && logged(new (await import("ioredis")).default(REDIS_URL, { autoResendUnfulfilledCommands: false, commandTimeout: 2000, reconnectOnError: ({ message }) => message.startsWith("READONLY") }));

export function refuse(status) {
  throw Object.assign(new Error("refused"), { status });
}

export async function transaction(work, begin = "begin") {
  const client = await db.connect();
  try {
    await client.query(begin);
    const result = await work(client);
    await client.query("commit");
    client.release();
    return result;
  } catch (error) {
    client.release(true);
    throw error;
  }
}

export async function send(path, key) {
  const headers = key === undefined ? {} : { "idempotency-key": key };
  const response = await fetch(OUTSIDE_URL + path, { method: "POST", headers, signal: AbortSignal.timeout(2000) });
  await response.arrayBuffer();
  return response;
}

export async function deliver(path, key) {
  const { ok, status } = await send(path, key);
  if (!ok) throw new Error(`status ${status}`);
}

export function serve({ work, ...routes }) {
  const form = formOf(Number(process.env.FORM));
  if (work) (async () => {
    for (;;) await sleep(300).then(work).catch((error) => console.error(error.message));
  })();
  createServer(async (request, response) => {
    const url = new URL(request.url, "http://service");
    try {
      const route = Object.keys(routes).find((name) => url.pathname === `/${form.route(name)}`);
      const result = form.result((await routes[route]({ id: url.searchParams.get(form.field("id")) })) ?? null);
      response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(result));
    } catch (error) {
      if (!error.status) console.error(`${url.pathname} failed: ${error.message}`);
      response.writeHead(error.status ?? 500).end();
    }
  }).listen(8080, process.env.HOST);
}
