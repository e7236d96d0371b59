// node server.mjs PORT SECONDS: a store that names no leader for the first seconds.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const [port, seconds] = process.argv.slice(2).map(Number);
const [data, began] = [new Map(), Date.now()];

createServer(async (request, response) => {
  const { method, url } = request;
  if (method === "PUT") data.set(url, await text(request));
  const status = Date.now() - began < 1000 * seconds ? {} : { leader: { id: 1 } };
  response.setHeader("content-type", "application/json");
  response.end(url === "/status" ? JSON.stringify(status) : (data.get(url) ?? "null"));
}).listen(port, "0.0.0.0");
