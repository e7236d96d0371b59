import { createServer } from "node:http";

// The mistake: the total is only in memory, so a kill loses it.
let total = 0;

createServer(({ url, method }, response) => {
  if (method === "POST") total += Number(url.slice(1));
  response.setHeader("content-type", "application/json").end(String(total));
}).listen(8080);
