// A durable counter: GET /get, /add/N and /put/N. It takes a second to start.
import fs from "node:fs";
import { createServer } from "node:http";

const read = () => (fs.existsSync("count") ? Number(fs.readFileSync("count", "utf8")) : 0);

const server = createServer((request, response) => {
  const [, verb, amount] = request.url.split("/");
  if (verb !== "get") {
    fs.writeFileSync("next", String(Number(amount) + (verb === "add" ? read() : 0)), { flush: true });
    fs.renameSync("next", "count");
    fs.fsyncSync(fs.openSync(".", "r"));
  }
  response.end(String(read()));
});
setTimeout(() => server.listen(9000, process.env.HOST), 1_000);
