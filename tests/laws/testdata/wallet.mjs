// A wallet and its database. With RETRIES set, the wallet sends a deposit again if its reply is lost.
import { createServer, request as send } from "node:http";

const { DB, RETRIES } = process.env;
let balance = 0;

const ask = (method) =>
  new Promise((resolve, reject) => {
    const call = send(DB, { method, timeout: 500 }, (reply) =>
      reply.on("data", (bytes) => resolve(JSON.parse(bytes))).on("error", reject),
    );
    call.on("timeout", () => call.destroy(new Error("timed out")));
    call.on("error", reject).end();
  });

async function answer(method) {
  if (DB === undefined) return method === "POST" ? (balance += 5) : balance;
  const sum = await ask(method).catch((error) => (RETRIES ? ask(method) : Promise.reject(error)));
  return method === "POST" ? "ok" : sum;
}

createServer(({ method }, response) =>
  answer(method).then(
    (value) => response.setHeader("content-type", "application/json").end(JSON.stringify(value)),
    () => response.writeHead(503).end(),
  ),
).listen(8080);
