// Passes requests on to the store. It cannot start without the store.
import { createServer, get } from "node:http";
import { text } from "node:stream/consumers";

const { HOST, STORE, MISTAKE } = process.env;
const call = (path) =>
  new Promise((resolve, reject) => get(STORE + path, (reply) => resolve(text(reply))).on("error", reject));

async function respond(path) {
  const [, verb, amount] = path.split("/");
  if (verb !== "add" || MISTAKE !== "read-then-write") return call(path);
  return call(`/put/${Number(await call("/get")) + Number(amount)}`);
}

await call("/get");
createServer((request, response) => {
  respond(request.url).then(
    (count) => response.writeHead(200, { "content-type": "application/json" }).end(count),
    (error) => {
      if (MISTAKE === "crash") throw error;
      response.writeHead(502).end();
    },
  );
}).listen(MISTAKE === "wrong-port" ? 8081 : 8080, HOST);
