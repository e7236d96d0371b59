import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const sums = { "/cash": 0, "/tips": 0 };
createServer(async (request, response) => {
  const n = Number(await text(request));
  if (request.method === "PUT") sums[request.url] = n;
  if (request.method === "POST") sums[request.url] += n;
  response.end(JSON.stringify(sums[request.url] ?? null));
}).listen(8080);
